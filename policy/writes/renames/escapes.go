package renames

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// An Escape is an endpoint that a change puts outside a control, although the control covered it or its server.
type Escape struct {
	Control  *policy.Control // as it is after the change
	Endpoint string          // its ID
	From     string          // the ID of the endpoint that the control covered; the same unless it is renamed or copied
	Hosts    []string        // those of its addresses and hostname that escape
	Replaced bool            // it has the covered ID, but is another server
}

// String describes the escape, and says how to end it.
func (e Escape) String() string {
	c, subject := e.Control, e.Endpoint
	if len(e.Hosts) > 0 {
		subject = e.Hosts[0]
	}

	control := fmt.Sprintf("%s %s of %s (%q)", c.Action, c.ID, c.Target, c.Reason)
	if !c.Active() {
		control = "scheduled " + control
	}

	text := fmt.Sprintf("%s escapes the %s", subject, control)
	if e.From != e.Endpoint {
		text += fmt.Sprintf(": %s has the address of %s, but its %s does not cover the new name", e.Endpoint, e.From, c.Action)
	}

	switch {
	case !c.Removes():
	case c.Active():
		text += "; it gets clients whenever it is healthy, unless you run meridian drain " + subject
	default:
		text += "; it will keep its clients, unless you schedule a drain of " + subject
	}
	return text
}

// Escapes returns the endpoints that escape the controls of the second state, which must have followed any renames.
func (t *Transition) Escapes() (list []Escape) {
	if len(t.Arrivals) == 0 || t.after.Controls.Len() == 0 {
		return nil
	}

	had, has := indexControls(t.before, t.after), indexControls(t.after, t.before)
	covered := t.coveredServers(had)
	for i := range t.Arrivals {
		a := &t.Arrivals[i]
		for _, e := range t.pastCovers(a, had, covered) {
			e.Control = t.after.Controls.Ref(e.Control.ID)
			stays := slices.ContainsFunc(has.covering(a.Placed), func(c *policy.Control) bool { return c.ID == e.Control.ID })
			if !stays && e.Control.Phase != policy.Refused {
				e.Endpoint = a.ID()
				list = append(list, e)
			}
		}
	}
	return list
}

// A cover is an endpoint that a control covered.
type cover struct {
	control *policy.Control
	Placed
}

// coveredServers returns, for the servers of the arrivals, one endpoint of each control that covered them. That is the arrival
// itself if the server has left the control earlier.
func (t *Transition) coveredServers(had controlIndex) map[server][]cover {
	left := map[string][]*policy.Control{} // by host
	for id, c := range t.before.Controls.Refs {
		for _, host := range c.Escaped {
			if now := t.after.Controls.Ref(id); now != nil && slices.Contains(now.Escaped, host) {
				left[host] = append(left[host], c)
			}
		}
	}

	covered := map[server][]cover{}
	for _, a := range t.Arrivals {
		for s := range serversOf(a.Endpoint) {
			covered[s] = nil
			for _, c := range left[s.String()] {
				covered[s] = append(covered[s], cover{c, a.Placed})
			}
		}
	}

	for pool := range had.pools(t.before) {
		for i := range pool.Endpoints {
			for s := range serversOf(&pool.Endpoints[i]) {
				if _, wanted := covered[s]; wanted {
					covered[s] = addCovers(covered[s], had, place(t.before, pool, i))
				}
			}
		}
	}
	return covered
}

// addCovers adds to a list the controls that cover an endpoint, unless it has them.
func addCovers(list []cover, controls controlIndex, p Placed) []cover {
	for _, c := range controls.covering(p) {
		if !slices.ContainsFunc(list, func(known cover) bool { return known.control == c }) {
			list = append(list, cover{c, p})
		}
	}
	return list
}

// pastCovers returns an incomplete Escape for each control that an arrival should be under: one that covered what it stands
// for, or its server if it is newly in service.
func (t *Transition) pastCovers(a *Arrival, had controlIndex, covered map[server][]cover) (list []Escape) {
	add := func(c *policy.Control, from Placed, hosts []string, replaced bool) {
		if !slices.ContainsFunc(list, func(e Escape) bool { return e.Control == c }) {
			list = append(list, Escape{Control: c, From: from.ID(), Hosts: hosts, Replaced: replaced})
		}
	}

	for _, old := range a.origins() {
		for _, c := range had.covering(old) {
			add(c, old, a.hosts(), false)
		}
	}

	for _, d := range t.returned[a] {
		add(d.control, a.Placed, t.newHosts(a), false)
	}

	for s := range serversOf(a.Endpoint) {
		for _, twin := range covered[s] {
			if t.isNewInService(a, s.String()) {
				add(twin.control, twin.Placed, t.newHosts(a), false)
			}
		}
	}

	if old, ok := a.namesake(t.before); ok && len(a.origins()) == 0 {
		for _, c := range had.covering(old) {
			add(c, old, a.hosts(), true)
		}
	}
	return list
}

// isNewInService reports whether a service uses an arrival, and the arrival did not serve one of its hosts before.
func (t *Transition) isNewInService(a *Arrival, host string) bool {
	return !t.servedHost(a, host) && t.usedAfter()[a.Pool.Name]
}

// newHosts returns those of an arrival's hosts that it did not serve before the change.
func (t *Transition) newHosts(a *Arrival) []string {
	return slices.DeleteFunc(a.hosts(), func(host string) bool { return t.servedHost(a, host) })
}

// servedHost reports whether an arrival stands for an endpoint that had a host, and that some service used.
func (t *Transition) servedHost(a *Arrival, host string) bool {
	for _, old := range a.origins() {
		for s := range serversOf(old.Endpoint) {
			if s.String() == host && t.wasServing(old) {
				return true
			}
		}
	}
	return false
}

// wasServing reports whether some service used an endpoint from before the change.
func (t *Transition) wasServing(old Placed) bool { return t.usedBefore()[old.Pool.Name] }
