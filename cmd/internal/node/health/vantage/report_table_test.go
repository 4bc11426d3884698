package vantage

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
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
func (t *ReportTable) signalled() bool {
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
		"the first":              {[]policy.Report{newReport("m1", 1, 1, policy.Up)}, 1, 1, true},
		"without a name":         {[]policy.Report{newReport("", 1, 1, policy.Up)}, 0, 0, false},
		"later, the same":        {[]policy.Report{newReport("m1", 1, 1, policy.Up), newReport("m1", 1, 2, policy.Up)}, 2, 1, false},
		"later, another opinion": {[]policy.Report{newReport("m1", 1, 1, policy.Up), newReport("m1", 1, 2, policy.Down)}, 2, 1, true},
		"later, more checks":     {[]policy.Report{newReport("m1", 1, 1, policy.Up), newReport("m1", 1, 2, policy.Up, policy.Up)}, 2, 1, true},
		"later, of other causes": {[]policy.Report{newReport("m1", 1, 1, policy.Down), {Vantage: "m1", Boot: 1, Seq: 2, Opinions: []policy.Opinion{{Key: 1, Status: policy.Down, Cause: monitor.CauseDNS, Against: 2}}}}, 2, 1, false},
		"out of order":           {[]policy.Report{newReport("m1", 1, 5, policy.Up), newReport("m1", 1, 4, policy.Down)}, 5, 1, false},
		"twice":                  {[]policy.Report{newReport("m1", 1, 5, policy.Up), newReport("m1", 1, 5, policy.Down)}, 5, 1, false},
		"after a restart":        {[]policy.Report{newReport("m1", 1, 5, policy.Up), newReport("m1", 2, 1, policy.Down)}, 1, 2, true},
		"abstains":               {[]policy.Report{newReport("m1", 1, 1, policy.Up), {Vantage: "m1", Boot: 1, Seq: 2, Abstaining: true, Opinions: newReport("", 0, 0, policy.Up).Opinions}}, 2, 1, true},
		"of a new revision":      {[]policy.Report{newReport("m1", 1, 1, policy.Up), {Vantage: "m1", Boot: 1, Seq: 2, Opinions: []policy.Opinion{{Key: 7, Status: policy.Up}}}}, 2, 1, true},
	} {
		h := NewReportTable()
		woke := false
		for _, r := range c.reports {
			h.signalled()
			h.Add(r)
			woke = h.signalled()
		}

		got := policy.Report{}
		for _, v := range h.Opinions(nodetest.State(1), NewCheckList(policy.NewState())) {
			got = h.last[v.Vantage].report
			if v.Node != "ns1" {
				t.Errorf("%s: recorded as %q", name, v.Node)
			}
		}

		if got.Seq != c.seq || got.Boot != c.boot || woke != c.woke {
			t.Errorf("%s: report %d of boot %d stands, and the judge was called: %v", name, got.Seq, got.Boot, woke)
		}
	}
}

// Many changed opinions signal a busy leader only once.
func TestReportTableSignalsOnce(t *testing.T) {
	h := NewReportTable()
	for i := range uint64(100) {
		h.Add(newReport("m1", 1, i+1, policy.Status(1+i%2)))
	}
	if !h.signalled() || h.signalled() {
		t.Error("the judge is called once, not never or twice")
	}
}

func TestReportAges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.State(3)
		h, none := NewReportTable(), NewCheckList(policy.NewState())
		h.Add(newReport("m1", 1, 1, policy.Up))
		time.Sleep(4 * time.Second)
		h.Add(newReport("m2", 1, 1, policy.Up))
		h.Add(newReport("stranger", 1, 1, policy.Up))

		if list := freshVantages(health.Vantages(s), h.Opinions(s, none)); !slices.Equal(list, []bool{true, true, false}) {
			t.Errorf("after 4 s: %v", list)
		}

		time.Sleep(time.Duration(health.DefaultFreshFor) - 4*time.Second + 1)
		list := freshVantages(health.Vantages(s), h.Opinions(s, none))
		if !slices.Equal(list, []bool{false, true, false}) {
			t.Errorf("when the first is too old: %v", list)
		}

		for _, v := range h.Opinions(s, none) {
			if want := units.Duration(time.Second + 1); v.Vantage == "m2" && v.Age != want {
				t.Errorf("m2 reported %v ago, want %v", v.Age, want)
			}
		}
	})
}

// A report's opinions are matched to the current checks by key, in any order. When the checks change they are matched
// again, and opinions of old revisions are dropped.
func TestOpinionsAreAlignedWithChecks(t *testing.T) {
	s := nodetest.State(1)
	h := NewReportTable()
	r := nodetest.Report(s, "m1", 1, policy.Up, policy.Down, policy.Unknown)
	r.Opinions = append(r.Opinions, policy.Opinion{Key: 42, Status: policy.Down}) // an unknown check

	reads := func(s *policy.State, want string) {
		t.Helper()
		got := ""
		list := NewCheckList(s)
		for range 2 { // the second round uses the cache
			opinions := h.Opinions(s, list)
			got = ""
			for i, o := range opinions[0].Opinions {
				if o.Key != 0 && o.Key != list.Checks[i].Key {
					t.Errorf("an opinion of another check in the place of %s", list.Checks[i].ID)
				}
				got += "?ud"[o.Status : o.Status+1]
			}

			if got != want {
				t.Errorf("reads %s, want %s", got, want)
			}
		}
	}

	h.Add(r)
	reads(s, "ud?")
	slices.Reverse(r.Opinions)
	r.Seq++
	h.Add(r)
	reads(s, "ud?")
	edited := s.Clone()
	edited.ConfigRevision++
	p, _ := edited.Pools.Get("web")
	p.Spec.Endpoints = append([]policy.Endpoint{{Name: "0", Address: netip.MustParseAddr("203.0.113.9")}}, p.Spec.Endpoints...)
	p.Spec.Endpoints[2].Address = netip.MustParseAddr("203.0.113.10") // b's check gets a new key
	edited.Pools.Set("web", p)
	reads(edited, "?u??")
	reads(s, "ud?") // and back

	if list := h.Opinions(s, NewCheckList(policy.NewState())); len(list[0].Opinions) != 0 {
		t.Errorf("without checks: %+v", list)
	}
}

// A report with an unknown format version, or in another member's name, is refused.
func TestReportOfAnotherVersion(t *testing.T) {
	body, err := (&policy.Report{Vantage: "m1", Boot: 1, Seq: 1}).MarshalBinary()
	if err != nil {
		t.Fatal(err)
	}

	n := &Vantage{Reports: NewReportTable(), State: policy.NewState}
	if _, err := n.HandleReport(t.Context(), "m1", body); err != nil || len(n.Reports.Ages()) != 1 {
		t.Errorf("a good report: %v", err)
	}
	if _, err := n.HandleReport(t.Context(), "m2", body); apierr.KindOf(err) != apierr.Invalid {
		t.Errorf("a report in another's name: %v", err)
	}

	body[0] = 9
	if _, err := n.HandleReport(t.Context(), "m1", body); apierr.KindOf(err) != apierr.Invalid || !strings.Contains(err.Error(), "version 9") {
		t.Errorf("a report of version 9: %v", err)
	}
}

// freshVantages reports for each assigned vantage whether it has a fresh report.
func freshVantages(list []health.Vantage, opinions []health.VantageReport) []bool {
	fresh := make([]bool, len(list))
	for i, a := range list {
		for _, v := range opinions {
			fresh[i] = fresh[i] || (v.Vantage == a.ID && v.Age <= health.DefaultFreshFor)
		}
	}
	return fresh
}
