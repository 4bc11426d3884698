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

// newReport returns a report with one opinion for each status, for the check keys 1, 2 and so on.
func newReport(vantage string, boot, seq uint64, statuses ...policy.Status) policy.Report {
	r := policy.Report{Vantage: vantage, Boot: boot, Seq: seq}
	for i, s := range statuses {
		r.Opinions = append(r.Opinions, policy.Opinion{Key: uint64(i + 1), Status: s})
	}
	return r
}

// signalled reports whether the table has signalled a changed opinion, and consumes the signal.
func (t *reportTable) signalled() bool {
	select {
	case <-t.fresh:
		return true
	default:
		return false
	}
}

func TestReportTable(t *testing.T) {
	for name, c := range map[string]struct {
		reports []policy.Report
		seq     uint64 // of the report that is kept
		boot    uint64
		woke    bool // the last report signalled a change
	}{
		"the first":              {[]policy.Report{newReport("m1", 1, 1, up)}, 1, 1, true},
		"without a name":         {[]policy.Report{newReport("", 1, 1, up)}, 0, 0, false},
		"later, the same":        {[]policy.Report{newReport("m1", 1, 1, up), newReport("m1", 1, 2, up)}, 2, 1, false},
		"later, another opinion": {[]policy.Report{newReport("m1", 1, 1, up), newReport("m1", 1, 2, down)}, 2, 1, true},
		"later, more checks":     {[]policy.Report{newReport("m1", 1, 1, up), newReport("m1", 1, 2, up, up)}, 2, 1, true},
		"later, of other causes": {[]policy.Report{newReport("m1", 1, 1, down), {Vantage: "m1", Boot: 1, Seq: 2, Opinions: []policy.Opinion{{Key: 1, Status: down, Cause: policy.CauseDNS, Against: 2}}}}, 2, 1, false},
		"out of order":           {[]policy.Report{newReport("m1", 1, 5, up), newReport("m1", 1, 4, down)}, 5, 1, false},
		"twice":                  {[]policy.Report{newReport("m1", 1, 5, up), newReport("m1", 1, 5, down)}, 5, 1, false},
		"after a restart":        {[]policy.Report{newReport("m1", 1, 5, up), newReport("m1", 2, 1, down)}, 1, 2, true},
		"abstains":               {[]policy.Report{newReport("m1", 1, 1, up), {Vantage: "m1", Boot: 1, Seq: 2, Abstaining: true, Opinions: newReport("", 0, 0, up).Opinions}}, 2, 1, true},
		"of a new revision":      {[]policy.Report{newReport("m1", 1, 1, up), {Vantage: "m1", Boot: 1, Seq: 2, Opinions: []policy.Opinion{{Key: 7, Status: up}}}}, 2, 1, true},
	} {
		h := newReportTable()
		woke := false
		for _, r := range c.reports {
			h.signalled()
			h.add(r)
			woke = h.signalled()
		}
		got := policy.Report{}
		for _, v := range h.opinions(newTestState(1), newCheckList(policy.NewState())) {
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
func TestReportTableSignalsOnce(t *testing.T) {
	h := newReportTable()
	for i := range uint64(100) {
		h.add(newReport("m1", 1, i+1, policy.Status(1+i%2)))
	}
	if !h.signalled() || h.signalled() {
		t.Error("the judge is called once, not never or twice")
	}
}

func TestReportAges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestState(3)
		h, none := newReportTable(), newCheckList(policy.NewState())
		h.add(newReport("m1", 1, 1, up))
		time.Sleep(4 * time.Second)
		h.add(newReport("m2", 1, 1, up))
		h.add(newReport("stranger", 1, 1, up))
		if list := freshVantages(health.Vantages(s), h.opinions(s, none)); !slices.Equal(list, []bool{true, true, false}) {
			t.Errorf("after 4 s: %v", list)
		}
		time.Sleep(time.Duration(health.DefaultFreshFor) - 4*time.Second + 1)
		list := freshVantages(health.Vantages(s), h.opinions(s, none))
		if !slices.Equal(list, []bool{false, true, false}) {
			t.Errorf("when the first is too old: %v", list)
		}
		for _, v := range h.opinions(s, none) {
			if want := policy.Duration(time.Second + 1); v.Vantage == "m2" && v.Age != want {
				t.Errorf("m2 was heard %v ago, want %v", v.Age, want)
			}
		}
	})
}

// A node that has just started has no reports, and must not assume that any member is dead.
func TestPossiblyRunningNodeIsNotRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestState(1)
		s.Members.Set("m9", policy.Member{ID: "m9", Node: "ns9"})
		reports := newReportTable()
		n := newManager(managerConfig{id: new(ownID), state: func() *policy.State { return s }, reports: reports})
		expel := func(want policy.Kind) {
			t.Helper()
			if _, err := n.RemoveMember(t.Context(), "ns9", change.Change{}); policy.KindOf(err) != want {
				t.Errorf("%v, want %s", err, want)
			}
		}
		expel(policy.Conflict)
		time.Sleep(silentAfter + 1)
		expel(policy.Unavailable) // the removal is allowed, but Raft is not running
		reports.add(reportOf(s, "m9", 1, up, up, up))
		time.Sleep(silentAfter + 1)
		expel(policy.Conflict)
	})
}

func TestCheckCacheFollowsServices(t *testing.T) {
	var c checkCache
	s := newTestState(1)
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
		before := c.get(s)
		s = s.Clone()
		spec := policy.Service{Name: policy.MustName("a.example.com"), TTL: &step.ttl, Steer: policy.Steering{Pool: step.pool}}
		s.Services.Set(spec.ID(), policy.Object[policy.Service]{Spec: spec})
		if kept := c.get(s) == before; kept != step.kept {
			t.Errorf("%s: the list was kept: %v, want %v", step.what, kept, step.kept)
		}
	}
}

func TestCheckCache(t *testing.T) {
	var c checkCache
	s := newTestState(1)
	first := c.get(s).checks
	if len(first) != 3 {
		t.Fatalf("%d checks", len(first))
	}
	next := atIndex(s, 11)
	p, _ := next.Pools.Get("web")
	p.Spec.Endpoints = p.Spec.Endpoints[:1]
	next.Pools.Set("web", p)
	if len(c.get(next).checks) != 1 {
		t.Error("the list is of an old configuration")
	}
	back := s.Clone() // a recovered cluster may reach the same revision with other content
	back.Epoch, back.ConfigRevision = 1, next.ConfigRevision
	if len(c.get(back).checks) != 3 {
		t.Error("the list is of an old epoch")
	}
}

// A report's opinions are matched to the current checks by key, in any order. When the checks change they are matched
// again, and opinions of old revisions are dropped.
func TestOpinionsAreAlignedWithChecks(t *testing.T) {
	s := newTestState(1)
	h := newReportTable()
	r := reportOf(s, "m1", 1, up, down, unknown)
	r.Opinions = append(r.Opinions, policy.Opinion{Key: 42, Status: down}) // an unknown check
	reads := func(s *policy.State, want string) {
		t.Helper()
		got := ""
		list := newCheckList(s)
		for range 2 { // the second round uses the cache
			opinions := h.opinions(s, list)
			got = ""
			for i, o := range opinions[0].Opinions {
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
	h.add(r)
	reads(s, "ud?")
	slices.Reverse(r.Opinions)
	r.Seq++
	h.add(r)
	reads(s, "ud?")
	edited := s.Clone()
	edited.ConfigRevision++
	p, _ := edited.Pools.Get("web")
	p.Spec.Endpoints = append([]policy.Endpoint{{Name: "0", Address: netip.MustParseAddr("203.0.113.9")}}, p.Spec.Endpoints...)
	p.Spec.Endpoints[2].Address = netip.MustParseAddr("203.0.113.10") // b's check gets a new key
	edited.Pools.Set("web", p)
	reads(edited, "?u??")
	reads(s, "ud?") // and back
	if list := h.opinions(s, newCheckList(policy.NewState())); len(list[0].Opinions) != 0 {
		t.Errorf("without checks: %+v", list)
	}
}

// A report with an unknown format version, or in another member's name, is refused.
func TestReportOfAnotherVersion(t *testing.T) {
	body, err := (&policy.Report{Vantage: "m1", Boot: 1, Seq: 1}).MarshalBinary()
	if err != nil {
		t.Fatal(err)
	}
	n := &nodeVantage{reports: newReportTable()}
	if _, err := n.decodeReport("m1", body); err != nil || len(n.reports.ages()) != 1 {
		t.Errorf("a good report: %v", err)
	}
	if _, err := n.decodeReport("m2", body); policy.KindOf(err) != policy.Invalid {
		t.Errorf("a report in another's name: %v", err)
	}
	body[0] = 9
	if _, err := n.decodeReport("m1", body); policy.KindOf(err) != policy.Invalid || !strings.Contains(err.Error(), "version 9") {
		t.Errorf("a report of version 9: %v", err)
	}
}
