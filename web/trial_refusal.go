package web

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// This file decides whether a trial refuses a change. The CLI, the Terraform provider and the UI present its decision.

// A stake is the outside or the inside of a service to which a change gives new checks, or other pools.
type stake struct {
	name string
	side *policy.Service // after the change
	was  policy.Status   // up if it had a working server, down if all had failed, and unknown if it is new or unproven
	had  []string        // its pools before the change
}

// findStakes returns the stakes of a change. changed holds the pools with new or changed checks, and findStakes adds those
// that combine their checks in another way. In a replacement, the loss of a server or a pool counts too.
func findStakes(state, next *policy.State, changed map[string]bool, replacement bool) (list []stake) {
	for name, o := range state.Pools.Refs {
		if is := next.Pools.Ref(name); is != nil && !changed[name] {
			recombined, shrunk := comparePools(&o.Spec, &is.Spec)
			changed[name] = recombined || (replacement && shrunk)
		}
	}

	former := map[dnszone.Name]*policy.Service{}
	for _, o := range state.Services.Refs {
		for _, name := range o.Spec.Owners() {
			former[name] = &o.Spec
		}
	}

	for id, o := range next.Services.Refs {
		var old *policy.Service
		for _, name := range o.Spec.Owners() {
			old = cmp.Or(old, former[name])
		}

		for side, inside := range o.Spec.Sides {
			s := stake{name: id, side: withoutLastResort(side)}
			var before *policy.Service
			if old != nil {
				before = withoutLastResort(old.OutsideService())
				if inside && old.Inside != nil {
					before = withoutLastResort(old.InsideService())
				}
				s.had = slices.Collect(state.PoolsOf(before))
			}

			has := slices.Collect(next.PoolsOf(s.side))
			isNew := func(pool string) bool { return changed[pool] || !slices.Contains(s.had, pool) }
			isDropped := func(pool string) bool { return replacement && !slices.Contains(has, pool) }
			if !slices.ContainsFunc(has, isNew) && !slices.ContainsFunc(s.had, isDropped) {
				continue
			}

			if before != nil {
				s.was = standingOf(state, before)
			}
			if inside {
				s.name += " (inside)"
			}
			list = append(list, s)
		}
	}
	return list
}

// comparePools reports whether an endpoint of a pool comes to need other monitors or another number of them, and whether
// one is removed.
func comparePools(was, is *policy.Pool) (recombined, shrunk bool) {
	staying := make(map[string]*policy.Endpoint, len(is.Endpoints))
	for i := range is.Endpoints {
		staying[is.Endpoints[i].Name] = &is.Endpoints[i]
	}

	for i := range was.Endpoints {
		e := staying[was.Endpoints[i].Name]
		if e == nil {
			shrunk = true
			continue
		}

		oldNames, oldNeed := was.MonitorsOf(&was.Endpoints[i]).Names()
		names, need := is.MonitorsOf(e).Names()
		recombined = recombined || need != oldNeed || !slices.Equal(names, oldNames)
	}
	return recombined, shrunk
}

// withoutLastResort returns a side of a service without its last resort, which clients get only in an outage.
func withoutLastResort(side *policy.Service) *policy.Service {
	plain := *side
	plain.LastResort, plain.Steer.LastResort = nil, nil
	return &plain
}

// A usedServer is an endpoint that a service uses, and that no control takes out.
type usedServer struct {
	pool     *policy.Pool
	endpoint *policy.Endpoint
	forcedUp bool
}

// usedServers iterates over the servers of one side of a service.
func usedServers(s *policy.State, side *policy.Service) iter.Seq[usedServer] {
	return func(yield func(usedServer) bool) {
		controls := s.ActiveControls(side.ID()).WithoutServiceForceDowns()
		for name := range s.PoolsOf(side) {
			pool := &s.Pools.Ref(name).Spec
			for i := range pool.Endpoints {
				e := &pool.Endpoints[i]
				effect := controls.EffectOn(pool, e)
				if effect.Drained == "" && effect.Down == "" && !yield(usedServer{pool, e, effect.Up != ""}) {
					return
				}
			}
		}
	}
}

// standingOf returns up if one side of a service has a working server, and down if it has only failing ones.
func standingOf(s *policy.State, side *policy.Service) policy.Status {
	down, unknown := false, false
	for server := range usedServers(s, side) {
		switch h := s.Health(server.pool, server.endpoint, nil); {
		case server.forcedUp, h.Status == policy.Up, h.Provisional, len(h.Checks) == 0:
			return policy.Up
		case h.Status == policy.Down:
			down = true
		default:
			unknown = true
		}
	}

	if down && !unknown {
		return policy.Down
	}
	return policy.Unknown
}

// onlyFailing reports whether a stake would have servers, and all of them would fail. It also returns the checks to try
// that this rests on. It gives up if those are more than one trial covers.
func (t *trial) onlyFailing(s stake, fails func(*trialCheck) bool) (evidence []*trialCheck, ok bool) {
	checkFails := func(id string) bool {
		if c := t.triable[id]; c != nil {
			if !fails(c) {
				return false
			}
			if !slices.Contains(evidence, c) {
				evidence = append(evidence, c)
			}
			return true
		}

		v, _ := t.next.Verdicts.Get(id)
		return v.Status == policy.Down && v.Waits == ""
	}

	for server := range usedServers(t.next, s.side) {
		names, need := server.pool.MonitorsOf(server.endpoint).Names()
		mayPass := 0
		for _, name := range names {
			id := policy.CheckID(server.pool, server.endpoint, name)
			if !checkFails(id) || slices.ContainsFunc(t.further[id], func(address string) bool { return !checkFails(address) }) {
				mayPass++
			}
		}

		if server.forcedUp || mayPass >= need || len(evidence) > maxTrialChecks {
			return nil, false
		}
		ok = true
	}
	return evidence, ok
}

// decisiveChecks returns the checks whose failure would leave working services with only failing servers. A service is
// covered wholly or not at all, because a part proves nothing. The services of different monitors take turns.
func (t *trial) decisiveChecks() (list []*trialCheck) {
	type proof struct {
		checks []*trialCheck
		turn   int
	}

	var proofs []proof
	for _, s := range t.stakes {
		if s.was != policy.Up {
			continue
		}
		if checks, _ := t.onlyFailing(s, func(c *trialCheck) bool { return c.Result != policy.TrialSkipped }); len(checks) > 0 {
			proofs = append(proofs, proof{checks: checks})
		}
	}

	slices.SortStableFunc(proofs, func(a, b proof) int { return len(a.checks) - len(b.checks) })
	turns := map[string]int{}
	for i := range proofs {
		name := proofs[i].checks[0].Monitor.Name
		proofs[i].turn = turns[name]
		turns[name]++
	}
	slices.SortStableFunc(proofs, func(a, b proof) int { return a.turn - b.turn })

	for _, p := range proofs {
		more := slices.DeleteFunc(p.checks, func(c *trialCheck) bool { return slices.Contains(list, c) })
		if len(list)+len(more) <= maxTrialChecks {
			list = append(list, more...)
		}
	}
	return list
}

// inheritedChecks returns the stored checks without a verdict in the pools that services gain. It may be that nobody may
// probe those.
func (t *trial) inheritedChecks() (list []*trialCheck) {
	gained := map[string]bool{}
	for _, s := range t.stakes {
		for pool := range t.next.PoolsOf(s.side) {
			gained[pool] = gained[pool] || !slices.Contains(s.had, pool)
		}
	}

	for _, c := range t.triable {
		if c.stored && gained[c.Pool()] {
			list = append(list, c)
		}
	}
	slices.SortFunc(list, func(a, b *trialCheck) int { return cmp.Compare(a.Key, b.Key) })
	return list
}

// refusal returns why the results refuse the change, and the checks that prove it. It returns "" unless a working service
// would have only failing servers, or a service would get a server that nobody may probe. A service that is down already
// has nothing to lose, so its repair is never refused.
func (t *trial) refusal() (reason string, evidence []*trialCheck) {
	const most = 5 // names in the reason

	var failing, hosts []string
	for _, s := range t.stakes {
		if s.was == policy.Down {
			continue
		}

		forbidden := t.forbiddenChecks(s)
		for _, c := range forbidden {
			hosts = append(hosts, c.Host)
		}
		evidence = append(evidence, forbidden...)

		if s.was != policy.Up || len(forbidden) > 0 {
			continue
		}
		if checks, ok := t.onlyFailing(s, (*trialCheck).provenFailing); ok {
			failing = append(failing, s.name)
			evidence = append(evidence, checks...)
		}
	}

	var reasons []string
	if len(failing) == 1 {
		reasons = append(reasons, fmt.Sprintf("service %s works now, but would have only servers that fail their health checks", failing[0]))
	} else if len(failing) > 1 {
		reasons = append(reasons, fmt.Sprintf("services %s work now, but would have only servers that fail their health checks",
			strings.Join(message.Shorten(failing, most), ", ")))
	}

	if len(hosts) > 0 {
		slices.Sort(hosts)
		reasons = append(reasons, fmt.Sprintf("no node may probe %s, so a failure there would go unnoticed; add the network to probing.allow on each node",
			strings.Join(message.Shorten(slices.Compact(hosts), most), ", ")))
	}
	return strings.Join(reasons, "; and "), evidence
}

// provenFailing reports whether the check would be down.
func (c *trialCheck) provenFailing() bool {
	return c.Result == policy.TrialFailed && !c.Partial
}

// forbiddenChecks returns the checks that nobody may probe, of those that are changed or new to a stake.
func (t *trial) forbiddenChecks(s stake) (list []*trialCheck) {
	if !slices.ContainsFunc(t.checks, func(c *trialCheck) bool { return c.Forbidden }) {
		return nil
	}

	for server := range usedServers(t.next, s.side) {
		names, _ := server.pool.MonitorsOf(server.endpoint).Names()
		for _, name := range names {
			c := t.triable[policy.CheckID(server.pool, server.endpoint, name)]
			if c != nil && c.Forbidden && (!c.stored || !slices.Contains(s.had, server.pool.Name)) {
				list = append(list, c)
			}
		}
	}
	return list
}

// warnings returns what a caller should know of a trial that does not refuse the change.
func (t *trial) warnings() (list []string) {
	const most = 5 // servers in a warning

	var failed []string
	untried := t.total - len(t.checks)
	for _, c := range t.checks {
		switch {
		case c.Result == policy.TrialUnknown || c.Result == policy.TrialSkipped:
			untried++
		case c.Result == policy.TrialFailed && (t.blocks(c) || (c.serves && policy.IsAddressCheck(c.ID))):
			failed = append(failed, destinationsOf(&c.Check)[0])
		}
	}

	if len(failed) > 0 {
		slices.Sort(failed)
		list = append(list, "a health check fails at "+strings.Join(message.Shorten(slices.Compact(failed), most), ", "))
	}
	if untried == 1 {
		list = append(list, "the trial has no result for 1 health check")
	} else if untried > 1 {
		list = append(list, fmt.Sprintf("the trial has no result for %d health checks", untried))
	}
	return list
}
