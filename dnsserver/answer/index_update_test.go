package answer

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// withRRset returns the view that results from setting one RRset, or deleting it if it has no data.
func withRRset(t *testing.T, view *View, name string, set dnszone.RRset) *View {
	t.Helper()
	state := view.snapshot.State.Clone()
	state.Index++

	z := state.ZoneFor(dnszone.MustName(name)).Copy()
	if err := z.Set(dnszone.MustName(name), set); err != nil {
		t.Fatal(err)
	}

	state.Zones.Set(z.Name.Key(), z)
	s, err := snapshot.Compile(view.snapshot, state, noLocal)
	if err != nil {
		t.Fatal(err)
	}
	return NewView(view, s)
}

func TestANameThatReturnsBelowANewCutIsHidden(t *testing.T) {
	state := stateOf(t, map[string]string{"example.test": "$TTL 300\n@ SOA ns1 h 7 3600 600 86400 60\n@ NS ns1\nns.sub A 192.0.2.1\n"})
	view := viewOf(t, state, noLocal)
	edit := func(name string, typ uint16, data ...[]byte) {
		view = withRRset(t, view, name, dnszone.RRset{Type: typ, TTL: 5, Data: data})
	}
	edit("ns.sub.example.test", dnszone.TypeA)
	edit("sub.example.test", dnszone.TypeNS, []byte(dnszone.MustName("ns.other.test")))
	edit("ns.sub.example.test", dnszone.TypeA, []byte{192, 0, 2, 2})

	for _, name := range []string{"ns.sub.example.test", "x.ns.sub.example.test"} {
		if m := ask(t, view, name, dnszone.TypeA); m.Authoritative || len(m.Answer) > 0 {
			t.Errorf("%s is answered, not referred:\n%v", name, m)
		}
	}
}
