package answer

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// genName generates names below example.test from a few labels, so that they often collide. The labels include
// wildcards and unusual bytes.
func genName(most int) *rapid.Generator[dnszone.Name] {
	label := rapid.SampledFrom([]string{"a", "b", "c", "*", "a-b", "longerthaneight", `\000`, `\001\002x`, "0"})
	return rapid.Custom(func(t *rapid.T) dnszone.Name {
		return dnszone.MustName(strings.Join(append(rapid.SliceOfN(label, 0, most).Draw(t, "labels"), "example.test"), "."))
	})
}

// compare returns an error if p, found through the name index, differs from the result of walking the zone trees.
func (p *match) compare(walked *match) error {
	if p.zone != walked.zone || p.kind != walked.kind || p.wildcard != walked.wildcard {
		return fmt.Errorf("zone, kind and wildcard are %v %d %v, not %v %d %v", p.zone, p.kind, p.wildcard, walked.zone, walked.kind, walked.wildcard)
	}
	if p.zone == nil {
		return nil
	}
	if p.apexLabels != walked.apexLabels || p.depth != walked.depth || (p.kind != nameMissing && p.owner != walked.owner) {
		return fmt.Errorf("it is at %d of %d, %+v, not at %d of %d, %+v", p.depth, p.apexLabels, p.owner, walked.depth, walked.apexLabels, walked.owner)
	}
	if p.entry == nil {
		return nil
	}

	for _, set := range p.owner.RRsets {
		if set.Type == dnszone.TypeCNAME { // covered by TestPrepackedCNAMEsMatchChains
			continue
		}

		if set.Type == dnszone.TypeA && len(set.Data) == 1 && p.owner.Service == 0 {
			if p.entry.flags&hasSingleA == 0 || p.entry.ttl != set.TTL || string(p.entry.address[:]) != string(set.Data[0]) {
				return fmt.Errorf("the address is ready as %v, not %+v", p.entry, set)
			}
			continue
		}

		records, n := p.entry.prepacked(set.Type)
		if n > 0 && records != string(wire.AppendPacked(nil, set.Type, set.TTL, set.Data)) {
			return fmt.Errorf("type %d is ready as %x, not %+v", set.Type, records, set)
		}
		if n == 0 && wire.CanPrepack(set.Type) && p.owner.Service == 0 {
			return fmt.Errorf("type %d is not ready", set.Type)
		}
	}

	return nil
}

// The name index agrees with a walk down the zone trees after any sequence of changes to records, cuts, DNAMEs,
// wildcards, child zones and services.
func TestNameIndexMatchesTreeWalk(t *testing.T) {
	rebuilt, updated := 0, 0
	rapid.Check(t, func(rt *rapid.T) {
		state := policy.NewState()
		state.Pools.Set("p", policy.Object[policy.Pool]{Rev: 1, Spec: policy.Pool{Name: "p"}})
		addZone := func(apex dnszone.Name) {
			z := dnszone.New(apex)
			soa := append([]byte(apex), apex...)
			if err := z.Set(apex, dnszone.RRset{Type: dnszone.TypeSOA, TTL: 60, Data: [][]byte{append(soa, make([]byte, 20)...)}}); err != nil {
				rt.Fatal(err)
			}
			state.Zones.Set(apex.Key(), z)
		}

		addZone(dnszone.MustName("example.test"))
		var view *View
		r := newResponder()
		r.q = &r.parsed
		for range rapid.IntRange(1, 8).Draw(rt, "publications") {
			state = state.Clone()
			state.Index++
			for range rapid.IntRange(0, 6).Draw(rt, "changes") {
				name := genName(3).Draw(rt, "name")
				switch rapid.IntRange(0, 11).Draw(rt, "what") {
				case 0:
					if !state.Zones.Has(name.Key()) {
						addZone(name)
					}
				case 1:
					if name.Labels() > 2 {
						state.Zones.Delete(name.Key())
					}
				case 2:
					s := policy.Service{Name: name, Steer: policy.Steering{Pool: "p"}}
					state.Services.Set(s.ID(), policy.Object[policy.Service]{Rev: state.Index, Spec: s})
				case 3:
					state.Services.Delete(name.String())
				default:
					z := state.ZoneFor(name).Copy()
					typ := rapid.SampledFrom([]uint16{dnszone.TypeA, dnszone.TypeA, dnszone.TypeTXT, dnszone.TypeNS, dnszone.TypeDNAME, dnszone.TypeCNAME}).Draw(rt, "type")
					set := dnszone.RRset{Type: typ, TTL: uint32(state.Index)}
					if rapid.Bool().Draw(rt, "there") {
						set.Data = [][]byte{{1, 'x', 0, 0}}
					}
					if err := z.Set(name, set); err != nil {
						rt.Fatal(err)
					}
					state.Zones.Set(z.Name.Key(), z)
				}
			}

			var before *snapshot.Snapshot
			if view != nil {
				before = view.snapshot
			}

			s, err := snapshot.Compile(before, state, snapshot.Local{})
			if err != nil {
				rt.Fatal(err)
			}

			next := NewView(view, s)
			if view != nil && next.names != view.names {
				if next.names.table == view.names.table {
					updated++
				} else {
					rebuilt++
				}
			}

			view = next
			r.view = view
			for range 40 {
				name := genName(5).Draw(rt, "asked")
				r.q.Type = rapid.SampledFrom([]uint16{dnszone.TypeA, dnszone.TypeNS}).Draw(rt, "asked for")
				asked := []byte(strings.ToUpper(string(name))) // label lengths are not letters
				r.other.set(asked)
				if got := string(r.other.suffix(0)); got != string(name) {
					rt.Fatalf("%q becomes %q", name, got)
				}

				packet := append(append(make([]byte, wire.HeaderLen), asked...), 0, 1, 0, 1)
				packet[5] = 1
				for _, packet := range [][]byte{packet[:len(packet):len(packet)], append(packet, make([]byte, 20)...)} {
					var a BatchQuery
					a.parse(packet)
					if a.hash != r.other.hash(0) || string(a.name.suffix(0)) != string(name) || a.name.labels != r.other.labels {
						rt.Fatalf("%q is %q in a packet, or has another hash", name, a.name.suffix(0))
					}
				}

				found := r.find(&r.other, 0)
				r.key.set(asked)
				walked := r.walkZone(&r.key)
				if err := found.compare(&walked); err != nil {
					rt.Fatalf("the index and the tree walk differ for %s: %v", name, err)
				}
			}
		}
	})

	if !t.Failed() && (rebuilt == 0 || updated == 0) {
		t.Errorf("%d tables were rebuilt, %d kept", rebuilt, updated)
	}
}

// A prepacked CNAME gives the same answer as the same CNAME reached within a chain, where nothing is prepacked, however
// its target changes.
func TestPrepackedCNAMEsMatchChains(t *testing.T) {
	state := stateOf(t, map[string]string{
		"example.test": `$TTL 300
@ IN SOA ns1 h 7 3600 600 86400 60
@ IN NS ns1
one IN A 192.0.2.1
two IN A 192.0.2.1
two IN A 192.0.2.2
two IN AAAA 2001:db8::1
a1 IN CNAME one
a2 IN CNAME two
a3 IN CNAME a1
a4 IN CNAME lost
a5 IN CNAME a5
a6 IN CNAME @
a7 IN CNAME www.other.test.
a8 IN CNAME below.one
a9 IN CNAME www.sub
a10 IN CNAME one.broken.test.
*.wild IN CNAME one
sub IN NS ns.sub
ns.sub IN A 192.0.2.3
$GENERATE 1-10 via$ IN CNAME a$
via11 IN CNAME x.wild
`,
		"other.test":  "$TTL 60\n@ IN SOA ns1 h 7 3600 600 86400 60\n@ IN NS ns1\nwww IN A 192.0.2.7\n",
		"broken.test": "$TTL 60\n@ IN SOA ns1 h 7 3600 600 86400 60\n@ IN NS ns1\none IN A 192.0.2.7\n",
	})

	broken := state.ZoneFor(dnszone.MustName("broken.test")).Copy()
	if err := broken.Set(broken.Name, dnszone.RRset{Type: dnszone.TypeSOA}); err != nil {
		t.Fatal(err)
	}

	state.Zones.Set(broken.Name.Key(), broken)
	view := viewOf(t, state, noLocal)
	names := []string{"a1", "a2", "a3", "a4", "a5", "a6", "a7", "a8", "a9", "a10", "x.wild"}
	check := func() {
		t.Helper()
		for i, name := range names {
			for _, typ := range []uint16{dnszone.TypeA, dnszone.TypeAAAA, dnszone.TypeCNAME} {
				got := ask(t, view, name+".example.test", typ)
				chain := ask(t, view, fmt.Sprintf("via%d.example.test", i+1), typ)
				if typ == dnszone.TypeCNAME {
					if len(got.Answer) != 1 {
						t.Errorf("%s has no CNAME:\n%v", name, got)
					}
					continue
				}

				if fmt.Sprint(got.Answer, got.Rcode) != fmt.Sprint(chain.Answer[1:], chain.Rcode) {
					t.Errorf("%s is answered\n%v\nin a chain\n%v", name, got, chain)
				}
			}
		}
	}

	check()
	for i, change := range []struct {
		name string
		set  dnszone.RRset
	}{
		{"one", dnszone.RRset{Type: dnszone.TypeA, TTL: 9, Data: [][]byte{{10, 0, 0, 1}}}},
		{"lost", dnszone.RRset{Type: dnszone.TypeA, TTL: 9, Data: [][]byte{{10, 0, 0, 2}}}},
		{"one", dnszone.RRset{Type: dnszone.TypeA, TTL: 9, Data: [][]byte{{10, 0, 0, 1}, {10, 0, 0, 2}}}},
		{"one", dnszone.RRset{Type: dnszone.TypeA}},
		{"a1", dnszone.RRset{Type: dnszone.TypeCNAME, TTL: 5, Data: [][]byte{[]byte(dnszone.MustName("lost.example.test"))}}},
	} {
		view = withRRset(t, view, change.name+".example.test", change.set)
		t.Log("change", i)
		check()
	}
}

// Changing records copies a chunk, and new names go to the overflow table. Neither modifies data that earlier views
// read.
func TestIndexUpdateIsCopyOnWrite(t *testing.T) {
	var zone strings.Builder
	zone.WriteString("$TTL 300\n@ IN SOA ns1 h 7 3600 600 86400 60\n@ IN NS ns1\n$GENERATE 1-5000 n$ IN A 10.0.0.1\n")
	state := stateOf(t, map[string]string{"example.test": zone.String()})
	view := viewOf(t, state, noLocal)
	first := view
	for i := range 3000 {
		state = state.Clone()
		state.Index++
		z := state.ZoneFor(dnszone.MustName("example.test")).Copy()
		name := dnszone.MustName(fmt.Sprintf("new%d.example.test", i))
		if i%2 == 0 {
			name = dnszone.MustName(fmt.Sprintf("n%d.example.test", i+1))
		}
		if err := z.Set(name, dnszone.RRset{Type: dnszone.TypeA, TTL: 1, Data: [][]byte{{10, 0, byte(i >> 8), byte(i)}}}); err != nil {
			t.Fatal(err)
		}

		state.Zones.Set(z.Name.Key(), z)
		s, err := snapshot.Compile(view.snapshot, state, noLocal)
		if err != nil {
			t.Fatal(err)
		}

		next := NewView(view, s)
		if next.names.table != first.names.table {
			t.Fatalf("change %d made a new table", i)
		}

		copied := 0
		for j, c := range view.names.chunks {
			if c != next.names.chunks[j] {
				copied++
			}
		}

		if copied > 2 { // the name's and the apex's
			t.Fatalf("change %d copied %d chunks", i, copied)
		}

		view = next
		if m := ask(t, view, name.String(), dnszone.TypeA); len(m.Answer) != 1 || m.Answer[0].Header().Ttl != 1 {
			t.Fatalf("%s is answered\n%v", name, m)
		}
	}

	if m := ask(t, first, "new1.example.test", dnszone.TypeA); len(m.Answer) != 0 {
		t.Errorf("an earlier view has a later name:\n%v", m)
	}
	if m := ask(t, first, "n1.example.test", dnszone.TypeA); len(m.Answer) != 1 || m.Answer[0].Header().Ttl != 300 {
		t.Errorf("an earlier view has a later answer:\n%v", m)
	}
}
