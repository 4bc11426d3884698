package cmdutil

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// PrintTrial prints a trial's summary, the checks that did not pass on every node, and its warnings. trial may be nil.
func PrintTrial(w io.Writer, trial *api.Trial) {
	if trial == nil {
		return
	}

	fmt.Fprintf(w, "%s.\n", trial.Summary)

	var narrow []string
	for _, c := range trial.Checks {
		note := ""
		if !c.Blocking && (c.Result == policy.TrialFailed || c.Result == policy.TrialUnknown) {
			note = "; this harms no client"
			if c.AlreadyDown {
				note = "; it is down already"
			} else if policy.IsAddressCheck(c.Check) {
				note = "; a further address is served only once it has passed"
			}
		}

		pool, _, _ := strings.Cut(c.Check, "/")
		server := c.Destination + " in pool " + pool
		check, _ := policy.SplitCheckID(c.Check)
		_, monitor, _ := strings.Cut(check, "@")
		if c.Detail != "" {
			fmt.Fprintf(w, "  %-7s  %s, monitor %s (%s)%s\n", c.Result, server, monitor, c.Detail, note)
		}
		if c.NoSpareVote {
			narrow = append(narrow, server)
		}
	}

	PrintWarnings(w, trial.Warnings)
	if len(narrow) > 0 {
		fmt.Fprintf(w, "warning: %s passed with no vote to spare, so a healthy server could stay down while another node is away; "+
			"correct what the nodes report above, such as a firewall or too short a timeout\n", strings.Join(slices.Compact(narrow), ", "))
	}
}
