package status

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// nameserverProblems returns the lines about nameservers at former addresses, nodes that zones leave out, and secondaries
// that do not follow health.
func nameserverProblems(s *policy.State) (list []problem) {
	for _, f := range slices.Concat(assess.NameserversOf(s).Findings(), assess.StaticSecondaries(s)) {
		p := problem{rank: rankAdvice,
			Kind: "set-up", Tone: toneUnknown, Summary: f.Text, Next: f.Next, Command: f.Command, Manual: f.Code.Kind().Manual}

		if f.Severity != policy.SeverityNote {
			p.rank = rankWarning
			p.Kind = "cluster"
			p.Tone = toneDegraded
			p.Cause = f.Code.Kind().Cause
		}
		list = append(list, p)
	}
	return list
}
