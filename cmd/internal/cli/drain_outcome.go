package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/web/api"
)

// settleTime is how long an obstacle must last before it ends a wait, if it may only come from a node that lags.
const settleTime = 2 * time.Second

// A drainOutcome is what one look at a drain means for the wait.
type drainOutcome struct {
	text string // the line of progress
	left bool   // the clients have left, so the wait succeeds

	err      error         // why the wait fails
	patience time.Duration // how long err must have lasted for that
}

// outcome decides whether the wait for the drain with an ID succeeds, fails or goes on. v and err are the result of a poll.
func (wait *drainWait) outcome(id string, v api.Control, err error) drainOutcome {
	switch {
	case cmdutil.IsErrorKind(err, "not-found"):
		err = fmt.Errorf("do not power off: the drain %s ended before its clients had left. It has expired, or somebody has undrained it (meridian history)", id)
		return drainOutcome{text: "waiting: the node does not have the drain", err: err, patience: settleTime}
	case err != nil && cmdutil.IsTransient(err):
		return drainOutcome{text: "waiting: the cluster does not answer"}
	case err != nil:
		return drainOutcome{err: fmt.Errorf("stopped waiting, so clients may remain: %w. To go on, run %s", err, wait.resumeCommand(id))}
	}

	if err := checkStillDrains(v); err != nil {
		return drainOutcome{err: err}
	}
	if text := pendingText(v); text != "" {
		return drainOutcome{text: text}
	}

	var o drainOutcome
	switch err := wait.checkCanSucceed(v); {
	case err != nil && wait.asked && v.Window.State == api.WindowStateDraining && len(v.Window.StillServed) == 0:
		reason, _, _ := strings.Cut(err.Error(), ":\n")
		o.text = "waiting for the TTL window as asked, but " + reason
	case err != nil:
		o.err = err
	case len(v.Handovers) > 0:
		o = wait.handoverOutcome(v)
	case v.Window.State != api.WindowStateDrained:
		o = wait.windowOutcome(v)
	default:
		o = wait.trafficOutcome(v)
	}

	if o.err != nil {
		o.err = fmt.Errorf("%w. %s\nTo end it, run meridian undrain %s", o.err, wait.resumeAdvice(id), id)
	}
	return o
}

// pendingText says what a drain that has not taken full effect is waiting for. It returns "" for any other.
func pendingText(v api.Control) string {
	switch {
	case isScheduled(v):
		return "scheduled: it starts at " + cmdutil.FormatTime(v.StartsAt)
	case v.Phase == api.ControlPhaseRamping:
		return fmt.Sprintf("draining: at step %d of %d, which keeps %d %% of the clients", v.Ramp.Done, len(v.Ramp.Steps), *v.Kept)
	case v.Phase == api.ControlPhasePaused:
		return fmt.Sprintf("paused at %d %% of the clients: %s", *v.Kept, v.Problem)
	case v.Code == message.NoDestination:
		return "waiting: " + v.Problem
	case v.Action == "drain" && v.Kept != nil && *v.Kept > 0 && len(v.Window.StillServed) > 0: // as after a restore
		return fmt.Sprintf("stopped at %d %% of the clients, with no steps left; %s somebody drains %s fully", *v.Kept, needsAction, v.Target)
	}
	return ""
}

// checkStillDrains returns an error if a drain will not take out the servers that a wait is for.
func checkStillDrains(v api.Control) error {
	switch {
	case v.Phase == api.ControlPhaseRefused:
		return fmt.Errorf("do not power off %s: its drain %s was refused when it was due: %s", v.Target, v.Id, v.Problem)
	case v.Phase == api.ControlPhaseReturning:
		return fmt.Errorf("do not power off %s: its drain %s is ending, and the clients are returning", v.Target, v.Id)
	case len(v.Escaped) > 0:
		return fmt.Errorf("do not power off %s: a change has put %s in service outside the drain %s. Drain that too, or undo the change (meridian history). "+
			"To wait for only what is left in %[1]s, drain it with another --reason", v.Target, cmdutil.ShortList(v.Escaped), v.Id)
	}
	return nil
}

// checkCanSucceed returns an error if clients need a drain's servers or will return to them, which no waiting changes.
func (wait *drainWait) checkCanSucceed(v api.Control) error {
	advice := "to take a server out of every pool, drain its address, and any flattened hostname that has it"
	if policy.TargetKind(v.Target) == policy.TargetAddress {
		advice = "a drain covers only the pools that list its address, so drain the other address or the hostname too"
	}

	closed := v.Window.State == api.WindowStateDrained
	switch w := v.Window; {
	case len(v.Outages) > 0 && v.GaveWay:
		return fmt.Errorf("do not power off %s: some clients get no working server anywhere else:\n  %s\nIf you mean that, use --no-wait", v.Target, strings.Join(v.Outages, "\n  "))
	case v.Needed && !wait.acceptsOutage:
		return fmt.Errorf("do not power off %s: some clients get no working server anywhere else:\n  %s\nTo accept that, add --force", v.Target, strings.Join(v.Outages, "\n  "))
	case !closed && !v.ExpiresAt.IsZero() && v.ExpiresAt.Before(w.ClosesAt):
		return fmt.Errorf("do not power off %s: the drain ends at %s, but answers stay cached until %s; repeat it with a longer --for", v.Target, cmdutil.FormatTime(v.ExpiresAt), cmdutil.FormatTime(w.ClosesAt))
	case v.Verdict == nil && closed && (wait.measureAll || v.Tail != nil):
		return fmt.Errorf("cannot tell whether %s is safe to power off, because the node gives no verdict; upgrade it", v.Target)
	case v.Verdict == nil:
	case len(v.Verdict.StillAnswering) > 0:
		return fmt.Errorf("do not power off %s: the answers of %s still have its addresses, through pool %s; %s", v.Target, cmdutil.ShortList(v.Verdict.StillAnswering), servingPools(v), advice)
	case len(v.Verdict.ServedThrough) > 0:
		return fmt.Errorf("do not power off %s: its addresses are still served through pool %s; %s. If the servers stay on, use --no-wait", v.Target, servingPools(v), advice)
	case len(v.Verdict.Unsteered) > 0:
		return fmt.Errorf("do not power off %s: %s. Give the servers such addresses with meridian server add --replace-records, or delete the records", v.Target, strings.Join(v.Verdict.Unsteered, "; "))
	case wait.requireSafe && v.Verdict.Lasting:
		return fmt.Errorf("do not power off %s: its traffic has left but could return, and waiting will not make it safe: %s", v.Target, v.Verdict.Text)
	}

	return nil
}

// servingPools names the pools through which a drain's addresses are still served.
func servingPools(v api.Control) string {
	return cmdutil.ShortList(sortedDistinct(poolsOf(v.Verdict.ServedThrough)))
}

// poolsOf returns the pool of each of some endpoints.
func poolsOf(endpoints []string) (pools []string) {
	for _, id := range endpoints {
		pools = append(pools, policy.PoolOf(id))
	}
	return pools
}

// untilSomebodyActs returns the outcome of a drain that is stuck until somebody does something. It fails, unless the
// user has asked to wait.
func (wait *drainWait) untilSomebodyActs(text, action string, patience time.Duration) drainOutcome {
	text += "; " + needsAction + " " + action
	if wait.asked {
		return drainOutcome{text: text}
	}
	return drainOutcome{text: text, err: errors.New("clients may remain: " + strings.TrimPrefix(text, "waiting: ")), patience: patience}
}

// handoverOutcome is the outcome of a drain that covers a primary.
func (wait *drainWait) handoverOutcome(v api.Control) drainOutcome {
	if len(stayingPrimaries(v)) == 0 {
		return drainOutcome{text: handoversText(v)}
	}

	const maxTargets = 20
	action := "somebody promotes another server"
	if len(wait.alternatives) > 0 {
		action += ". To move only the other clients, drain these instead: " + message.List(wait.alternatives, maxTargets)
	}
	return wait.untilSomebodyActs(handoversText(v), action, settleTime)
}

// stayingPrimaries returns the IDs of the primaries under a drain that nothing is about to replace. A database replaces
// one that is down by itself.
func stayingPrimaries(v api.Control) (ids []string) {
	for _, h := range v.Handovers {
		if id := policy.EndpointID(h.Pool, h.From); h.Phase == policy.HandoverWaiting && !isDown(v, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// isDown reports whether a control lists an endpoint as down.
func isDown(v api.Control, endpoint string) bool {
	return v.Covers != nil && slices.ContainsFunc(v.Covers.Endpoints, func(e api.CoveredEndpoint) bool {
		return e.Endpoint == endpoint && e.Measured == api.StatusDown
	})
}

// targetsWithout returns targets that together cover what a drain does, except for some endpoints. It names a pool only
// if the pool has no servers elsewhere. The result is never nil.
func targetsWithout(cfg *policy.Config, v api.Control, except []string) []string {
	pools, endpoints := []string{}, []string{}
	covers, err := cmdutil.CoverageOfControl(cfg, v)
	if err != nil {
		return pools
	}

	for i := range cfg.Pools {
		p := &cfg.Pools[i]
		var covered []string
		for _, e := range p.Endpoints {
			if id := policy.EndpointID(p.Name, e.Name); covers.Servers[p.Name+"/"+e.Name] != "" && !slices.Contains(except, id) {
				covered = append(covered, id)
			}
		}

		if len(covered) > 0 && len(covered) == len(p.Endpoints) {
			pools = append(pools, "pool/"+p.Name)
		} else {
			endpoints = append(endpoints, covered...)
		}
	}
	return append(pools, endpoints...)
}

// windowOutcome is the outcome of a drain whose TTL window is open.
func (wait *drainWait) windowOutcome(v api.Control) drainOutcome {
	w := v.Window
	if w.ClosesAt.Sub(wait.shownClose).Abs() < time.Second { // the round trips between nodes move it a little
		w.ClosesAt = wait.shownClose
	}
	wait.shownClose = w.ClosesAt

	text := windowText(w, v.Covers, wait.live)
	serves := func(n api.NodeWindow) bool { return n.Reachable && len(n.StillServed) > 0 }

	switch {
	case w.State == api.WindowStateIncomplete:
		err := fmt.Errorf("cannot confirm the drain on unreachable nodes: %s. They may still answer with the drained addresses. See what they answer with meridian dig NAME. "+
			"On each that still runs, repeat the drain with --break-glass, or stop it so that resolvers ask the others%s", cmdutil.ShortList(unconfirmedNodes(w)), stopAdvice(w))
		return wait.unreachableOutcome(w, text+stopAdvice(w), err)
	case len(w.StillServed) > 0 && len(v.OverriddenBy) > 0:
		return wait.untilSomebodyActs(text, "somebody lifts "+cmdutil.ShortList(v.OverriddenBy), settleTime)
	case slices.ContainsFunc(w.Nodes, serves):
		return wait.untilSomebodyActs(text, "those clients have another server (meridian explain NAME)", settleTime)
	}
	return drainOutcome{text: text + stopAdvice(w)}
}

// unreachableOutcome returns the outcome of a wait that unreachable nodes hold up. It ends early with err, unless the user
// has set a time limit.
func (wait *drainWait) unreachableOutcome(w api.Window, text string, err error) drainOutcome {
	if wait.timeout > 0 {
		return drainOutcome{text: text}
	}
	return drainOutcome{text: text, err: err, patience: unreachableTimeout(w)}
}

// trafficOutcome is the outcome of a drain whose TTL window has closed.
func (wait *drainWait) trafficOutcome(v api.Control) drainOutcome {
	left := drainOutcome{text: windowText(v.Window, v.Covers, wait.live) + stopAdvice(v.Window), left: true}
	switch {
	case isNeeded(v) && wait.requireSafe:
		return drainOutcome{err: fmt.Errorf("do not power off %s: %s", v.Target, outageText(v))}
	case isNeeded(v) && !wait.acceptsOutage:
		return drainOutcome{err: fmt.Errorf("do not power off %s: %s. To accept that, add --force", v.Target, outageText(v))}
	case v.Verdict == nil:
		return left
	}

	holdsUp := func(r api.TrafficRow) bool {
		unmeasured := r.Kind == "" || (r.Silent && isDown(v, r.Endpoint))
		return r.State != tail.Gone && (wait.measureAll || !unmeasured)
	}
	if i := slices.IndexFunc(v.Verdict.Rows, holdsUp); i >= 0 {
		return wait.rowOutcome(v, v.Verdict.Rows[i])
	}

	switch text := v.Verdict.Text; {
	case hasResult(v, tail.Unsafe) && !isNeeded(v), hasResult(v, tail.Unknown) && wait.measureAll:
		return drainOutcome{text: "waiting: " + text}
	case hasResult(v, tail.Quiet) && wait.requireSafe:
		_, caveats, _ := strings.Cut(text, "; ") // the rates before them keep changing
		return drainOutcome{text: "waiting: the traffic has left, but " + caveats}
	}
	return left
}

// isNeeded reports whether a drain has an outage, and the node finds it unsafe although no traffic is seen to remain.
func isNeeded(v api.Control) bool {
	return len(v.Outages) > 0 && (v.Verdict == nil || (hasResult(v, tail.Unsafe) && !slices.ContainsFunc(v.Verdict.Rows, isFlowing)))
}

// outageText says why a drain's servers are needed. The verdict names the outages, and whatever else stands in the way.
func outageText(v api.Control) string {
	if v.Verdict == nil {
		return strings.Join(v.Outages, "; ")
	}
	return v.Verdict.Text
}

// rowOutcome is the outcome of a wait that a row of the verdict holds up.
func (wait *drainWait) rowOutcome(v api.Control, r api.TrafficRow) drainOutcome {
	row := rowOf(r)
	switch {
	case v.Tail == nil:
		return drainOutcome{text: "waiting: " + notMeasuredText + " (see meridian sidecar and meridian load pull); " + needsAction + " something reports it"}
	case r.Kind == "":
		return drainOutcome{text: "waiting: no fresh, complete data for " + r.Endpoint + "; " + needsAction + " something reports its traffic"}
	case r.Log == tail.Dropped:
		return drainOutcome{text: "waiting: " + r.Problem}
	case r.Silent:
		const action = "it reports again, somebody retires it, or its server is down and has a drain of its own"
		return wait.untilSomebodyActs(fmt.Sprintf("waiting: %s is silent", row.Source()), action, unreachableTimeout(v.Window))
	case !isFlowing(r) && strings.HasPrefix(r.Problem, "cannot reach "):
		return wait.unreachableOutcome(v.Window, "waiting: "+r.Problem, errors.New("cannot confirm that the traffic has left: "+r.Problem))
	case !isFlowing(r) && wait.live:
		return drainOutcome{text: "waiting: " + r.Problem}
	case !isFlowing(r):
		return drainOutcome{text: "waiting: the logs and loads do not show yet that the traffic has left"}
	case r.Before == nil || *r.Before == 0:
		return drainOutcome{text: "waiting: there has been traffic since the drain began, and none was measured before it"}
	}

	share := *r.Rate / *r.Before
	if wait.live {
		return drainOutcome{text: fmt.Sprintf("waiting: %.1f%% of the traffic remains at %s", 100*share, policy.EndpointPath(r.Endpoint))}
	}
	return drainOutcome{text: wait.remainderText(share)}
}

// remainderText says which share of the traffic remains. So that it does not flood a log, it changes only in steps of ten
// points, and ignores a rise by one step.
func (wait *drainWait) remainderText(share float64) string {
	percent := int(min(share, 0.9)*10)*10 + 10
	if wait.shownPercent == 0 || percent != wait.shownPercent+10 {
		wait.shownPercent = percent
	}

	if wait.shownPercent == 100 {
		return "waiting: at least 90% of the traffic remains"
	}
	return fmt.Sprintf("waiting: less than %d%% of the traffic remains", wait.shownPercent)
}

func isFlowing(r api.TrafficRow) bool { return r.State == tail.Flowing }

// resultLine says what shows that the clients of a drain have left.
func resultLine(v api.Control) string {
	if v.Tail == nil || v.Verdict == nil || hasResult(v, tail.Safe) || hasResult(v, tail.Quiet) {
		return verdictLine(v)
	}

	var unmeasured []string
	for _, r := range v.Verdict.Rows {
		if r.State != tail.Gone {
			unmeasured = append(unmeasured, policy.EndpointPath(r.Endpoint))
		}
	}

	parts := []string{"DNS caches have expired, and any measured traffic has left"}
	if len(unmeasured) > 0 {
		parts = append(parts, "traffic not measured at "+cmdutil.ShortList(sortedDistinct(unmeasured)))
	}
	return strings.Join(append(parts, v.Verdict.Bypasses...), "; ")
}
