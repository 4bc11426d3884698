package clustercmd

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// Limits on what printUpgradedServices shows.
const (
	maxUpgradeGroups = 20
	maxGroupNames    = 20
)

// printUpgradedServices prints what a level changes for each service. Services with the same changes form one group.
func printUpgradedServices(out io.Writer, preview api.UpgradePreview) {
	if len(preview.Services) == 0 {
		fmt.Fprintf(out, "Feature level %d changes the answers of no service.\n", preview.Level)
		return
	}

	var groups []string // the text of their changes
	names := map[string][]string{}
	for _, svc := range preview.Services {
		text := changesText(svc.Changes)
		if names[text] == nil {
			groups = append(groups, text)
		}
		names[text] = append(names[text], svc.Service)
	}
	slices.SortStableFunc(groups, func(a, b string) int { return len(names[b]) - len(names[a]) })

	fmt.Fprintf(out, "Feature level %d changes the answers of %s:\n", preview.Level, cmdutil.CountText(len(preview.Services), "service"))
	omitted := len(preview.Services)
	for _, text := range groups[:min(len(groups), maxUpgradeGroups)] {
		fmt.Fprintf(out, "\n%s\n%s", message.List(names[text], maxGroupNames), text)
		omitted -= min(len(names[text]), maxGroupNames)
	}

	fmt.Fprintln(out)
	if omitted > 0 {
		fmt.Fprintln(out, "For the whole list, run meridian cluster upgrade --dry-run -o json.")
	}
}

// changesText returns a line for each change.
func changesText(changes []api.UpgradeChange) string {
	var b strings.Builder
	for _, c := range changes {
		fmt.Fprintf(&b, "  - %s", c.Text)
		if c.Keep != "" {
			fmt.Fprintf(&b, " (to keep the old behaviour, set %s)", c.Keep)
		}
		b.WriteString("\n")
	}
	return b.String()
}
