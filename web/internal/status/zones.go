package status

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// nameserverProblems returns the lines about nameservers at former addresses, and nodes that zones leave out.
func nameserverProblems(s *policy.State) (list []problem) {
	for _, f := range assess.NameserversOf(s).Findings() {
		p := problem{rank: rankAdvice, StatusProblem: api.StatusProblem{
			Kind: "set-up", Tone: toneUnknown, Summary: f.Text, Next: f.Next, Command: f.Command, Manual: f.Code.Kind().Manual,
		}}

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
