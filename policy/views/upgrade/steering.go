package upgrade

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
)

// A situation is one in which the answers of two worlds are compared.
type situation struct {
	text    string
	differs func(was, is *world, id string) bool
	in      func(*world) *snapshot.Snapshot // if not nil, the snapshot whose difference is described
}

// situationIn returns the situation that one of a world's snapshots stands for.
func situationIn(text string, in func(*world) *snapshot.Snapshot) situation {
	return situation{text: text, in: in, differs: func(was, is *world, id string) bool {
		return !serviceIn(in(was), id).AnswersLike(serviceIn(in(is), id))
	}}
}

// describe returns the text for a service whose answers differ in the situation.
func (s situation) describe(was, is *world, id string) string {
	if s.in != nil {
		if parts := differences(s.in(was), s.in(is), id); parts != nil {
			return s.text + ": " + strings.Join(parts, "; ")
		}
	}
	return s.text
}

// routing lists the situations in which something works. Only the first that shows a difference is reported, because
// the later ones would repeat it.
var routing = []situation{
	situationIn("some clients get other addresses at once", func(w *world) *snapshot.Snapshot { return w.now }),
	situationIn("some clients get other addresses once the drains and overrides end", func(w *world) *snapshot.Snapshot { return w.uncontrolled }),
	situationIn("some clients get other addresses if IPv6 fails", func(w *world) *snapshot.Snapshot { return w.deadIPv6 }),
	{text: "some clients get other addresses after a failover", differs: differsInFailovers},
}

var outage = situation{text: "clients get other addresses if every server fails its checks", differs: differsInOutage}

// A pin is a value that a service had by default at an earlier level.
type pin struct {
	text string
	set  func(*policy.Service) // unless the service has a value of its own
}

var (
	pinFamilies = pin{"families: together", func(svc *policy.Service) {
		if svc.Families == "" {
			svc.Families = policy.FamiliesTogether
		}
	}}
	pinLastResort = pin{"lastResort: all", func(svc *policy.Service) {
		if svc.LastResort == nil {
			svc.LastResort = &policy.LastResort{Mode: policy.ResortAll}
		}
	}}
	pinInside = pin{"inside.lastResort: all", func(svc *policy.Service) {
		if svc.Inside != nil && svc.Inside.LastResort == nil {
			svc.Inside = new(*svc.Inside) // other states share it
			svc.Inside.LastResort = &policy.LastResort{Mode: policy.ResortAll}
		}
	}}

	// remedies lists the sets of pins that are tried for a difference.
	remedies = [][]pin{{pinLastResort}, {pinFamilies}, {pinFamilies, pinLastResort}}
	// insideRemedies lists those that are tried next for a service with an inside.
	insideRemedies = [][]pin{{pinInside}, {pinLastResort, pinInside}, {pinFamilies, pinInside}, {pinFamilies, pinLastResort, pinInside}}
)

// steeringChanges describes the changes in which endpoints a service's clients get.
func (c *comparison) steeringChanges(id string) (list []Change, err error) {
	differs := func(s situation) bool { return s.differs(c.was, c.is, id) }

	var found []situation
	if i := slices.IndexFunc(routing, differs); i >= 0 {
		found = append(found, routing[i])
	}
	if differs(outage) {
		found = append(found, outage)
	}

	for _, s := range found {
		keep, err := c.remedy(s, id)
		if err != nil {
			return nil, err
		}
		list = append(list, Change{s.describe(c.was, c.is, id), keep})
	}

	if c.was.hasChoice(id) {
		list = append(list, c.usedMonitorChanges(c.was.service(id))...)
	}
	return list, nil
}

// remedy returns the settings with which a service keeps its answers in a situation, or "" if there are none.
func (c *comparison) remedy(s situation, id string) (string, error) {
	tried := remedies
	if c.was.service(id).Spec().Inside != nil {
		tried = slices.Concat(remedies, insideRemedies)
	}

	for _, pins := range tried {
		var texts []string
		for _, p := range pins {
			texts = append(texts, p.text)
		}

		text := strings.Join(texts, " and ")
		if c.pinned[text] == nil {
			w, err := newWorld(c.is.now, withPins(c.is.now.State, pins))
			if err != nil {
				return "", err
			}
			c.pinned[text] = w
		}

		if !s.differs(c.was, c.pinned[text], id) {
			return text, nil
		}
	}
	return "", nil
}

// withPins returns s with some pins on every service.
func withPins(s *policy.State, pins []pin) *policy.State {
	pinned := s.Clone()
	for id, o := range s.Services.All {
		for _, p := range pins {
			p.set(&o.Spec)
		}
		pinned.Services.Set(id, o)
	}
	return pinned
}

// maxFailovers is how many successive failovers of a service are compared.
const maxFailovers = 3

// differsInFailovers reports whether the answers differ once the endpoints that have the clients fail, then those that
// have taken over, and so on.
func differsInFailovers(was, is *world, id string) bool {
	failed := map[string]policy.Status{}
	_, served := was.answers(id, nil)
	for range maxFailovers {
		before := len(failed)
		for _, pick := range served {
			if len(was.monitorsOf(pick.Pool, pick.Member)) > 0 {
				failed[pick.Pool.Members[pick.Member].ID] = policy.Down
			}
		}
		if len(failed) == before {
			break
		}

		var old []string
		old, served = was.answers(id, whatif.Statuses(failed))
		if now, _ := is.answers(id, whatif.Statuses(failed)); !slices.Equal(old, now) {
			return true
		}
	}
	return false
}

// differsInOutage reports whether the answers differ once every monitored endpoint is down, if one that the clients would
// get is dead, and the others still respond.
func differsInOutage(was, is *world, id string) bool {
	dead := ""
	assume := func(p *steer.Pool, i int) steer.Member {
		m := p.Members[i]
		switch {
		case len(was.monitorsOf(p, i)) == 0 || m.Forced != "":
		case m.ID == dead:
			m.Assume(policy.Down)
		default:
			m.AssumeResponsive()
		}
		return m
	}

	_, served := was.answers(id, assume)
	if len(served) > 0 {
		dead = served[0].Pool.Members[served[0].Member].ID
	}

	old, _ := was.answers(id, assume)
	now, _ := is.answers(id, assume)
	return !slices.Equal(old, now)
}

// answers returns what a service's clients get under an assumption: in a form for comparisons, and as endpoints.
func (w *world) answers(id string, assume whatif.Assumption) (lines []string, served []steer.Pick) {
	n := 0
	for a := range w.now.Assuming(w.service(id), assume) {
		n++
		for _, pick := range a.Picks {
			lines = append(lines, fmt.Sprint(n, pick.Pool.Members[pick.Member].ID, " ", math.Round(pick.Probability*1e6)))
		}
		served = append(served, a.Picks...)
	}

	slices.Sort(lines)
	return lines, served
}
