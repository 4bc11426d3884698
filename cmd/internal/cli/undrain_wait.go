package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// liftWait holds the flags with which a command waits for its target to serve again.
type liftWait struct {
	enabled bool
	timeout string
	limit   units.Duration // the parsed timeout; 0 for none
}

func (w *liftWait) addFlags(c *cobra.Command) {
	c.Flags().BoolVar(&w.enabled, "wait", false, "wait until the target is up and eligible on every reachable node")
	c.Flags().StringVar(&w.timeout, "timeout", "", "stop waiting after this long, such as 2m, and exit with 1 (default: never)")
}

// parse checks the flags.
func (w *liftWait) parse(breakGlass bool) error {
	switch {
	case w.enabled && breakGlass:
		return errors.New("--wait cannot be used with --break-glass, which changes only one node")
	case w.timeout == "":
	case !w.enabled:
		return errors.New("--timeout needs --wait")
	case w.limit.UnmarshalText([]byte(w.timeout)) != nil || w.limit <= 0:
		return fmt.Errorf("--timeout %q is not a positive duration, such as 2m", w.timeout)
	}
	return nil
}

// await returns once the target of the lifted controls is up and eligible on every reachable node.
func (w *liftWait) await(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, lifted []api.Control) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	if w.limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Duration(w.limit))
		defer cancel()
	}

	r := &readiness{conn: conn, target: lifted[0].Target, lifted: lifted}
	cmdutil.AnnounceWait(cmd, r.target+" to be up and eligible on every reachable node", time.Duration(w.limit))

	out := g.ProgressOutput(cmd)
	last, named := "no node has answered", skipList{}
	for ctx.Err() == nil {
		obstacle, err := r.obstacle(ctx)
		for _, line := range named.news(r.skipped) {
			fmt.Fprintln(out, line)
		}

		switch {
		case err == nil && obstacle == "":
			fmt.Fprintln(out, r.summary())
			return nil
		case ctx.Err() != nil:
		case err != nil && !cmdutil.IsTransient(err):
			return fmt.Errorf("stopped waiting for %s: %w", r.target, err)
		case err != nil:
			last = err.Error()
		case obstacle != last:
			last = obstacle
			fmt.Fprintln(out, "waiting:", obstacle)
		}

		select {
		case <-ctx.Done():
		case <-time.After(windowPollInterval):
		}
	}

	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("stopped waiting after %v: %s. The %s has still ended%s", w.limit, last, lifted[0].Action, r.advice())
	}
	return fmt.Errorf("stopped waiting because the command was interrupted: %s. The %s has still ended", last, lifted[0].Action)
}

// readiness finds out whether a target can serve.
type readiness struct {
	conn   *cmdutil.Connection
	target string
	lifted []api.Control

	config      policy.Config
	covered     map[string]string // the servers, by POOL/ENDPOINT; nil until config has been read
	controls    []api.Control     // those that remain
	readyAt     uint64            // the log index since which the responding node has found no obstacle, or 0
	skipped     []api.SwitchedOff // the covered endpoints that are not waited for
	unfit       []string          // POOL/ENDPOINT, apart from those that a control keeps out
	unmonitored []string
	unreachable []string
	lateEdges   []string
}

// obstacle returns why the target is not ready, or "".
func (r *readiness) obstacle(ctx context.Context) (string, error) {
	if r.covered == nil {
		if _, err := r.readCoverage(ctx); err != nil {
			return "", err
		}
	}

	for _, find := range []func(context.Context) (string, error){r.remainingControl, r.unfitEndpoint} {
		if text, err := find(ctx); text != "" || err != nil {
			r.readyAt = 0
			return text, err
		}
	}
	if text, err := r.laggingNode(ctx); text != "" || err != nil {
		return text, err
	}

	changed, err := r.readCoverage(ctx) // the endpoints may only seem fine because they have other names now
	if changed {
		r.readyAt = 0
		return "its servers have changed", nil
	}
	return "", err
}

// readCoverage finds the target's endpoints, and reports whether they differ from those that were known. If an endpoint has
// gone, the new endpoints of its server take its place.
func (r *readiness) readCoverage(ctx context.Context) (changed bool, err error) {
	config, err := r.conn.Config(ctx)
	if err != nil {
		return false, err
	}

	covered := map[string]string{}
	for _, v := range r.lifted {
		own, _ := cmdutil.CoverageOfControl(&config, v) // a node has accepted the target
		maps.Copy(covered, own.Servers)
	}

	if r.covered != nil {
		maps.Copy(covered, r.successors(&config))
	}

	changed = !maps.Equal(covered, r.covered)
	r.config, r.covered = config, covered
	return changed, nil
}

// successors returns the endpoints of a later configuration that stand for the covered ones, with their servers.
func (r *readiness) successors(config *policy.Config) map[string]string {
	all := func(*policy.Region, *policy.Pool, *policy.Endpoint) bool { return true }
	was, is := cmdutil.CoverageWhere(&r.config, "", all).Servers, cmdutil.CoverageWhere(config, "", all).Servers

	gone := map[string]bool{}
	for name, server := range r.covered {
		gone[server] = gone[server] || is[name] != server
	}

	maps.DeleteFunc(is, func(name, server string) bool {
		return r.covered[name] != server && (!gone[server] || was[name] == server)
	})
	return is
}

func (r *readiness) endpointsOf(target string) map[string]string {
	covered, _ := cmdutil.CoverageOf(&r.config, target) // a node has accepted the target
	return covered.Servers
}

func sortedDistinct(list []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(list)))
}

// overlaps reports whether another target has an endpoint in common with r's.
func (r *readiness) overlaps(target string) bool {
	if policy.IsEndpointID(target) {
		return r.covered[policy.EndpointPath(target)] != ""
	}

	for name := range r.endpointsOf(target) {
		if r.covered[name] != "" {
			return true
		}
	}
	return false
}

// remainingControl looks for the controls that the health of endpoints does not show: one that is being lifted
// gradually, and those on a service.
func (r *readiness) remainingControl(ctx context.Context) (string, error) {
	list, _, err := cmdutil.Decode[api.ControlList](cmdutil.ReadResponse(r.conn.ListControls(ctx)))
	r.controls = list.Items
	for _, c := range list.Items {
		removes := c.Action == string(policy.Drain) || c.Action == string(policy.ForceDown)
		text := fmt.Sprintf("the %s of %s (%s) still applies", c.Action, c.Target, c.Id)
		switch {
		case slices.ContainsFunc(r.lifted, func(l api.Control) bool { return l.Id == c.Id }):
			return text, nil
		case c.Target == r.target && isActive(c) && removes:
			return text + r.liftAdvice([]string{c.Id}), nil
		}
	}
	return "", err
}

// unfitEndpoint looks for endpoints that the responding node would not serve.
func (r *readiness) unfitEndpoint(ctx context.Context) (string, error) {
	list, resp, err := cmdutil.Decode[api.HealthList](cmdutil.ReadResponse(r.conn.ListHealth(ctx, &api.ListHealthParams{State: "degraded,down,drained,unknown"})))
	if err != nil {
		return "", err
	}

	switchedOff := map[string]api.SwitchedOff{}
	for _, c := range r.controls {
		for _, e := range c.SwitchedOff {
			switchedOff[e.Endpoint] = e
		}
	}

	var problems, holding, held []string
	r.skipped, r.unfit, r.unmonitored = nil, nil, nil
	for _, h := range list.Items {
		name := policy.EndpointPath(h.Endpoint)
		off, isOff := switchedOff[h.Endpoint]
		switch {
		case r.covered[name] == "":
		case isOff:
			r.skipped = append(r.skipped, off)
		case h.State == "unknown" && len(h.Checks) == 0:
			r.unmonitored = append(r.unmonitored, r.covered[name])
		case whyUnfit(h) != "":
			problems = append(problems, r.covered[name]+" "+whyUnfit(h))
			if ids := r.removing(h); len(ids) > 0 {
				holding = append(holding, ids...)
			} else if awaitsResume(h) {
				held = append(held, h.Endpoint)
			} else {
				r.unfit = append(r.unfit, name)
			}
		}
	}

	switch {
	case len(problems) > 0:
		return cmdutil.ShortList(sortedDistinct(problems)) + cmp.Or(r.liftAdvice(holding), resumeAdvice(held)), nil
	case len(r.skipped) > 0 && len(r.skipped) == len(r.covered):
		return "no server of " + r.target + " returns; " + needsAction + " somebody repairs one and undrains it", nil
	}

	index, err := strconv.ParseUint(resp.Header.Get("X-Index"), 10, 64)
	if err != nil {
		return "", errors.New("the response lacks the header X-Index; a proxy may have removed it")
	}

	r.readyAt = cmp.Or(r.readyAt, index)
	return "", nil
}

// removing returns the IDs of the remaining controls that keep an endpoint out.
func (r *readiness) removing(h api.EndpointHealth) (ids []string) {
	for _, c := range r.controls {
		if slices.Contains(h.Controls, c.Id) && (c.Action == string(policy.ForceDown) || (c.Kept != nil && *c.Kept == 0)) {
			ids = append(ids, c.Id)
		}
	}
	return ids
}

// liftAdvice returns the end of a line about servers that some controls keep out. It returns "" if there are none.
func (r *readiness) liftAdvice(ids []string) string {
	i := slices.IndexFunc(r.controls, func(c api.Control) bool { return slices.Contains(ids, c.Id) })
	if i < 0 {
		return ""
	}

	c := r.controls[i]
	verb := "lifts"
	if c.Action == "drain" {
		verb = "undrains"
	}

	text := fmt.Sprintf("; %s somebody %s %s, by %s, for %q", needsAction, verb, c.Id, cmp.Or(c.ActorName, c.Actor), c.Reason)
	if !c.ExpiresAt.IsZero() {
		text += ", or it expires at " + cmdutil.FormatTime(c.ExpiresAt)
	}
	return text
}

// awaitsResume reports whether an endpoint passes its probes, but is held by resume: manual.
func awaitsResume(h api.EndpointHealth) bool {
	return slices.ContainsFunc(h.Checks, func(c api.CheckHealth) bool { return c.Verdict.Waits == policy.WaitsForOperator && !c.Verdict.Resumed })
}

// resumeAdvice returns the end of a line about some endpoints that are held for an operator, or "" if there are none.
func resumeAdvice(endpoints []string) string {
	if len(endpoints) == 0 {
		return ""
	}
	return fmt.Sprintf("; %s somebody runs meridian resume %s --reason TEXT", needsAction, endpoints[0])
}

// whyUnfit says what keeps an endpoint that is not up from serving, or returns "" if it serves anyway.
func whyUnfit(h api.EndpointHealth) string {
	switch {
	case h.State == "drained":
		return "is still drained (" + strings.Join(h.Controls, ", ") + ")"
	case h.State != "degraded":
		return "is " + string(h.State)
	case h.Measured == "down":
		return "fails its probes"
	case h.Unreliable != "":
		return "is unreliable"
	}
	return ""
}

// laggingNode looks for a reachable node whose answers may differ from those of the responding one. An edge
// that is only behind is noted, but not waited for.
func (r *readiness) laggingNode(ctx context.Context) (string, error) {
	cluster, err := cmdutil.FetchCluster(ctx, r.conn)
	if err != nil {
		return "", err
	}
	if cluster.Leader == "" {
		return "node " + cluster.Node + " has no leader, so what it knows may be out of date", nil
	}

	r.unreachable, r.lateEdges = nil, nil
	for _, m := range cluster.Members {
		switch {
		case m.Agent, m.Witness, m.Stopped != "":
		case !m.Reachable:
			r.unreachable = append(r.unreachable, m.Node)
		case m.Edge && m.Published.Index < r.readyAt:
			r.lateEdges = append(r.lateEdges, m.Node)
		case m.Published.Index < r.readyAt:
			return "node " + m.Node + " does not serve the change yet", nil
		case slices.ContainsFunc(m.Withheld, r.overlaps):
			return "node " + m.Node + " leaves it out, by a break-glass drain or in island mode", nil
		}
	}
	return "", nil
}

// advice names the servers that have not come back, each on a new line with the command that goes on without it.
func (r *readiness) advice() string {
	const maxServers = 8
	var lines []string
	for _, pool := range r.config.Pools {
		for _, e := range pool.Endpoints {
			name := pool.Name + "/" + e.Name
			if !slices.Contains(r.unfit, name) {
				continue
			}

			line := "\n  " + removalAdvice(name, &e)
			if len(lines) < maxServers && !slices.Contains(lines, line) {
				lines = append(lines, line)
			}
		}
	}

	return strings.Join(lines, "")
}

// removalAdvice says how to go on without the endpoint e, whose name is POOL/ENDPOINT.
func removalAdvice(name string, e *policy.Endpoint) string {
	var host string
	switch {
	case len(e.Addrs()) > 0:
		host = e.Addrs()[0].String()
	case e.Hostname != "":
		host = e.Hostname.String()
	default:
		return fmt.Sprintf("%s is not back in service. To go on without it: meridian delete endpoint/%[1]s", name)
	}
	return fmt.Sprintf("Server %s is not back in service. To go on without it, in every service: meridian server remove %s", host, wording.ShellQuote(host))
}

// summary describes a target that is ready, and what is not known about it.
func (r *readiness) summary() string {
	text := r.target + " is up and eligible on every reachable node."
	switch {
	case len(r.covered) == 0:
		return r.target + " covers no server."
	case len(r.unmonitored) > 0:
		text = r.target + " is eligible on every reachable node. Not monitored: " + cmdutil.ShortList(sortedDistinct(r.unmonitored)) + "."
	}

	if len(r.skipped) > 0 {
		text += " That leaves out the servers that are switched off."
	}
	if len(r.lateEdges) > 0 {
		text += " Not yet confirmed by " + cmdutil.EdgeList(r.lateEdges) + "."
	}
	if len(r.unreachable) > 0 {
		text += " Not reached: " + cmdutil.ShortList(r.unreachable) + "."
	}
	return text
}
