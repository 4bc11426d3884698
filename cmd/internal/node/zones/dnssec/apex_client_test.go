package dnssec

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

func TestApexClient(t *testing.T) {
	const apex = "@ 60 SOA ns.example. admin 1 60 60 60 60\n@ 60 NS ns.example.\n"
	ns := peertest.NewNameserver(t, peertest.NSD)
	ns.Start(
		peertest.Zone{Name: "example", Text: apex + "@ 60 NS gone\nns 60 A 127.0.0.1\nplain 60 NS ns\nsigned 60 NS ns\n" +
			"signed 77 DS 1 13 2 " + strings.Repeat("ab", 32) + "\n"},
		peertest.Zone{Name: "child.test", Text: apex + "@ 60 DNSKEY 256 3 13 AQID\n"},
	)
	asker := func(zone string, parent zonesign.ParentSettings) *apexClient {
		var cfg nodeconfig.Config
		cfg.Probing.Allow = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}
		cfg.Probing.Resolvers = []string{ns.Addr}
		k := newApexClient(cfg, zonesign.Policy{Name: dnszone.MustName(zone), Parent: &parent})
		_, k.Port, _ = strings.Cut(ns.Addr, ":")
		return k
	}

	found := asker("signed.example", zonesign.ParentSettings{}).parentDS(t.Context()).Servers
	if len(found) != 2 || found[0].Error == "" || found[1].Server != "ns.example" || len(found[1].DS) != 1 || found[1].TTL != 77 {
		t.Errorf("a parent with one broken server: %+v", found)
	}
	if view := asker("a.invalid", zonesign.ParentSettings{}).parentDS(t.Context()); !strings.Contains(view.Problem, "REFUSED") {
		t.Errorf("a failing resolver: %+v", view)
	}

	// Only the parent's own authoritative answer can say that there is no DS record.
	listed := zonesign.ParentSettings{Servers: []string{ns.Addr}}
	for zone, want := range map[string]string{
		"plain.example":   "",
		"missing.example": "",
		"a.plain.example": "its answer is not authoritative",
		"child.test":      "it serves the zone itself, not its parent",
		"a.invalid":       "it returns REFUSED",
	} {
		if got := asker(zone, listed).parentDS(t.Context()).Servers[0]; got.Error != want || len(got.DS) != 0 {
			t.Errorf("%s: %+v, want the error %q", zone, got, want)
		}
	}
	guarded := asker("signed.example", listed)
	guarded.Guard.Allow = nil
	if got := guarded.parentDS(t.Context()).Servers[0]; !strings.Contains(got.Error, "probing.allow") {
		t.Errorf("an address that is not allowed: %+v", got)
	}

	for key, want := range map[string]int{"\x01\x00\x03\x0d\x01\x02\x03": 0, "\x01\x00\x03\x0d\x09": 1} {
		if got := asker("child.test", listed).signersLacking(t.Context(), []string{"ns.example"}, [][]byte{[]byte(key)}); len(got) != want {
			t.Errorf("signers that lack key %x: %q", key, got)
		}
	}
}
