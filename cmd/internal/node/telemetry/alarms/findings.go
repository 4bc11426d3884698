package alarms

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// maxFindings is how many findings with the same code and severity are listed.
const maxFindings = 10

// PrependFindings inserts what is wrong for clients before all other problems.
func PrependFindings(a *policy.Alarms, assessment *assess.Assessment) {
	var list []assess.Finding
	for _, o := range assessment.Outages() {
		switch f := o.Finding; {
		case o.Planned:
			f.Severity = policy.SeverityNote
			list = append(list, f)
		case o.Code != assess.NoPrimary || o.Down(): // otherwise a promotion may be under way
			list = append(list, f)
		}
	}

	for _, f := range assessment.Detected() {
		if (f.Severity == policy.SeverityCritical && !f.Planned) || f.Code == assess.Unsteered {
			list = append(list, f)
		}
	}

	type kind struct {
		code     assess.Code
		severity policy.Severity
	}

	var kinds []kind
	var all policy.Alarms
	count := map[kind]int{}
	for _, f := range slices.Concat(list, assessment.Incidents()) {
		k := kind{f.Code, f.Severity}
		count[k]++
		if count[k] <= maxFindings {
			all.Raise(policy.Alarm{Code: string(f.Code), Severity: f.Severity, Text: f.Text})
		} else if count[k] == maxFindings+1 {
			kinds = append(kinds, k)
		}
	}

	for _, k := range kinds {
		text := fmt.Sprintf("problems of the kind %q that are not listed here: %d; see meridian status", k.code, count[k]-maxFindings)
		all.Raise(policy.Alarm{Code: string(k.code), Severity: k.severity, Text: text})
	}
	for _, alarm := range a.Coded {
		all.Raise(alarm)
	}
	*a = all
}

// AddNameservers reports the nameservers at former addresses, and the nodes that zones leave out.
func AddNameservers(s *policy.State, a *policy.Alarms) {
	count := map[policy.Severity]int{}
	for _, f := range assess.NameserversOf(s).Findings() {
		alarm := policy.Alarm{Code: string(f.Code), Severity: f.Severity, Text: f.String()}
		count[f.Severity]++
		if count[f.Severity] > maxFindings {
			alarm.Text = "more nameservers need attention; see meridian zone nameservers --dry-run"
		}
		if count[f.Severity] <= maxFindings+1 {
			a.Raise(alarm)
		}
	}
}
