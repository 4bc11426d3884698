package node

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/health"
)

// report returns a report with one opinion for each status, for the check keys 1, 2 and so on.
func report(vantage string, boot, seq uint64, statuses ...policy.Status) policy.Report {
	r := policy.Report{Vantage: vantage, Boot: boot, Seq: seq}
	for i, s := range statuses {
		r.Opinions = append(r.Opinions, policy.Opinion{Key: uint64(i + 1), Status: s})
	}
	return r
}

// woke reports whether the table has signalled a changed opinion, and consumes the signal.
func (h *hearing) woke() bool {
	select {
	case <-h.fresh:
		return true
	default:
		return false
	}
}

func TestHearing(t *testing.T) {
	for name, c := range map[string]struct {
		reports []policy.Report
		seq     uint64 // of the report that is kept
		boot    uint64
		woke    bool // the last report signalled a change
	}{
		"the first":              {[]policy.Report{report("m1", 1, 1, up)}, 1, 1, true},
		"without a name":         {[]policy.Report{report("", 1, 1, up)}, 0, 0, false},
		"later, the same":        {[]policy.Report{report("m1", 1, 1, up), report("m1", 1, 2, up)}, 2, 1, false},
		"later, another opinion": {[]policy.Report{report("m1", 1, 1, up), report("m1", 1, 2, down)}, 2, 1, true},
		"later, more checks":     {[]policy.Report{report("m1", 1, 1, up), report("m1", 1, 2, up, up)}, 2, 1, true},
		"later, of other causes": {[]policy.Report{report("m1", 1, 1, down), {Vantage: "m1", Boot: 1, Seq: 2, Opinions: []policy.Opinion{{Key: 1, Status: down, Cause: policy.CauseDNS, Against: 2}}}}, 2, 1, false},
		"out of order":           {[]policy.Report{report("m1", 1, 5, up), report("m1", 1, 4, down)}, 5, 1, false},
		"twice":                  {[]policy.Report{report("m1", 1, 5, up), report("m1", 1, 5, down)}, 5, 1, false},
		"after a restart":        {[]policy.Report{report("m1", 1, 5, up), report("m1", 2, 1, down)}, 1, 2, true},
		"abstains":               {[]policy.Report{report("m1", 1, 1, up), {Vantage: "m1", Boot: 1, Seq: 2, Abstaining: true, Opinions: report("", 0, 0, up).Opinions}}, 2, 1, true},
		"of a new revision":      {[]policy.Report{report("m1", 1, 1, up), {Vantage: "m1", Boot: 1, Seq: 2, Opinions: []policy.Opinion{{Key: 7, Status: up}}}}, 2, 1, true},
	} {
		h := newHearing()
		woke := false
		for _, r := range c.reports {
			h.woke()
			h.take(r)
			woke = h.woke()
		}
		got := policy.Report{}
		for _, v := range h.all(stateWith(1), listOf(policy.NewState())) {
			got = h.last[v.Vantage].report
			if v.Node != "ns1" {
				t.Errorf("%s: heard as %q", name, v.Node)
			}
		}
		if got.Seq != c.seq || got.Boot != c.boot || woke != c.woke {
			t.Errorf("%s: report %d of boot %d stands, and the judge was called: %v", name, got.Seq, got.Boot, woke)
		}
	}
}

// Many changed opinions signal a busy leader only once.
func TestHearingDoesNotBlock(t *testing.T) {
	h := newHearing()
	for i := range uint64(100) {
		h.take(report("m1", 1, i+1, policy.Status(1+i%2)))
	}
	if !h.woke() || h.woke() {
		t.Error("the judge is called once, not never or twice")
	}
}

func TestHearingAgesAndWithin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := stateWith(3)
		h, none := newHearing(), listOf(policy.NewState())
		h.take(report("m1", 1, 1, up))
		time.Sleep(4 * time.Second)
		h.take(report("m2", 1, 1, up))
		h.take(report("stranger", 1, 1, up))
		if list := lately(health.Vantages(s), h.all(s, none)); !slices.Equal(list, []bool{true, true, false}) {
			t.Errorf("after 4 s: %v", list)
		}
		time.Sleep(time.Duration(health.DefaultFreshFor) - 4*time.Second + 1)
		list := lately(health.Vantages(s), h.all(s, none))
		if !slices.Equal(list, []bool{false, true, false}) {
			t.Errorf("when the first is too old: %v", list)
		}
		for _, v := range h.all(s, none) {
			if want := policy.Duration(time.Second + 1); v.Vantage == "m2" && v.Age != want {
				t.Errorf("m2 was heard %v ago, want %v", v.Age, want)
			}
		}
	})
}

// A node that has just started has no reports, and must not assume that any member is dead.
func TestWhoMayRunIsNotRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := stateWith(1)
		s.Members.Set("m9", policy.Member{ID: "m9", Node: "ns9"})
		reports := newHearing()
		n := newManager(managerConfig{id: new(ownID), state: func() *policy.State { return s }, reports: reports})
		expel := func(want policy.Kind) {
			t.Helper()
			if _, err := n.Expel(t.Context(), "ns9", change.Change{}); policy.KindOf(err) != want {
				t.Errorf("%v, want %s", err, want)
			}
		}
		expel(policy.Conflict)
		time.Sleep(silentAfter + 1)
		expel(policy.Unavailable) // the removal is allowed, but Raft is not running
		reports.take(saying(s, "m9", 1, up, up, up))
		time.Sleep(silentAfter + 1)
		expel(policy.Conflict)
	})
}

func TestCheckCacheFollowsServices(t *testing.T) {
	var c checkCache
	s := stateWith(1)
	for _, step := range []struct {
		what, pool string
		ttl        policy.TTL
		kept       bool
	}{
		{"a new service", "web", policy.TTL{Min: 30, Max: 30}, false},
		{"another fixed TTL", "web", policy.TTL{Min: 60, Max: 60}, true},
		{"a range of TTLs", "web", policy.TTL{Min: 5, Max: 60}, false},
		{"another pool", "other", policy.TTL{Min: 5, Max: 60}, false},
	} {
		before := c.of(s)
		s = s.Clone()
		spec := policy.Service{Name: policy.MustName("a.example.com"), TTL: &step.ttl, Steer: policy.Steering{Pool: step.pool}}
		s.Services.Set(spec.ID(), policy.Object[policy.Service]{Spec: spec})
		if kept := c.of(s) == before; kept != step.kept {
			t.Errorf("%s: the list was kept: %v, want %v", step.what, kept, step.kept)
		}
	}
}

func TestCheckCache(t *testing.T) {
	var c checkCache
	s := stateWith(1)
	first := c.of(s).checks
	if len(first) != 3 {
		t.Fatalf("%d checks", len(first))
	}
	next := at(s, 11)
	p, _ := next.Pools.Get("web")
	p.Spec.Endpoints = p.Spec.Endpoints[:1]
	next.Pools.Set("web", p)
	if len(c.of(next).checks) != 1 {
		t.Error("the list is of an old configuration")
	}
	back := s.Clone() // a recovered cluster may reach the same revision with other content
	back.Epoch, back.ConfigRevision = 1, next.ConfigRevision
	if len(c.of(back).checks) != 3 {
		t.Error("the list is of an old epoch")
	}
}

// A report's opinions are matched to the current checks by key, in any order. When the checks change they are matched
// again, and opinions of old revisions are dropped.
func TestHearingAligns(t *testing.T) {
	s := stateWith(1)
	h := newHearing()
	r := saying(s, "m1", 1, up, down, unknown)
	r.Opinions = append(r.Opinions, policy.Opinion{Key: 42, Status: down}) // an unknown check
	reads := func(s *policy.State, want string) {
		t.Helper()
		got := ""
		list := listOf(s)
		for range 2 { // the second round uses the cache
			voices := h.all(s, list)
			got = ""
			for i, o := range voices[0].Opinions {
				if o.Key != 0 && o.Key != list.checks[i].Key {
					t.Errorf("an opinion of another check in the place of %s", list.checks[i].ID)
				}
				got += "?ud"[o.Status : o.Status+1]
			}
			if got != want {
				t.Errorf("reads %s, want %s", got, want)
			}
		}
	}
	h.take(r)
	reads(s, "ud?")
	slices.Reverse(r.Opinions)
	r.Seq++
	h.take(r)
	reads(s, "ud?")
	edited := s.Clone()
	edited.ConfigRevision++
	p, _ := edited.Pools.Get("web")
	p.Spec.Endpoints = append([]policy.Endpoint{{Name: "0", Address: netip.MustParseAddr("203.0.113.9")}}, p.Spec.Endpoints...)
	p.Spec.Endpoints[2].Address = netip.MustParseAddr("203.0.113.10") // b's check gets a new key
	edited.Pools.Set("web", p)
	reads(edited, "?u??")
	reads(s, "ud?") // and back
	if list := h.all(s, listOf(policy.NewState())); len(list[0].Opinions) != 0 {
		t.Errorf("without checks: %+v", list)
	}
}

// A report with an unknown format version, or in another member's name, is refused.
func TestReportOfAnotherVersion(t *testing.T) {
	body, err := (&policy.Report{Vantage: "m1", Boot: 1, Seq: 1}).MarshalBinary()
	if err != nil {
		t.Fatal(err)
	}
	n := &nodeVantage{hearing: newHearing()}
	if _, err := n.heardReport("m1", body); err != nil || len(n.hearing.ages()) != 1 {
		t.Errorf("a good report: %v", err)
	}
	if _, err := n.heardReport("m2", body); policy.KindOf(err) != policy.Invalid {
		t.Errorf("a report in another's name: %v", err)
	}
	body[0] = 9
	if _, err := n.heardReport("m1", body); policy.KindOf(err) != policy.Invalid || !strings.Contains(err.Error(), "version 9") {
		t.Errorf("a report of version 9: %v", err)
	}
}
