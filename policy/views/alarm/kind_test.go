package alarm

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestTableIsConsistent(t *testing.T) {
	rank := map[policy.Severity]int{note: 1, warning: 2, critical: 3}
	for _, k := range Kinds() {
		for fault, found := range map[string]bool{
			"has no severity above that of its mild form":        rank[k.Severity] <= rank[k.MildSeverity],
			"lacks a meaning or a remedy":                        !strings.HasSuffix(k.Meaning, ".") || !strings.HasSuffix(k.Remedy, "."),
			"is critical, but declares that nobody is told":      k.Severity == critical && k.Audience == Readers,
			"notifies only when an edge has it":                  k.OnEdges != Lowered && k.Audience != Receivers,
			"replaces the notice of a lagging edge with nothing": k.HoldsBack && k.OnEdges == Lowered,
		} {
			if found {
				t.Errorf("%s %s", k.Code, fault)
			}
		}
	}
}

func TestWhoHears(t *testing.T) {
	unknown := func(severity policy.Severity) policy.Alarm {
		return policy.Alarm{Code: "from-the-future", Severity: severity}
	}
	for _, tc := range []struct {
		raised              policy.Alarm
		onEdge              policy.Severity
		fromVoter, fromEdge bool
	}{
		{NodeBehind.New(""), warning, true, true},
		{NotFollowing.New(""), warning, true, true},
		{CompileFailed.New(""), warning, true, true},
		{SigningFailed.New(""), warning, true, true},
		{ChangesLost.New(""), critical, true, true},
		{ConfigBroken.New(""), warning, true, true},
		{FileBroken.New("a file cannot be loaded, so " + WithoutPlaces), warning, true, true},
		{FileBroken.New("a file cannot be loaded, so this node does not serve the API"), warning, true, false},
		{FileBroken.Mild().New("this node uses its last good copy"), warning, false, false},
		{JournalUnwritable.New(""), warning, true, false},
		{DNSSilent.Mild().New(""), warning, false, false},
		{DiskLow.New(""), warning, false, false},
		{DNSUnverified.New(""), note, false, false},
		{NoLeader.New(""), warning, false, false},
		{policy.Alarm{Code: DiskLow.Code, Severity: critical}, warning, true, false}, // as another version may rate it
		{unknown(critical), warning, true, false},
		{unknown(warning), warning, false, false},
		{unknown(note), note, false, false},
	} {
		ofVoter, ofEdge := tc.raised, OfEdge(tc.raised, "e1")
		ofVoter.Members = []string{"ns1"}

		if got := Notifies(ofVoter); got != tc.fromVoter {
			t.Errorf("Notifies(%+v) = %v, want %v", ofVoter, got, tc.fromVoter)
		}
		if got := Notifies(ofEdge); got != tc.fromEdge || ofEdge.Severity != tc.onEdge {
			t.Errorf("Notifies(%+v) = %v, want %v and the severity %s", ofEdge, got, tc.fromEdge, tc.onEdge)
		}
	}
}
