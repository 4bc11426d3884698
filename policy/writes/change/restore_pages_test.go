package change

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

func TestNewClusterInheritsPages(t *testing.T) {
	old := startCluster(t).withLevel(feature.Latest)
	old.s = old.s.Clone()
	old.s.Secrets.Set("key", secrets.Secret{Name: "key", Sealed: []byte{1}})
	old.s.Members.Set("m1", policy.Member{ID: "m1", Node: "ns1", Feature: feature.Latest, Voter: true, DNSAddress: "127.0.0.1:5300"})
	old.accept(mergeYAML(t, "notifications: [{name: duty, pagerduty: {routingKey: {secret: key}}}, {name: chat, slack: {url: {secret: key}}}]"))
	for _, receiver := range []string{"duty", "chat"} {
		old.accept(PutIncidents{Receiver: receiver, Keys: []string{"pool/us\nwarning\npool/us\n" + `{"accepted":{"severity":"warning"}}`}})
	}

	r := restoreOf(t, old.s, Backup{})
	records := func(s *policy.State, receiver string) []string { return *s.Incidents.Ref(receiver) }
	origin := InheritedMark + old.s.Cluster.ID
	const receipt = "\n" + `{"origin":["127.0.0.1:5300"]}`
	open := "pool/us" + origin + "\nwarning\npool/us" + receipt

	cl := freshCluster(t)
	cl.accept(r)
	mustList(t, "the chat's records", records(cl.s, "chat"), open)
	for record, want := range map[string]bool{
		open: true,
		"pool/us" + origin + "\ncritical" + receipt:   false,
		"pool/eu" + origin + "\ncritical" + receipt:   true,
		"no-leader" + origin + "\ncritical" + receipt: true,
	} {
		mustEqual(t, "PagerDuty having the record "+record, slices.Contains(records(cl.s, "duty"), record), want)
	}

	prepared := freshCluster(t) // as after the loss of the passphrase
	prepared.accept(PutZone{zone(t, "example.com")})
	prepared.accept(r)
	mustList(t, "the chat's records in a cluster with a zone", records(prepared.s, "chat"), open)

	prepared.accept(PutIncidents{Receiver: "chat"})
	prepared.accept(r)
	mustEqual(t, "a second restore bringing the pages back", prepared.s.Incidents.Has("chat"), false)

	old.accept(PutIncidents{Receiver: "duty"})
	old.accept(r)
	mustEqual(t, "a running cluster getting its pages back", old.s.Incidents.Has("duty"), false)
}

func TestPageOriginLeavesOutSecondaries(t *testing.T) {
	old := freshCluster(t)
	for name, servers := range map[string]string{
		"own.test":    "@ NS ns1\nns1 A 192.0.2.1\n@ NS ns.example.org.\n",
		"shared.test": "@ NS ns1\nns1 A 192.0.2.2\n@ NS provider.example.net.\n",
	} {
		text := "$TTL 300\n@ SOA ns1 h 7 3600 600 86400 60\n" + servers
		z, _, err := zonefile.Parse(strings.NewReader(text), dnszone.MustName(name), name, zonefile.Limits{})
		if err != nil {
			t.Fatal(err)
		}
		old.accept(PutZone{z})
	}
	old.accept(mergeYAML(t, "zoneTransfers: [{name: provider, zones: [shared.test], secondaries: [192.0.2.99]}]"))

	s := old.s.Clone()
	s.Members.Set("n1", policy.Member{ID: "n1", DNSAddress: "10.0.0.1:5300"})
	mustList(t, "the addresses", slices.Sorted(slices.Values(pageOrigin(s).Addresses)), "10.0.0.1:5300", "192.0.2.1:53", "ns.example.org:53")
}
