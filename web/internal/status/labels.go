package status

import (
	"cmp"
	"fmt"
	"iter"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// drainedWord is what an ordinary drain does to its servers.
const drainedWord = "drained"

// A Labeler words the states of servers under controls, so that no control hides a failure. The status, the tables and
// the UI all show its words. It is not safe for concurrent use.
type Labeler struct {
	view      snapshot.HealthView
	failovers map[string]string // the IDs of real failovers, by the ID of each control that they made; nil until needed
}

// NewLabeler returns a Labeler for a state. snap may be nil.
func NewLabeler(s *policy.State, snap *snapshot.Snapshot) *Labeler {
	return &Labeler{view: snapshot.HealthView{State: s, Served: snap}}
}

// Failover returns the ID of the real failover that made a control, or "".
func (l *Labeler) Failover(control string) string {
	if l.failovers == nil {
		l.failovers = map[string]string{}
		for _, r := range l.view.State.Drills.Refs {
			if !r.Real {
				continue
			}
			for _, id := range drill.Controls(r) {
				l.failovers[strings.TrimPrefix(id, "control/")] = r.ID
			}
		}
	}
	return l.failovers[control]
}

// drainWords says what a drain does to its servers.
func (l *Labeler) drainWords(control string) string {
	if id := l.Failover(control); id != "" {
		return "kept out by failover " + id
	}
	return drainedWord
}

// A probeCount counts endpoints by what their probes find.
type probeCount struct{ all, up, degraded, down, unmonitored int }

func (n *probeCount) add(probed string, monitored bool) {
	n.all++
	switch {
	case !monitored:
		n.unmonitored++
	case probed == string(toneUp):
		n.up++
	case probed == string(toneDegraded):
		n.degraded++
	case probed == string(toneDown):
		n.down++
	}
}

// unmeasured reports whether the health of a monitored endpoint is unknown.
func (n probeCount) unmeasured() bool {
	return n.up+n.degraded+n.down+n.unmonitored < n.all
}

// trouble says what is wrong with the endpoints, or returns "" if nothing is known to be.
func (n probeCount) trouble() (string, api.EndpointState) {
	switch {
	case n.down > 0 && n.down == n.all:
		return "down", toneDown
	case n.down > 0:
		return "partly down", toneDegraded
	case n.degraded > 0:
		return "degraded", toneDegraded
	}
	return "", ""
}

// drainedLabel returns the label of endpoints that are all drained, as held says.
func (n probeCount) drainedLabel(held string) *api.StateLabel {
	label := &api.StateLabel{Text: held, Tone: toneDrained, DrainedUp: n.up, DrainedDown: n.down}
	switch trouble, tone := n.trouble(); {
	case trouble != "":
		label.Text, label.Tone = trouble+", and "+held, tone
	case n.unmonitored == n.all:
		label.Text += ", and not monitored"
	case n.unmeasured():
		label.Text += ", and not measured"
	case held != drainedWord:
		label.Text = "up, but " + held
	}
	return label
}

// A Group gathers the endpoints of a server, pool or region for their label. The zero value is empty.
type Group struct {
	all, down int // endpoints, and those that are down but not drained
	drained   probeCount
	held      string // what drains them; a real failover counts before others

	simulated int // in a simulated outage
	dead      int // not drained, and their probes fail
	forcedUp  int // although they are dead
}

// Add adds an endpoint to a group.
func (l *Labeler) Add(g *Group, h *policy.EndpointHealth) {
	g.all++
	if h.State == string(toneDown) {
		g.down++
	}

	if h.State == string(toneDrained) {
		g.drained.add(h.Probed, len(h.Checks) > 0)
		for _, id := range h.Controls {
			if g.held == "" || g.held == drainedWord {
				g.held = l.drainWords(id)
			}
		}
		return
	}

	dead := cmp.Or(h.Probed, h.State) == string(toneDown) // Probed is set only under a control
	if dead {
		g.dead++
	}

	for _, id := range h.Controls {
		switch c := l.view.State.Controls.Ref(id); {
		case c == nil:
		case c.IsSimulated():
			g.simulated++
		case c.Action == policy.ForceUp && dead:
			g.forcedUp++
		}
	}
}

// Label returns the label of a group that is in a state, or nil if that says it all.
func (g *Group) Label(state api.EndpointState) *api.StateLabel {
	n := g.drained
	if n.all > 0 && n.all == g.all {
		return n.drainedLabel(g.held)
	}

	label := &api.StateLabel{Text: string(state), Tone: state, DrainedUp: n.up, DrainedDown: n.down}
	switch {
	case n.down > 0 && n.down+g.down == g.all:
		label.Text, label.Tone = "down, and partly "+g.held, toneDown
	case n.down > 0 && state == toneDrained:
		label.Text, label.Tone = "partly down, and "+g.held, toneDegraded
	case n.down > 0:
		label.Text += fmt.Sprintf(", with %d of %d down and %s", n.down, g.all, g.held)
	case g.simulated > 0 && g.dead > 0:
		label.Text += ", and in a simulated outage"
	case g.simulated > 0:
		label.Text += " (simulated outage)"
	case g.forcedUp > 0 && g.forcedUp == g.all:
		label.Text, label.Tone = "down, but forced up", toneDown
	case g.forcedUp > 0:
		label.Text += fmt.Sprintf(", with %d of %d down but forced up", g.forcedUp, g.all)
	case n.all == 0:
		return nil
	}
	return label
}

// Endpoint returns the label of one endpoint, or nil if its state says it all.
func (l *Labeler) Endpoint(h *policy.EndpointHealth) *api.StateLabel {
	var g Group
	l.Add(&g, h)
	return g.Label(api.EndpointState(h.State))
}

// count counts endpoints by what their probes find, whatever the controls say.
func (l *Labeler) count(endpoints iter.Seq2[*policy.Pool, *policy.Endpoint]) (n probeCount) {
	for pool, e := range endpoints {
		monitors, _ := pool.MonitorsOf(e).Names()
		n.add(l.view.Probed(pool, e), len(monitors) > 0)
	}
	return n
}

// Control returns the label of the endpoints that a control covers. It returns nil if the control has not started, or
// is no full drain or simulated outage and nothing is wrong with them.
func (l *Labeler) Control(c *policy.Control, covered iter.Seq2[*policy.Pool, *policy.Endpoint]) *api.StateLabel {
	if !c.Active() {
		return nil
	}

	n := l.count(covered)
	trouble, tone := n.trouble()
	switch {
	case n.all == 0:
		return nil
	case c.IsSimulated() && n.down > 0:
		return &api.StateLabel{Text: trouble + ", and in a simulated outage", Tone: toneDown}
	case c.IsSimulated():
		return &api.StateLabel{Text: "down (simulated outage)", Tone: toneDown}
	case c.Action != policy.ForceUp && c.Action != policy.ForceDown && c.KeptPercent() == 0:
		return n.drainedLabel(l.drainWords(c.ID))
	case trouble == "":
		return nil
	case c.Action == policy.ForceUp:
		return &api.StateLabel{Text: trouble + ", but forced up", Tone: tone}
	case c.Action == policy.ForceDown:
		return &api.StateLabel{Text: trouble + ", and forced down", Tone: tone}
	}
	return &api.StateLabel{Text: fmt.Sprintf("%s, and limited to %d%% of its clients", trouble, c.KeptPercent()), Tone: tone}
}
