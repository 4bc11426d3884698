package node

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// checkClaims checks what a random node would tell an operator about windows and outages.
func (j *simJudge) checkClaims() {
	v := simPick(j.rand, j.servers...)
	if j.truth.Load().vanished[v.region] || v.stopped || len(j.history)%2 == 0 {
		return
	}
	j.checkWindows(v)
	if j.followsLeader(v) && j.stableFor(0) {
		j.checkOutages(v)
	}
}

// checkWindows checks that no answer with a drained endpoint outlives the drain's window, and that the window closes.
func (j *simJudge) checkWindows(v *simVantage) {
	s := v.State()
	for _, id := range slices.Sorted(maps.Keys(j.drains)) {
		c, ok := s.Controls.Get(id)
		if !ok || !j.state().Controls.Has(id) {
			continue
		}

		q := s.WindowOf(c, j.drains[id])
		w := v.windows.Windows(j.ctx, []policy.WindowQuery{q}, false)[0]
		for _, name := range q.Endpoints {
			// A closed window no longer counts the answers that earlier changes ended, so only the future matters.
			if until := j.held[j.byID[name].index]; !w.ClosesAt.IsZero() && until.After(timing.Later(w.ClosesAt, time.Now())) {
				j.fault("window", "%s says that the window of %s is %s and closes in %v, but resolvers may hold %s for %v",
					v.name, c.Target, w.State, time.Until(w.ClosesAt), name, time.Until(until))
			}
		}

		if w.State != policy.WindowDrained && j.expiredEverywhere(v, q.Endpoints) {
			j.fault("open window", "%s says that the window of %s is %s, but no node has served it for over a TTL", v.name, c.Target, w.State)
		}
	}
}

// expiredEverywhere reports whether v can know that no resolver holds any of the endpoints.
func (j *simJudge) expiredEverywhere(v *simVantage, endpoints []string) bool {
	apart := func(other *simVantage) bool { return !other.led || !j.connected(v, other) || !j.connected(other, v) }
	if !j.stableFor(j.ttl) || slices.ContainsFunc(j.servers, apart) {
		return false
	}

	lifetime := j.ttl + time.Duration(policy.WindowSlack) + simTick
	return !slices.ContainsFunc(endpoints, func(id string) bool { return time.Since(j.offered[j.byID[id].index]) <= lifetime })
}

// checkOutages checks the list of outages that cluster check, drains and "safe to power off" go by.
func (j *simJudge) checkOutages(v *simVantage) {
	s, d := v.State(), j.expectation()
	outages := assess.Of(v.publisher.Snapshot(), time.Now().UnixNano()).Outages()
	for _, svc := range j.services {
		at := slices.IndexFunc(outages, func(o *assess.Outage) bool { return o.Detail.Service == svc.name })
		if svc.writers || svc.fenced != nil {
			continue
		}

		var working *simEndpoint
		hopeless := true
		for _, p := range svc.all {
			for _, e := range p.endpoints {
				pool, spec, err := find.Endpoint(s, e.String())
				simCheck(err)
				hopeless = hopeless && (d.bad[e.index] || s.ActiveControls("").EffectOn(pool, spec).Drained != "")
				if d.good[e.index] && slices.Contains(svc.tree, p) {
					working = e
				}
			}
		}

		switch {
		case hopeless && at < 0:
			j.fault("outage unreported", "%s does not say that %s has no working server", v.name, svc.name)
		case working != nil && at >= 0 && outages[at].Detail.Kind == "":
			j.fault("outage invented", "%s says %q, but %s works", v.name, outages[at].Detail.Summary(), working)
		}
	}
}

// checkReports checks the reports of all failovers and drills.
func (j *simJudge) checkReports() {
	for _, r := range j.state().Reports.All {
		if drill.ResidualOf(&r) != nil {
			j.fault("report of traffic", "%s counts the clients after the window, but nobody sent logs", r.ID)
		}

		var targets []*simEndpoint
		for _, e := range j.endpoints {
			names := []string{e.String(), "pool/" + e.pool.name, "region/r" + string(rune('0'+e.region))}
			if slices.ContainsFunc(names, func(name string) bool { return slices.Contains(r.Targets, name) }) {
				targets = append(targets, e)
			}
		}

		for i, v := range j.servers {
			since := j.history[j.moment(cmp.Or(r.At.First, r.At.Decided)):]
			if strings.HasPrefix(r.ID, "f") && slices.Contains(r.Missing, v.name) && !slices.ContainsFunc(since, func(m simMoment) bool { return !m.led[i] }) {
				j.fault("report of nodes", "%s says that %s missed the decision, but it followed the leader throughout", r.ID, v.name)
			}
		}

		if r.At.Published != 0 {
			j.checkPublication(&r, targets)
		}
		if r.Kind == "failover" && r.At.First != 0 && len(targets) > 0 {
			j.checkOnset(&r, targets)
		}
	}
}

// moment returns the index of the last tick before a time of the state's clock.
func (j *simJudge) moment(clock int64) int {
	i, _ := slices.BinarySearchFunc(j.history, time.Unix(0, clock), func(m simMoment, at time.Time) int { return m.at.Compare(at) })
	return max(0, i-1)
}

// checkPublication checks that no node went on serving a target that the leader had withdrawn.
func (j *simJudge) checkPublication(r *policy.EvacuationReport, targets []*simEndpoint) {
	from, to := j.moment(r.At.Decided), j.moment(r.At.Published)+2
	if to >= len(j.history) || j.history[to].withheld == nil {
		return
	}

	for service, svc := range j.services {
		if svc.writers && !strings.HasPrefix(r.ID, "p") {
			continue // writers leave by a promotion, which has its own report
		}

		for _, e := range targets {
			if j.history[to].withheld[service]&(1<<e.index) == 0 {
				continue
			}
			if before := j.history[from].withheld; before != nil && before[service]&(1<<e.index) != 0 {
				continue // the failure did not take it from this service
			}
			if svc.fenced != nil && j.history[to].truth.isolated(e.region, j.regions) {
				continue // all of the fenced pool seems to fail, and a node that learns this at once keeps serving all of it
			}

			for i, v := range j.servers {
				var until time.Time
				last := from
				for ; last < len(j.history); last++ {
					ttl, ok := j.history[last].answers[i].serves(service, e)
					if !ok {
						break
					}
					until = timing.Later(until, j.history[last].at.Add(ttl))
				}

				switch {
				case j.history[to-1].led[i] && j.history[to-1].truth.works(e): // it may have published, and then seen the recovery
				case last > to:
					j.fault("report of publication", "%s says that all nodes had published at %v, but %s served %s for %s until %v",
						r.ID, simSince(r.At.Published), v.name, e, svc.name, simSince(j.history[last-1].at.UnixNano()))
				case r.At.Closed != 0 && until.UnixNano() > r.At.Closed:
					j.fault("report of the window", "%s says that the window closed at %v, but %s gave %s for %s until %v",
						r.ID, simSince(r.At.Closed), v.name, e, svc.name, simSince(until.UnixNano()))
				}
			}
		}
	}
}

// checkOnset checks that the outage in a report starts when the targets failed, and no later.
func (j *simJudge) checkOnset(r *policy.EvacuationReport, targets []*simEndpoint) {
	failed := func(m simMoment) bool {
		return !slices.ContainsFunc(targets, func(e *simEndpoint) bool {
			return m.truth.works(e) || slices.ContainsFunc(j.vantages, func(v *simVantage) bool { return m.truth.vanished[v.region] && v.region != e.region })
		})
	}

	onset := j.moment(r.At.Decided) + 1
	for onset > 0 && onset <= len(j.history) && failed(j.history[onset-1]) {
		onset--
	}

	if onset >= len(j.history) {
		return
	}
	if began := j.history[onset].at; failed(j.history[onset]) && time.Unix(0, r.At.First).Sub(began) > j.probing+3*simTick {
		j.fault("report of the outage", "%s dates the failure of %v at %v, but it began at %v", r.ID, r.Targets, simSince(r.At.First), simSince(began.UnixNano()))
	}

	first := j.moment(r.At.First)
	if !slices.ContainsFunc(j.history[first:min(first+3, len(j.history))], func(m simMoment) bool {
		return slices.ContainsFunc(targets, func(e *simEndpoint) bool {
			return slices.ContainsFunc(j.vantages, func(v *simVantage) bool { return !m.truth.passes(v.region, e) })
		})
	}) {
		j.fault("report of the outage", "%s dates the failure of %v at %v, when they worked", r.ID, r.Targets, simSince(r.At.First))
	}
}

// simSince returns the time from the start of the simulation to a time of the state's clock.
func simSince(clock int64) time.Duration { return simNow() - time.Since(time.Unix(0, clock)) }
