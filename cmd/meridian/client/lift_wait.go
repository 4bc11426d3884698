package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/units"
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
func (w *liftWait) await(cmd *cobra.Command, g *cli.GlobalFlags, conn *cli.Connection, lifted []api.Control) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	if w.limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Duration(w.limit))
		defer cancel()
	}

	r := &readiness{conn: conn, target: lifted[0].Target, lifted: lifted}
	cli.AnnounceWait(cmd, r.target+" to be up and eligible on every reachable node", time.Duration(w.limit))

	out := g.ProgressOutput(cmd)
	last := "no node has answered"
	for ctx.Err() == nil {
		obstacle, err := r.obstacle(ctx)
		switch {
		case err == nil && obstacle == "":
			fmt.Fprintln(out, r.summary())
			return nil
		case ctx.Err() != nil:
		case err != nil && !cli.IsTransient(err):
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
		return fmt.Errorf("stopped waiting after %v: %s. The %s stays lifted%s", w.limit, last, lifted[0].Action, r.advice())
	}
	return fmt.Errorf("stopped waiting because the command was interrupted: %s. The %s stays lifted", last, lifted[0].Action)
}

// readiness finds out whether a target can serve.
type readiness struct {
	conn   *cli.Connection
	target string
	lifted []api.Control

	config      policy.Config
	covered     map[string]string // the servers, by POOL/ENDPOINT; nil until config has been read
	readyAt     uint64            // the log index since which the responding node has found no obstacle, or 0
	unfit       []string          // POOL/ENDPOINT
	unmonitored []string
	unreachable []string
}

// obstacle returns why the target is not ready, or "".
func (r *readiness) obstacle(ctx context.Context) (string, error) {
	if r.covered == nil {
		var err error
		if r.config, err = r.conn.Config(ctx); err != nil {
			return "", err
		}
		r.covered = r.endpointsOf(r.target)
	}

	for _, find := range []func(context.Context) (string, error){r.remainingControl, r.unfitEndpoint} {
		if text, err := find(ctx); text != "" || err != nil {
			r.readyAt = 0
			return text, err
		}
	}
	return r.laggingNode(ctx)
}

func (r *readiness) endpointsOf(target string) map[string]string {
	covered, _ := cli.CoverageOf(&r.config, target) // a node has accepted the target
	return covered.Servers
}

func sortedDistinct(list []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(list)))
}

// overlaps reports whether another target has an endpoint in common with r's.
func (r *readiness) overlaps(target string) bool {
	if name, ok := strings.CutPrefix(target, "endpoint/"); ok {
		return r.covered[name] != ""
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
	list, _, err := cli.Decode[api.ControlList](cli.ReadResponse(r.conn.ListControls(ctx)))
	for _, c := range list.Items {
		active := c.Phase != api.ControlPhasePlanned && c.Phase != api.ControlPhaseNear && c.Phase != api.ControlPhaseRefused
		removes := c.Action == string(policy.Drain) || c.Action == string(policy.ForceDown)
		lifting := slices.ContainsFunc(r.lifted, func(l api.Control) bool { return l.Id == c.Id })
		if lifting || (c.Target == r.target && active && removes) {
			return fmt.Sprintf("the %s of %s (%s) still applies", c.Action, c.Target, c.Id), nil
		}
	}
	return "", err
}

// unfitEndpoint looks for endpoints that the responding node would not serve.
func (r *readiness) unfitEndpoint(ctx context.Context) (string, error) {
	list, resp, err := cli.Decode[api.HealthList](cli.ReadResponse(r.conn.ListHealth(ctx, &api.ListHealthParams{State: "degraded,down,drained,unknown"})))
	if err != nil {
		return "", err
	}

	var problems []string
	r.unfit, r.unmonitored = nil, nil
	for _, h := range list.Items {
		switch name := strings.TrimPrefix(h.Endpoint, "endpoint/"); {
		case r.covered[name] == "":
		case h.State == "unknown" && len(h.Checks) == 0:
			r.unmonitored = append(r.unmonitored, r.covered[name])
		case whyUnfit(h) != "":
			r.unfit = append(r.unfit, name)
			problems = append(problems, r.covered[name]+" "+whyUnfit(h))
		}
	}
	if len(problems) > 0 {
		return cli.ShortList(sortedDistinct(problems)), nil
	}

	index, err := strconv.ParseUint(resp.Header.Get("X-Index"), 10, 64)
	if err != nil {
		return "", errors.New("the response lacks the header X-Index; a proxy may have removed it")
	}

	r.readyAt = cmp.Or(r.readyAt, index)
	return "", nil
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

// laggingNode looks for a reachable node whose answers may differ from those of the responding one.
func (r *readiness) laggingNode(ctx context.Context) (string, error) {
	cluster, err := cli.FetchCluster(ctx, r.conn)
	if err != nil {
		return "", err
	}
	if cluster.Leader == "" {
		return "node " + cluster.Node + " has no leader, so what it knows may be out of date", nil
	}

	r.unreachable = nil
	for _, m := range cluster.Members {
		switch {
		case m.Agent:
		case !m.Reachable:
			r.unreachable = append(r.unreachable, m.Node)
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
	return fmt.Sprintf("Server %s is not back in service. To go on without it, in every service: meridian server remove %s", host, cli.ShellQuote(host))
}

// summary describes a target that is ready, and what is not known about it.
func (r *readiness) summary() string {
	text := r.target + " is up and eligible on every reachable node."
	switch {
	case len(r.covered) == 0:
		return r.target + " covers no server."
	case len(r.unmonitored) > 0:
		text = r.target + " is eligible on every reachable node. Not monitored: " + cli.ShortList(sortedDistinct(r.unmonitored)) + "."
	}

	if len(r.unreachable) > 0 {
		text += " Not reached: " + cli.ShortList(r.unreachable) + "."
	}
	return text
}
