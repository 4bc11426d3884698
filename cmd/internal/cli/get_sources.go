package cli

import (
	"context"
	"fmt"
	"net/http"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// sourcesKind defines get sources, which lists the access logs and loads that have reported.
var sourcesKind = resourceKind{
	name: "sources",
	list: func(c *cmdutil.Connection, ctx context.Context) (*http.Response, error) { return c.ListSources(ctx) },

	heading: []string{"ID", "STATE", "LAST REPORT", "ERRORS"},
	rows: rowPerItem(func(s api.TrafficSource) []string {
		state, last := "reporting", "unknown"
		if s.Silent {
			state = "silent"
		}
		if !s.LastAt.IsZero() {
			last = cmdutil.FormatTime(s.LastAt)
		}
		return []string{s.Id, state, last, errorsText(s.Requests)}
	}),
}

// errorsText formats the share of errors among logged requests. r may be nil.
func errorsText(r *api.LoggedRequests) string {
	if r == nil {
		return "not measured"
	}
	return fmt.Sprintf("%v%% of %s", r.ErrorPercent, cmdutil.CountText(int(r.Count), "recent request"))
}

// forgetCommandLine returns the command that forgets a source.
func forgetCommandLine(id string) string { return "meridian source forget " + wording.ShellQuote(id) }
