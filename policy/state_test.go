package policy

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

func TestPosition(t *testing.T) {
	order := []Position{{0, 0, 0}, {0, 0, 5}, {0, 7, 1}, {0, 8, 0}, {1, 0, 0}, {1, 3, 9}, {2, 1, 0}}
	for i, p := range order {
		for j, q := range order {
			if p.Before(q) != (i < j) {
				t.Errorf("%v before %v is %v", p, q, p.Before(q))
			}
		}
	}
}

// stateOf returns a state with the monitors, regions, pools and services of a configuration.
func stateOf(config *Config) *State {
	s := NewState()
	for _, m := range config.Monitors {
		s.Monitors.Set(m.Name, Object[monitor.Monitor]{1, m})
	}
	for _, r := range config.Regions {
		s.Regions.Set(r.Name, Object[Region]{1, r})
	}

	for _, p := range config.Pools {
		s.Pools.Set(p.Name, Object[Pool]{1, p})
	}

	for _, v := range config.Services {
		s.Services.Set(v.ID(), Object[Service]{1, v})
	}
	return s
}

func TestZoneFor(t *testing.T) {
	s := NewState()
	for _, n := range []string{"example.com", "sub.example.com", "example.org"} {
		s.Zones.Set(dnszone.MustName(n).Key(), dnszone.New(dnszone.MustName(n)))
	}

	for name, want := range map[string]string{
		"example.com": "example.com", "a.b.example.com": "example.com", "sub.example.com": "sub.example.com", "x.sub.example.com": "sub.example.com",
		"xsub.example.com": "example.com", "com": "", ".": "", "example.net": "",
	} {
		z := s.ZoneFor(dnszone.MustName(name))
		if got := ""; (z != nil && z.Name.String() != want) || (z == nil && want != got) {
			t.Errorf("ZoneFor(%s) is %v, want %q", name, z, want)
		}
	}
}

// Every part of a state affects its hash, and changes to a clone do not affect the original.
func TestStateHash(t *testing.T) {
	base := stateOf(goodConfig())
	sum := base.Hash()
	seen := map[uint64]string{sum: "nothing"}
	for what, change := range map[string]func(*State){
		"epoch": func(s *State) { s.Epoch++ }, "index": func(s *State) { s.Index++ }, "clock": func(s *State) { s.Clock++ }, "feature": func(s *State) { s.Feature++ },
		"nextID": func(s *State) { s.NextID++ }, "revision": func(s *State) { s.Revision++ }, "configRevision": func(s *State) { s.ConfigRevision++ },
		"cluster": func(s *State) { s.Cluster.ID = "x" }, "ids": func(s *State) { s.IDs.Set("x", 1) },
		"zone":   func(s *State) { s.Zones.Set("x", dnszone.New(dnszone.MustName("x"))) },
		"region": func(s *State) { s.Regions.Set("x", Object[Region]{}) }, "monitor": func(s *State) { s.Monitors.Set("x", Object[monitor.Monitor]{}) },
		"pool": func(s *State) { s.Pools.Set("x", Object[Pool]{}) }, "service": func(s *State) { s.Services.Set("x", Object[Service]{}) },
		"provider": func(s *State) { s.Providers.Set("x", Object[Provider]{}) },
		"rule":     func(s *State) { s.SafetyRules.Set("x", Object[SafetyRule]{}) }, "control": func(s *State) { s.Controls.Set("x", Control{}) },
		"verdict": func(s *State) { s.Verdicts.Set("x", Verdict{}) }, "member": func(s *State) { s.Members.Set("x", Member{}) },
		"token": func(s *State) { s.Tokens.Set("x", Token{}) }, "secret": func(s *State) { s.Secrets.Set("x", secrets.Secret{}) },
		"staged": func(s *State) { s.Staged.Set("x", StagedWrite{}) }, "request": func(s *State) { s.Requests.Set("x", Outcome{}) },
		"request log": func(s *State) { s.RequestLog.Set("x", "y") },
		"a revision":  func(s *State) { s.Pools.Set("us", Object[Pool]{Rev: 2, Spec: goodConfig().Pools[0]}) },
		"a record": func(s *State) {
			z := dnszone.New(dnszone.MustName("x"))
			if err := z.Set(z.Name, dnszone.RRset{Type: dnszone.TypeA, TTL: 1, Data: [][]byte{{1, 2, 3, 4}}}); err != nil {
				t.Fatal(err)
			}
			s.Zones.Set("x", z)
		},
	} {
		c := base.Clone()
		change(c)
		if other, ok := seen[c.Hash()]; ok {
			t.Errorf("a state with another %s has the hash of one with another %s", what, other)
		}
		seen[c.Hash()] = what
	}

	if base.Hash() != sum {
		t.Error("changes to clones reached the original")
	}

	staged := StagedWrite{ID: "s"}.Append([]byte("a"), 1).Append([]byte("b"), 1)
	if staged.Sum == (StagedWrite{ID: "s"}.Append([]byte("b"), 1).Append([]byte("a"), 1)).Sum {
		t.Error("the order of chunks does not count")
	}
}

// Two appends to the same staged write do not overwrite each other.
func TestStagedAppend(t *testing.T) {
	one := StagedWrite{}.Append([]byte("1"), 0).Append([]byte("2"), 0).Append([]byte("3"), 0)
	a, b := one.Append([]byte("a"), 0), one.Append([]byte("b"), 0)
	if string(a.Chunks[3]) != "a" || string(b.Chunks[3]) != "b" || len(one.Chunks) != 3 || a.Size != 4 {
		t.Error("appends share memory")
	}
}

func TestConfigIsSorted(t *testing.T) {
	c := goodConfig()
	slices.Reverse(c.Regions)
	slices.Reverse(c.Pools)

	got := stateOf(c).Config()
	if got.Regions[0].Name != "eu" || got.Pools[0].Name != "eu" || len(got.Monitors) != 3 || got.SafetyRules != nil {
		t.Errorf("Config() = %+v, want region and pool eu first, 3 monitors and no safety rules", got)
	}
	if NewState().Config().Pools != nil {
		t.Error("an empty state has pools")
	}
}

// If two tables had the same number, swapping their contents would not change the state hash.
func TestTableNumbersAreUnique(t *testing.T) {
	seen := map[uint64]bool{zonesNumber: true}
	for _, table := range Tables {
		n := reflect.ValueOf(table).FieldByName("number").Uint()
		if seen[n] {
			t.Errorf("two tables have the number %d; %d is free", n, len(Tables)+1)
		}
		seen[n] = true
	}
}

// Unchanged values keep their identity when their neighbours change, even if they have a Copy method. Snapshots rely on
// that.
func TestTreeKeepsPointers(t *testing.T) {
	zones := NewState().Zones
	var all []*dnszone.Zone
	for i := range 500 {
		z := dnszone.New(dnszone.MustName(fmt.Sprintf("z%d.example", i)))
		all = append(all, z)
		zones.Set(z.Name.Key(), z)
	}

	next := zones.Copy()
	changed := all[250].Copy()
	next.Set(changed.Name.Key(), changed)
	next.Delete(all[400].Name.Key())

	for i, z := range all {
		got, ok := next.Get(z.Name.Key())
		switch {
		case i == 250 && got != changed, i == 400 && ok, i != 250 && i != 400 && got != z:
			t.Fatalf("zone %d is another one after a neighbour's change", i)
		}
	}
}

// Empty measurement tables leave the state hash as it was before they existed, and every field of a measurement changes
// the hash.
func TestMeasurementsInStateHash(t *testing.T) {
	empty := NewState()
	if empty.Hash() != 0x75b39463bdb76e0f { // as it was at feature level 2
		t.Errorf("the hash of the empty state is %#x", empty.Hash())
	}

	seen := map[uint64]string{empty.Hash(): "nothing"}
	add := func(what string, change func(s *State)) {
		s := empty.Clone()
		change(s)
		if other, ok := seen[s.Hash()]; ok {
			t.Errorf("%s has the hash of %s", what, other)
		}
		seen[s.Hash()] = what
	}

	add("a latency", func(s *State) { s.Latencies.Set("asn/1", feed.Latency{Subject: "asn/1"}) })
	for what, r := range map[string]feed.RTT{"region": {Region: "a"}, "ms": {Ms: 1}, "at": {At: 1}, "samples": {Samples: 1}, "age": {MaxAge: 1}} {
		add(what, func(s *State) { s.Latencies.Set("asn/1", feed.Latency{Subject: "asn/1", Regions: []feed.RTT{r}}) })
	}
	for what, l := range map[string]feed.Load{"a load": {}, "value": {Value: 1}, "load at": {At: 1}, "load age": {MaxAge: 1}} {
		add(what, func(s *State) { s.Loads.Set("asn/1", l) })
	}

	for what, v := range map[string]Signal{"a signal": {}, "status": {Status: Up}, "reason": {Reason: "x"}, "actor": {Actor: "x"}, "signal at": {At: 1}, "signal age": {MaxAge: 1}, "stale": {Stale: true}} {
		add(what, func(s *State) { s.Signals.Set("asn/1", v) })
	}

	if empty.Latencies.Len()+empty.Loads.Len()+empty.Signals.Len() != 0 {
		t.Error("a clone shares its tables")
	}
}
