package vantage

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// callTrial asks a node to probe checks that are not stored. The caller chooses the targets, so agents may not call it.
var callTrial = peer.Call[trialRequest, trialReply]{Name: "trial"}

const (
	trialWait  = 5 * time.Second // for the limits on on-demand probes, beyond the time that the probes take
	trialRetry = 200 * time.Millisecond
	trialGap   = 2 * time.Second / policy.MaxTargetRate // between the probes of all trials on a node
)

// trialRequest holds the checks that each node is to try, by member ID.
type trialRequest map[string][]policy.Check

// trialReply holds a node's samples by check ID.
type trialReply map[string]policy.SampleView

// trialPacer spaces out the probes of all trials on a node. The zero value is ready to use.
type trialPacer struct {
	mu       sync.Mutex
	nextTurn time.Time
}

// Try has some checks of next probed once by the nodes that would be their vantages, and returns a result for each.
func (svc *Inspector) Try(ctx context.Context, next *policy.State, checks []policy.Check) []policy.TrialResult {
	list := &CheckList{Checks: checks, Vantages: health.Vantages(next)}
	list.Assigned = health.Assign(next, checks, list.Vantages)

	req := trialRequest{}
	var nodes []policy.Member
	for id, m := range next.Members.All {
		for i := range checks {
			if !m.Agent && list.AssignedTo(i, id) {
				req[id] = append(req[id], checks[i])
			}
		}
		if len(req[id]) > 0 {
			nodes = append(nodes, m)
		}
	}

	local := func(ctx context.Context) (trialReply, error) { return svc.tryAll(ctx, req[svc.ID()]), nil }
	replies := rpc.Broadcast(ctx, svc.Peers, nodes, trialTimeout(checks)+evidenceTimeout, callTrial, req, local)

	results := make([]policy.TrialResult, len(checks))
	for i := range checks {
		assigned := slices.DeleteFunc(slices.Clone(replies), func(r rpc.Reply[trialReply]) bool { return !list.AssignedTo(i, r.Member.ID) })
		agents := 0
		for id, m := range next.Members.All {
			if m.Agent && list.AssignedTo(i, id) {
				agents++
			}
		}
		results[i] = judgeTrial(&checks[i], assigned, agents)
	}
	return results
}

// trialTimeout returns how long a node may take for some checks. A full trial needs two rounds of on-demand probes.
func trialTimeout(checks []policy.Check) time.Duration {
	var longest time.Duration
	for i := range checks {
		longest = max(longest, time.Duration(checks[i].Monitor.Timeout+checks[i].Monitor.MaxRoundTripCredit()))
	}
	return 2*longest + trialWait
}

// judgeTrial combines the samples of a check's nodes by the number that its monitor's quorum needs. The check's agents
// take no part in a trial.
func judgeTrial(c *policy.Check, replies []rpc.Reply[trialReply], agents int) policy.TrialResult {
	if len(replies) == 0 {
		return policy.TrialResult{Result: policy.TrialSkipped, Detail: "only agents probe it, and trials run on nodes"}
	}

	sent, failed, forbidden := 0, 0, 0
	wrongRole, timedOut := false, false
	nodesByError := map[string][]string{}
	ballots := make([]policy.Ballot, len(replies))
	for i, r := range replies {
		sample, ok := r.Value[c.ID]
		switch {
		case !ok:
			sample.Error = "not probed: the node did not answer"
		case sample.OK:
			sent++
			ballots[i].Status = policy.Up
			continue
		case !sample.Refused:
			sent++
			failed++
			ballots[i].Status = policy.Down
			wrongRole = wrongRole || sample.Cause == monitor.CauseRole
			timedOut = timedOut || sample.Cause == monitor.CauseTimeout
		case strings.Contains(sample.Error, "probing.allow"):
			forbidden++
		}
		nodesByError[sample.Error] = append(nodesByError[sample.Error], r.Member.Node)
	}

	var details []string
	for text, nodes := range nodesByError {
		slices.Sort(nodes)
		details = append(details, strings.Join(nodes, ", ")+": "+text)
	}
	slices.Sort(details)

	result := policy.TrialResult{Result: policy.TrialPassed, Detail: strings.Join(details, "; "), WrongRole: wrongRole, TimedOut: timedOut}
	voters := len(replies) + agents - forbidden
	if sent == 0 {
		result.Result, result.Forbidden = policy.TrialUnknown, voters == 0
	} else if failed >= min(sent, c.Monitor.Quorum.Need(sent)) {
		result.Result, result.Partial = policy.TrialFailed, failed < min(voters, c.Monitor.Quorum.Need(voters))
	} else if len(details) > 0 {
		result.NoSpareVote = !health.HasSpareVote(ballots, c.Monitor.Quorum)
	}
	return result
}

// handleTrial serves callTrial.
func (svc *Inspector) handleTrial(ctx context.Context, _ string, req trialRequest) (trialReply, error) {
	return svc.tryAll(ctx, req[svc.ID()]), nil
}

// tryAll probes the checks concurrently.
func (svc *Inspector) tryAll(ctx context.Context, checks []policy.Check) trialReply {
	ctx, cancel := context.WithTimeout(ctx, trialTimeout(checks))
	defer cancel()

	samples := make([]policy.SampleView, len(checks))
	var running sync.WaitGroup
	for i := range checks {
		running.Go(func() { samples[i] = svc.tryOnce(ctx, checks[i]) })
	}
	running.Wait()

	reply := trialReply{}
	for i := range checks {
		reply[checks[i].ID] = samples[i]
	}
	return reply
}

// tryOnce probes a check once, as soon as the limits allow.
func (svc *Inspector) tryOnce(ctx context.Context, c policy.Check) policy.SampleView {
	notSent := func(why string) policy.SampleView {
		return policy.SampleView{Refused: true, Error: "not probed: " + why}
	}
	if c.Monitor.Exec != nil {
		return notSent("a trial does not run exec monitors")
	}

	c.ID += " (trial)" // or the prober would keep its findings as those of the stored check
	for {
		wait := trialGap
		if svc.trials.takeTurn() {
			r, err := svc.Vantage.Prober.ProbeNow(ctx, c)
			if err == nil {
				return r.Evidence
			}
			if apierr.KindOf(err) != apierr.TooMany {
				return notSent(err.Error())
			}
			wait = trialRetry
		}

		select {
		case <-ctx.Done():
			return notSent("too many on-demand probes are running; try again")
		case <-time.After(wait):
		}
	}
}

// takeTurn reports whether a probe may start now. The prober's limit for each endpoint is not enough, because a trial
// can give one host any number of names.
func (t *trialPacer) takeTurn() bool {
	t.mu.Lock()
	defer t.mu.Unlock()

	now := time.Now()
	if now.Before(t.nextTurn) {
		return false
	}
	t.nextTurn = now.Add(trialGap)
	return true
}
