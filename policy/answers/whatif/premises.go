package whatif

import (
	"maps"
	"math"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Premises are what a user has asked to assume, as in "down:region/us-east".
type Premises struct {
	State    *policy.State            // with the assumed controls; the original state itself if there are none
	Statuses map[string]policy.Status // by endpoint ID
	Targets  []string                 // of all assumptions, as they were written

	rates map[string]int // percentages of failed probes, by endpoint ID
}

// The verbs that assume something about health. The others are the actions of controls.
const (
	verbUp      = "up"
	verbDown    = "down"
	verbFailing = "failing"
)

// assumptionSyntax lists the valid forms for error messages.
const assumptionSyntax = "down:TARGET, up:TARGET, failing:TARGET=PERCENT, drain:TARGET, force-up:TARGET, " +
	"force-down:TARGET or share:TARGET=PERCENT"

// Parse returns the premises that some assumptions state about s. Later assumptions win.
func Parse(s *policy.State, list []string) (*Premises, error) {
	p := &Premises{Statuses: map[string]policy.Status{}, rates: map[string]int{}}
	var controls []policy.Control
	for i, text := range list {
		c, ok := parseClause(text)
		if !ok {
			return nil, apierr.Errorf(apierr.Invalid,
				"%q is not an assumption (a what-if condition for the explanation); write %s, as in down:region/us-east",
				text, assumptionSyntax)
		}

		p.Targets = append(p.Targets, c.written)
		switch c.verb {
		case verbUp, verbDown, verbFailing:
			p.assumeHealth(s, c)
		default:
			controls = append(controls, c.control(i, len(list)))
		}
	}

	p.State = s.WithControls(controls)
	return p, nil
}

// A clause is one assumption: VERB:TARGET, or VERB:TARGET=PERCENT.
type clause struct {
	verb    string
	written string // the target
	target  policy.Target
	percent int
}

// parseClause parses an assumption, and reports whether it is valid.
func parseClause(text string) (c clause, ok bool) {
	c.verb, c.written, _ = strings.Cut(text, ":")
	switch policy.Action(c.verb) {
	case verbUp, verbDown, policy.Drain, policy.ForceUp, policy.ForceDown:
		ok = true
	case verbFailing, policy.Share:
		c.written, c.percent, ok = cutPercent(c.written)
	}

	var err error
	c.target, err = policy.ParseTarget(policy.CanonicalTarget(c.written))
	return c, ok && err == nil
}

// cutPercent splits TARGET=PERCENT at the last equals sign, because the target of a label has one too.
func cutPercent(text string) (target string, percent int, ok bool) {
	target, number, found := strings.CutLast(text, "=")
	if !found || target == "" {
		return "", 0, false
	}

	percent, err := strconv.Atoi(strings.TrimSuffix(number, "%"))
	return target, percent, err == nil && percent >= 0 && percent <= 100
}

// control returns the control for assumption i of n. It is newer than all real ones and all earlier assumptions, so it wins.
func (c clause) control(i, n int) policy.Control {
	return policy.Control{
		ID:        "assumed" + strings.Repeat("+", i),
		Action:    policy.Action(c.verb),
		Target:    policy.CanonicalTarget(c.written),
		Share:     c.percent,
		CreatedAt: math.MaxInt64 - int64(n-i),
	}
}

// assumeHealth gives the endpoints of a clause their status or failure rate, in place of any that was assumed before.
func (p *Premises) assumeHealth(s *policy.State, c clause) {
	for pool, e := range s.CoveredEndpoints(c.target) {
		id := policy.EndpointID(pool.Name, e.Name)
		delete(p.Statuses, id)
		delete(p.rates, id)

		switch c.verb {
		case verbUp:
			p.Statuses[id] = policy.Up
		case verbDown:
			p.Statuses[id] = policy.Down
		case verbFailing:
			p.rates[id] = c.percent
		}
	}
}

// ApplyRates returns a pool whose members have their assumed failure rates. If any rate is assumed, the other members are
// taken to be reliable unless they are known not to be. An endpoint that nothing probes has no rate.
func (p *Premises) ApplyRates(pool *steer.Pool) *steer.Pool {
	if len(p.rates) == 0 {
		return pool
	}

	spec := &p.State.Pools.Ref(pool.Name).Spec
	return Assumption(func(pool *steer.Pool, i int) steer.Member {
		m := pool.Members[i]
		decisive := rateMonitor(p.State, spec, &spec.Endpoints[i])
		if decisive == nil || m.Forced != "" {
			return m
		}

		if rate, ok := p.rates[m.ID]; ok {
			m.AssumeFailures(rate, decisive)
		} else {
			m.AssumeReliable()
		}
		return m
	}).Apply(pool)
}

// WorstStatuses returns Statuses, and the status down for the endpoints that clients would avoid at their assumed failure
// rates. A forecast uses it in place of ApplyRates, because it must allow for all of their clients leaving.
func (p *Premises) WorstStatuses() map[string]policy.Status {
	if len(p.rates) == 0 {
		return p.Statuses
	}

	statuses := maps.Clone(p.Statuses)
	for _, o := range p.State.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			id := policy.EndpointID(o.Spec.Name, e.Name)
			m := rateMonitor(p.State, &o.Spec, e)
			if m != nil && m.AvoidsUnreliable() && p.rates[id] > int(m.FailureLimit()) {
				statuses[id] = policy.Down
			}
		}
	}
	return statuses
}

// rateMonitor returns the monitor that an assumed failure rate of an endpoint applies to, or nil if none probes it.
func rateMonitor(s *policy.State, pool *policy.Pool, e *policy.Endpoint) (found *monitor.Monitor) {
	names, _ := pool.MonitorsOf(e).Names()
	for _, name := range names {
		if m := s.Monitor(name); m != nil && m.Signal == nil && (found == nil || m.AvoidsUnreliable()) {
			found = m
		}
	}
	return found
}
