package cli

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/web/api"
)

// primariesKind defines get primaries, which shows the endpoint that receives each pool's database writes.
var primariesKind = resourceKind{
	name: "primaries",
	list: func(c *cmdutil.Connection, ctx context.Context) (*http.Response, error) { return c.ListPrimaries(ctx) },

	heading: []string{"POOL", "PRIMARY", "SINCE", "BEFORE", "STATE"},
	rows: rowPerItem(func(p api.Primary) []string {
		return []string{p.Pool, cmdutil.OrDash(p.Endpoint), cmdutil.FormatTimeOrDash(p.Since), cmdutil.OrDash(p.Before), primaryStateText(p, time.Now())}
	}),
}

const assumedRoleText = "role assumed: grant " + monitor.ReplicationGrant

// primaryStateText summarizes the state of a pool's primary: lost, contested, being handed over, or normal.
func primaryStateText(p api.Primary, now time.Time) string {
	var list []string
	if !p.LostAt.IsZero() {
		list = append(list, fmt.Sprintf("no primary for %v", max(0, now.Sub(p.LostAt)).Round(time.Second)))
	}
	if len(p.Rivals) > 0 {
		list = append(list, "contested by "+strings.Join(p.Rivals, ", "))
	}
	if len(p.Peers) > 0 {
		list = append(list, "one cluster with "+strings.Join(p.Peers, ", "))
	}
	if p.Assumed {
		list = append(list, assumedRoleText)
	}
	if p.Handover != nil {
		list = append(list, handoverBrief(*p.Handover))
	}
	if len(list) == 0 {
		return "primary"
	}

	return strings.Join(list, "; ")
}

// handoverStateText formats a handover's phase for the STATE column of a control.
func handoverStateText(h api.Handover) string {
	if h.Phase == policy.HandoverWaiting {
		return "waiting for a primary"
	}
	return string(h.Phase)
}

// handoverText describes the progress of replacing a drained primary.
func handoverText(h api.Handover) string {
	switch {
	case h.Phase == policy.HandoverLowering:
		return fmt.Sprintf("lowering: answers with longer TTLs expire at %s, then a new primary takes over from %s/%s", cmdutil.FormatTime(h.Until), h.Pool, h.From)
	case h.Phase == policy.HandoverSwitching:
		return fmt.Sprintf("switching: %s/%s was asked to take over from %s", h.Pool, h.To, h.From)
	case h.WritersLeft:
		return fmt.Sprintf("waiting for a primary: writers have left %s/%s, but %s", h.Pool, h.From, cmp.Or(h.Problem, "no other server has been promoted"))
	case h.Problem != "":
		return fmt.Sprintf("waiting for a primary: writers stay with %s/%s: %s", h.Pool, h.From, h.Problem)
	}
	return fmt.Sprintf("waiting for a primary: writers stay with %s/%s until another one is promoted", h.Pool, h.From)
}

// handoverBrief is like handoverText, but omits the names of the pool and its primary.
func handoverBrief(h api.Handover) string {
	switch {
	case h.Phase == policy.HandoverLowering:
		return "lowering until " + cmdutil.FormatTime(h.Until)
	case h.Phase == policy.HandoverSwitching:
		return "switching to " + h.To
	case h.Problem != "":
		return "waiting for a primary: " + h.Problem
	}
	return "waiting for a primary: promote one"
}

// handoversText describes a control's handovers, or returns "" if it has none.
func handoversText(v api.Control) string {
	var list []string
	for _, h := range v.Handovers {
		list = append(list, handoverText(h))
	}
	return strings.Join(list, "; ")
}

// measuredStatusText formats an endpoint's measured status, with its role if it is a database server.
func measuredStatusText(h api.EndpointHealth) string {
	text := string(h.Measured)
	if h.Unreliable != "" {
		text += ", unreliable"
	}

	switch {
	case slices.ContainsFunc(h.Checks, func(c api.CheckHealth) bool { return c.Verdict.Standing.Assumed }):
		return text + ", writable, " + assumedRoleText
	case slices.ContainsFunc(h.Checks, func(c api.CheckHealth) bool { return c.Verdict.Standing.Donor }):
		return text + ", donor (Galera)"
	case slices.ContainsFunc(h.Checks, func(c api.CheckHealth) bool { return c.Verdict.Standing.MultiPrimary }):
		return text + ", primary (Galera)"
	case h.Role == monitor.RolePrimary && !h.Writers:
		return text + ", claims to be primary"
	case h.Role == monitor.RolePrimary:
		return text + ", primary"
	case slices.ContainsFunc(h.Checks, func(c api.CheckHealth) bool { return c.Verdict.Standing.Hidden }):
		text += ", replica, noloadbalance or not synchronous"
	case h.Role == monitor.RoleReplica:
		text += ", replica"
		lag := units.Duration(0)
		if err := lag.UnmarshalText([]byte(h.Lag)); h.Lag != "" && err == nil {
			text += ", " + policy.LagText(lag)
		} else if h.Lagging {
			text += ", lagging"
		}
	}

	if h.Writers {
		text += ", last primary"
	}
	return text
}
