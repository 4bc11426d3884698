package change

import (
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

func TestNewClusterInheritsPages(t *testing.T) {
	old := startCluster(t).withLevel(feature.Latest)
	old.s = old.s.Clone()
	old.s.Secrets.Set("key", secrets.Secret{Name: "key", Sealed: []byte{1}})
	old.accept(mergeYAML(t, "notifications: [{name: duty, pagerduty: {routingKey: {secret: key}}}, {name: chat, slack: {url: {secret: key}}}]"))
	for _, receiver := range []string{"duty", "chat"} {
		old.accept(PutIncidents{Receiver: receiver, Keys: []string{"pool/us\nwarning\npool/us\n" + `{"accepted":{"severity":"warning"}}`}})
	}

	r := restoreOf(t, old.s, Backup{})
	records := func(s *policy.State, receiver string) []string { return *s.Incidents.Ref(receiver) }
	origin := InheritedMark + old.s.Cluster.ID
	open := "pool/us" + origin + "\nwarning\npool/us\n{}"

	cl := freshCluster(t)
	cl.accept(r)
	mustList(t, "the chat's records", records(cl.s, "chat"), open)
	for record, want := range map[string]bool{
		open:                                    true,
		"pool/us" + origin + "\ncritical\n{}":   false,
		"pool/eu" + origin + "\ncritical\n{}":   true,
		"no-leader" + origin + "\ncritical\n{}": true,
	} {
		mustEqual(t, "PagerDuty having the record "+record, slices.Contains(records(cl.s, "duty"), record), want)
	}

	old.accept(PutIncidents{Receiver: "duty"})
	old.accept(r)
	mustEqual(t, "a running cluster getting its pages back", old.s.Incidents.Has("duty"), false)
}
