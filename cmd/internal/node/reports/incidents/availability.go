package incidents

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/history"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

const day = 24 * time.Hour

// stateSpans holds the times that a service spent in each state.
type stateSpans map[assess.State]spans

// statesOf returns the states of a service within a span, from this node's log. current holds those that a node
// recorded while it was up to date, and behind holds the others.
func (r *Recorder) statesOf(service string, within span) (current, behind stateSpans, err error) {
	found := map[bool]stateSpans{false: {}, true: {}}
	err = r.states.All(service, func(state string, behind bool, p policy.Period) {
		s := span{max(within.From, units.Nanos(p.From)), min(within.To, units.Nanos(p.To))}
		list := found[behind][assess.State(state)]

		switch last := len(list) - 1; {
		case s.length() == 0:
		case last >= 0 && list[last].To == s.From:
			list[last].To = s.To
		default:
			found[behind][assess.State(state)] = append(list, s)
		}
	})
	return found[false], found[true], err
}

// A tally holds the times that make up one service's availability, merged from all nodes.
type tally struct {
	states      stateSpans // the states never overlap
	known       spans      // when the state is known: the union of states
	unconfirmed spans      // the part of known in which no node was up to date

	pools, servers spans // when clients were sent to a failed pool, or else to a failed server
	undated        spans // moments before or after which that went on for an unknown time
	unmeasured     spans // the part of known for which there are no periods to give that cost
}

// tallyStates merges the nodes' logs of a service's states by the rules of merge: nodes that were behind count only
// where none was up to date, and the worst state wins. It adds the times in which the story has the service down or
// with errors, so that availability agrees with the incidents.
func (st *story) tallyStates(service string, records []statesReply) *tally {
	all := stateSpans{}
	confirmed := slices.Clone(st.current)
	for _, one := range records {
		for state, list := range one.Current {
			all[state] = append(all[state], list...)
			confirmed = append(confirmed, list...)
		}
	}

	confirmed = unite(confirmed)
	for _, one := range records {
		for state, list := range one.Behind {
			for _, s := range unite(list) {
				all[state] = append(all[state], confirmed.gapsIn(s)...)
			}
		}
	}

	for _, p := range st.believed {
		switch {
		case p.Kind != kindEffect, !fails(p.State), !has(p.Services, service):
		case p.Incident == "":
			all[p.State] = append(all[p.State], p.span)
		case p.Lasted >= p.length()-skew: // release 0.5.0 recorded no states without a leader
			all[p.State] = append(all[p.State], confirmed.gapsIn(p.span)...)
		}
	}

	t := &tally{states: stateSpans{}}
	for _, state := range slices.Backward(severity) {
		t.states[state] = unite(all[state]).without(t.known)
		t.known = unite(append(t.known, t.states[state]...))
	}
	t.unconfirmed = t.known.without(confirmed)
	return t
}

// addCost adds the cost of failovers: the times in which some clients of a service were sent to failed servers, from
// the first failed probe until cached answers expired. Periods before forgotten may have been evicted, so the cost of
// that time counts as not measured.
func (t *tally) addCost(st *story, service string, forgotten int64) {
	var dated, cuts []span
	for _, p := range st.believed {
		if (p.Kind != kindServed && p.Kind != kindCached) || p.Late || !has(p.Services, service) {
			continue
		}

		s := span{p.From, earliest(p.To, p.Closes)}
		switch {
		case p.Onset && p.First != 0:
			s.From = min(s.From, p.First)
			dated = append(dated, s)
		case p.Onset:
			s.From = min(s.From, p.Since)
			t.undated = append(t.undated, span{s.From, s.From + 1})
		}

		if p.Cut && s.To == p.To && !st.current.contains(p.To) {
			cuts = append(cuts, span{s.To, s.To + 1})
		}
		if p.Whole {
			t.pools = append(t.pools, s)
		} else {
			t.servers = append(t.servers, s)
		}
	}

	t.pools = unite(t.pools)
	t.servers = unite(t.servers).without(t.pools)

	openStarts := unite(t.undated).without(unite(dated))
	openEnds := unite(cuts).without(t.pools).without(t.servers)
	t.undated = unite(slices.Concat(openStarts, openEnds))

	t.unmeasured = t.known.without(st.measured.within(span{forgotten, forever}))
}

// render returns the part of the tally that lies in a span, in its API form. Time without a known state counts as
// unknown.
func (t *tally) render(s span) api.AvailabilityPeriod {
	in := func(set spans) float64 { return time.Duration(set.within(s).length()).Seconds() }
	p := api.AvailabilityPeriod{
		From:        clockTime(s.From),
		To:          clockTime(s.To),
		Up:          in(t.states[assess.StateUp]),
		Fallback:    in(t.states[assess.StateFallback]),
		Degraded:    in(t.states[assess.StateDegraded]),
		Down:        in(t.states[assess.StateDown]),
		Unknown:     in(spans{s}.without(t.known)),
		Unconfirmed: in(t.unconfirmed),
	}

	if working := p.Up + p.Fallback; in(t.known) > 0 {
		p.Available = new(working / (working + p.Degraded + p.Down))
	}

	cost := api.FailoverCost{
		Pools:       in(t.pools),
		Servers:     in(t.servers),
		NotMeasured: in(t.unmeasured),
		AtLeast:     in(t.undated) > 0,
	}
	if cost.NotMeasured < in(t.known) || cost.Pools+cost.Servers > 0 {
		p.Failovers = &cost
	}
	return p
}

// Availability returns the availability of a service over a period that ends now.
func (r *Recorder) Availability(service string, period time.Duration) (api.Availability, error) {
	to := clockTime(r.now()).Truncate(time.Millisecond)
	return r.AvailabilityBetween(context.Background(), service, to.Add(-period), to)
}

// AvailabilityBetween returns the availability of a service between two times, in total and by day in UTC. It asks all
// nodes for their logs, and leaves out the time that is yet to come. The result has no days if the whole period is in
// the future, or older than history.Retention. The service may have been deleted since.
func (r *Recorder) AvailabilityBetween(
	ctx context.Context, service string, from, to time.Time,
) (api.Availability, error) {
	v := api.Availability{Service: service, Node: r.Node}
	now := clockTime(r.now())
	if !from.Before(now) || now.Sub(to) > history.Retention {
		return v, nil
	}

	var copying sync.WaitGroup
	copying.Go(func() { r.copySegments(ctx, rpc.ConfirmTimeout) })

	all := span{units.Nanos(from), min(units.Nanos(to), units.Nanos(now))}
	req := StatesRequest{Service: service, Spans: []span{all}}
	nodes := append(r.otherNodes(), policy.Member{ID: r.Peers.Self(), Node: r.Node})
	local := func(context.Context) (statesReply, error) { return r.States("", req), nil }
	replies := rpc.Broadcast(ctx, r.Peers, nodes, rpc.ConfirmTimeout, CallStates, req, local)
	copying.Wait()

	var records []statesReply
	for _, reply := range replies {
		if reply.Err != nil || reply.Value.Problem != "" {
			v.Missing = append(v.Missing, reply.Node)
		} else if len(reply.Value.Current)+len(reply.Value.Behind) > 0 {
			records = append(records, reply.Value)
		}
	}
	slices.Sort(v.Missing)

	if len(v.Missing) == len(nodes) {
		return v, apierr.Errorf(apierr.Unavailable, "%s cannot read its history: %s; ask another node",
			r.Node, replies[len(nodes)-1].Value.Problem)
	}
	if len(records) == 0 && !r.State().Services.Has(service) {
		return v, apierr.Errorf(apierr.NotFound, "there is no service %q, and %s has no record of one in this period",
			service, r.Node)
	}

	st := r.archive.story()
	t := st.tallyStates(service, records)
	t.addCost(st, service, max(r.archive.forgottenUpTo(), units.Nanos(now.Add(-history.Retention))-minute))

	v.Total = t.render(all)
	for at := units.Nanos(from.Truncate(day)); at < all.To; at += int64(day) {
		v.Days = append(v.Days, t.render(span{max(at, all.From), min(at+int64(day), all.To)}))
	}
	return v, nil
}
