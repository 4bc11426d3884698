package policy

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// WindowSlack is how long a resolver may serve a record beyond its TTL, because it counts whole seconds (Unbound serves
// a TTL of 5 for up to 6.0 s). Every ClosesAt includes it, and no other margin.
const WindowSlack = units.Duration(time.Second)

// WindowState is the progress of a TTL window.
type WindowState string

// The states of a window.
const (
	WindowPublishing WindowState = "publishing" // some reachable nodes have not published yet
	WindowDraining   WindowState = "draining"   // every node has published, but resolvers may still cache earlier answers
	WindowDrained    WindowState = "drained"    // no resolver that respects TTLs has an earlier answer
	WindowIncomplete WindowState = "incomplete" // some node is unreachable, and may not have published
)

// WindowQuery asks how long resolvers may keep returning the addresses of the endpoints that a change removes from
// answers.
type WindowQuery struct {
	Index       uint64    `json:"index"`           // log index of the change
	Endpoints   []string  `json:"endpoints"`       // "endpoint/web/a"
	Hosts       []string  `json:"hosts,omitempty"` // addresses and host names, besides those that the endpoints have now
	Services    []string  `json:"services,omitempty"`
	By          []string  `json:"by,omitempty"` // controls ("control/c17"); endpoints that they removed count too, even if no longer covered
	DecidedAt   time.Time `json:"decidedAt,omitzero"`
	CommittedAt time.Time `json:"committedAt,omitzero"` // if already known; otherwise the nodes are asked
}

// Window is the TTL window of a change: the time until cached answers with the removed endpoints have expired.
type Window struct {
	State       WindowState  `json:"state"`
	DecidedAt   time.Time    `json:"decidedAt,omitzero"`   // state clock of the change
	CommittedAt time.Time    `json:"committedAt,omitzero"` // when the first node, which is the leader, applied it
	PublishedAt time.Time    `json:"publishedAt,omitzero"` // when the last node published it; set only when all have
	MaxTTL      uint32       `json:"maxTTL"`               // the largest that any node served, in seconds
	ClosesAt    time.Time    `json:"closesAt,omitzero"`    // set only when all nodes have published and none serves the endpoints
	LastAnswer  time.Time    `json:"lastAnswerAt,omitzero"`
	StillServed []string     `json:"stillServed,omitempty"` // the endpoints that some node still serves
	Nodes       []NodeWindow `json:"nodes"`
	// ClosedWhereReachable is true if the window is incomplete, but has closed on all the nodes that can be reached.
	ClosedWhereReachable bool `json:"-"`
	// Secondaries is the part of the listed secondaries, which the other fields include.
	Secondaries SecondaryWindow `json:"-"`
}

// SecondaryWindow is the part of a TTL window that the listed secondaries hold open.
type SecondaryWindow struct {
	Behind   []string  // the zones whose secondaries may not have the version without the addresses yet, sorted
	Static   []string  // the zones whose secondaries keep the addresses, sorted; only below feature.LiveTransfers
	ClosesAt time.Time // when the answers that they no longer give expire; zero if there are none
	MaxTTL   uint32    // of those answers
}

// Zones returns the zones whose secondaries may still answer with the addresses, sorted.
func (w SecondaryWindow) Zones() []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(w.Behind, w.Static))))
}

// Serving names the secondaries that may still answer with the addresses, as in "the secondaries of example.com".
func (w SecondaryWindow) Serving() (list []string) {
	for _, zone := range w.Zones() {
		list = append(list, "the secondaries of "+zone)
	}
	return list
}

// WithSecondaries returns the nodes' window with the part of the listed secondaries. serving holds the endpoints that
// those may still answer with.
func (w Window) WithSecondaries(part SecondaryWindow, serving []string, now time.Time) Window {
	w.Secondaries = part
	w.MaxTTL = max(w.MaxTTL, part.MaxTTL)
	open := len(serving) > 0 || now.Before(part.ClosesAt)
	w.ClosedWhereReachable = w.ClosedWhereReachable && !open

	if w.ClosesAt.IsZero() { // the nodes come first
		return w
	}

	if part.ClosesAt.After(w.ClosesAt) {
		w.ClosesAt = part.ClosesAt
	}
	if len(serving) > 0 {
		w.StillServed, w.ClosesAt = serving, time.Time{}
	}
	if open {
		w.State = WindowDraining
	}
	return w
}

// Awaited says what keeps the window open, to follow "waiting for". It returns "" if only time has to pass, apart from
// unreachable nodes.
func (w Window) Awaited() string {
	first := func(list []string) string { return strings.Join(list[:min(len(list), 3)], ", ") }
	onNodes := slices.ContainsFunc(w.Nodes, func(n NodeWindow) bool { return len(n.StillServed) > 0 })

	switch {
	case w.State == WindowPublishing:
		return "every node to publish the change"
	case onNodes:
		return first(w.StillServed) + " to leave the answers; nothing else is available, or panicThreshold or another control keeps it there"
	case len(w.Secondaries.Static) > 0:
		return first(SecondaryWindow{Static: w.Secondaries.Static}.Serving()) + ", which keep the addresses unless you set followHealth"
	case len(w.Secondaries.Behind) > 0:
		return first(w.Secondaries.Serving()) + " to drop the addresses; see meridian zone transfer status"
	}
	return ""
}

// NodeWindow is one node's part of a TTL window. All times are by the clock of the requesting node.
type NodeWindow struct {
	Publication
	MaxTTL      uint32    `json:"maxTTL"`                // the largest that it served with any of the endpoints, in seconds
	ClosesAt    time.Time `json:"closesAt,omitzero"`     // zero until it has published and serves none of the endpoints
	LastAnswer  time.Time `json:"lastAnswerAt,omitzero"` // its last answer with one of the endpoints, as far as this process knows
	StillServed []string  `json:"stillServed,omitempty"`
	AppliedAt   time.Time `json:"-"`
	Pending     bool      `json:"-"` // it has published, but has not yet computed which endpoints left its answers
	// Stopped says whose word the times rest on, if the node is off. It counts as having published when it stopped.
	Stopped string `json:"stopped,omitempty"`
	// TrafficLeft is true if the node reported at its shutdown that the endpoints' traffic had left.
	TrafficLeft bool `json:"-"`
}

// MergeNodeWindows combines the nodes' parts into the cluster's TTL window.
func MergeNodeWindows(q WindowQuery, nodes []NodeWindow, now time.Time) Window {
	w := Window{State: WindowDrained, DecidedAt: q.DecidedAt, CommittedAt: q.CommittedAt, Nodes: nodes}
	waiting, lost := len(nodes) == 0, false
	var published, closes time.Time
	for i := range nodes {
		n := &nodes[i]
		w.MaxTTL = max(w.MaxTTL, n.MaxTTL)
		if n.LastAnswer.After(w.LastAnswer) {
			w.LastAnswer = n.LastAnswer
		}
		if q.CommittedAt.IsZero() && !n.AppliedAt.IsZero() && (w.CommittedAt.IsZero() || n.AppliedAt.Before(w.CommittedAt)) {
			w.CommittedAt = n.AppliedAt
		}

		w.StillServed = append(w.StillServed, n.StillServed...)
		switch {
		case n.Pending:
			waiting = true
		case n.Done():
			if n.PublishedAt.After(published) {
				published = n.PublishedAt
			}
			if n.ClosesAt.After(closes) {
				closes = n.ClosesAt
			}
		case n.Reachable:
			waiting = true
		default:
			lost = true
		}
	}

	slices.Sort(w.StillServed)
	w.StillServed = slices.Compact(w.StillServed)
	switch {
	case waiting:
		w.State = WindowPublishing
		return w
	case lost:
		w.State = WindowIncomplete
		w.ClosedWhereReachable = !closes.IsZero() && !now.Before(closes) && len(w.StillServed) == 0
		return w
	}

	w.PublishedAt = published
	if len(w.StillServed) > 0 {
		w.State = WindowDraining
		return w
	}

	w.ClosesAt = closes
	if now.Before(closes) {
		w.State = WindowDraining
	}
	return w
}

// Unreachable returns the nodes that cannot be reached and have not confirmed publishing.
func (w Window) Unreachable() (nodes []string) {
	for i := range w.Nodes {
		if n := &w.Nodes[i]; !n.Done() && !n.Reachable {
			nodes = append(nodes, n.Node)
		}
	}
	return nodes
}

// Facts returns what keeps the window from showing that no client is sent to its endpoints any more.
func (w Window) Facts() (f tail.Facts) {
	switch secondaries := w.Secondaries.Serving(); {
	case len(secondaries) > 0:
		f.Obstacles = []string{strings.Join(secondaries[:min(len(secondaries), 3)], ", ") + " may still answer with the drained addresses"}
	case len(w.StillServed) > 0:
		f.Obstacles = []string{"answers still contain " + strings.Join(w.StillServed[:min(len(w.StillServed), 3)], ", ")}
	case w.State == WindowIncomplete:
		f.Doubts = []string{"cannot reach " + strings.Join(w.Unreachable(), ", ") + ", which may still answer with the drained addresses (" +
			tail.ConfirmAdvice(w.Unreachable()) + ")"}
	case w.State != WindowDrained:
		f.Obstacles = []string{"the TTL window has not closed"}
	}

	for i := range w.Nodes {
		if word := w.Nodes[i].Stopped; word != "" {
			f.Notes = append(f.Notes, word)
		}
	}
	return f
}

// Removes reports whether the control removes its target from answers, now or at the end of its ramp.
func (c *Control) Removes() bool {
	return c.Action == ForceDown || ((c.Action == Drain || c.Action == Share) && (c.KeptPercent() <= 0 || c.Ramp != nil))
}

// WindowOf returns the query for the TTL window of a control. index is the log index of the change that put the control
// in force.
func (s *State) WindowOf(c Control, index uint64) WindowQuery {
	q := WindowQuery{Index: index, DecidedAt: time.Unix(0, max(c.CreatedAt, c.StartsAt)).UTC(), Endpoints: []string{}}
	t := c.Selection()
	if t.Kind == "" || !c.Removes() {
		return q
	}

	q.Index, q.By = max(index, c.Moved), []string{"control/" + c.ID}
	switch t.Kind {
	case TargetService:
		q.Services = []string{t.Name}
	case TargetAddress:
		q.Hosts = []string{t.Name}
	}

	q.Endpoints = append(q.Endpoints, s.EndpointsOf(t)...)
	q.Hosts = append(q.Hosts, c.Escaped...)
	return q
}

// EndpointsOf returns the IDs of the endpoints in a target.
func (s *State) EndpointsOf(t Target) (ids []string) {
	for pool, e := range s.CoveredEndpoints(t) {
		ids = append(ids, EndpointID(pool.Name, e.Name))
	}
	return ids
}

// The values of Departure.Cause, besides the actions of controls.
const (
	DepartureVerdict       = "verdict"       // automatic failover
	DepartureIsland        = "island"        // the node's own verdict, without a leader
	DepartureConfiguration = "configuration" // a change of the configuration or a zone
	DepartureSteering      = "steering"      // a preferred endpoint came back, or latency, load or geography changed
	DeparturePromotion     = "promotion"     // another endpoint of the pool became the primary
	DepartureRestart       = "restart"       // unknown: the node restarted, and may have served the endpoint before
)

// Departure records that an endpoint left the answers of a service.
type Departure struct {
	Service     string          `json:"service"`
	Endpoint    string          `json:"endpoint"`
	Cause       string          `json:"cause"`           // a control's action, or one of the causes above
	By          string          `json:"by,omitempty"`    // "control/c17"
	Index       uint64          `json:"index,omitempty"` // log index of the earliest state without the endpoint
	DecidedAt   time.Time       `json:"decidedAt,omitzero"`
	CommittedAt time.Time       `json:"committedAt,omitzero"`
	PublishedAt time.Time       `json:"publishedAt"` // on the last node that reported it
	MaxTTL      uint32          `json:"maxTTL"`
	ClosesAt    time.Time       `json:"closesAt"`
	LastAnswer  time.Time       `json:"lastAnswerAt,omitzero"`
	Nodes       []NodeDeparture `json:"nodes"`
	// Secondaries is the part of the listed secondaries, which ClosesAt and MaxTTL include.
	Secondaries SecondaryWindow `json:"-"`
}

// NodeDeparture is one node's part of a Departure.
type NodeDeparture struct {
	Node        string    `json:"node"`
	Index       uint64    `json:"index"`
	PublishedAt time.Time `json:"publishedAt"`
	MaxTTL      uint32    `json:"maxTTL"`
	ClosesAt    time.Time `json:"closesAt"`
	LastAnswer  time.Time `json:"lastAnswerAt,omitzero"`
	Stopped     string    `json:"stopped,omitempty"` // as in NodeWindow
	MovedAt     time.Time `json:"-"`                 // when the node moved its writers, if it followed a promotion ahead of the leader
}

// Departures holds the departures that the reachable nodes reported, newest first.
type Departures struct {
	Items   []Departure
	Outside []AnswerObservation // the nodes' observations of each other's answers
	Missing []string            // nodes that could not be reached
	Asked   []string            // nodes that answered
	// Leaderless are the periods in which none of the nodes that answered had a leader, oldest first.
	Leaderless []Period
	// Running holds, for the nodes that answered, since when their processes have been following the cluster.
	Running map[string]time.Time
	// Forgotten is the log index up to which a node may have dropped, for lack of room, departures that a failure or a
	// control caused. It is 0 if no node has.
	Forgotten uint64
}

// Period is a span of time. To is zero while it lasts.
type Period struct{ From, To time.Time }

// Unconfirmed returns the nodes that may not have followed a removal, sorted: those that could not be asked, and
// those that have no record of it. A node that was cut off until the endpoint returned has none.
func (d *Departures) Unconfirmed(gone *Departure) []string {
	nodes := d.MissingFrom(*gone)
	if gone.By == "" || gone.DecidedAt.IsZero() { // each node decided on its own
		return nil
	}

	for _, node := range d.Asked {
		same := func(n NodeDeparture) bool { return n.Node == node }
		if !slices.ContainsFunc(gone.Nodes, same) && !slices.ContainsFunc(d.Items, func(other Departure) bool {
			return other.Replaces(gone) && slices.ContainsFunc(other.Nodes, same)
		}) {
			nodes = append(nodes, node)
		}
	}

	slices.Sort(nodes)
	return nodes
}

// MissingFrom returns the nodes that could not be asked, except for those whose stop settles all of some removals.
func (d *Departures) MissingFrom(list ...Departure) []string {
	return slices.DeleteFunc(slices.Clone(d.Missing), func(node string) bool {
		stopped := func(n NodeDeparture) bool { return n.Node == node && n.Stopped != "" }
		return len(list) > 0 && !slices.ContainsFunc(list, func(gone Departure) bool { return !slices.ContainsFunc(gone.Nodes, stopped) })
	})
}

// Replaces reports whether d is a leaderless node's own removal of the endpoint that gone removed on the other nodes.
// That is so if d has an earlier log index and was published within a minute of gone's decision.
func (d *Departure) Replaces(gone *Departure) bool {
	return d.Cause == DepartureIsland && d.Endpoint == gone.Endpoint && d.Service == gone.Service && d.Index < gone.Index &&
		d.PublishedAt.Sub(gone.DecidedAt).Abs() < time.Minute
}

// AnswerObservation records the answers that one node got by querying another over DNS, while an endpoint was departing or a
// drill silenced that node.
type AnswerObservation struct {
	Observer string    `json:"observer"`
	Node     string    `json:"node"` // the node that was queried
	Service  string    `json:"service"`
	Endpoint string    `json:"endpoint,omitempty"`
	Cause    string    `json:"cause,omitempty"`
	By       string    `json:"by"` // as in Departure, or "drill/ID" for a drill that silenced the node
	Decided  int64     `json:"decided,omitempty"`
	Asked    int       `json:"asked"`
	Answered int       `json:"answered"`
	Named    time.Time `json:"named,omitzero"`   // the last answer with the departing endpoint
	Without  time.Time `json:"without,omitzero"` // the first later answer without it
}

// Publication records when a node started to serve a change.
type Publication struct {
	Node         string    `json:"node"`
	ID           string    `json:"id"`
	Reachable    bool      `json:"reachable"`
	PublishedAt  time.Time `json:"publishedAt,omitzero"`  // when the last DNS worker left the older view, by the node's wall clock
	JournalledAt time.Time `json:"journalledAt,omitzero"` // when the change was on disk in the node's journal
	Error        string    `json:"error,omitempty"`       // why the node has not published it
}

// Done reports whether the node has published and journalled the change.
func (p Publication) Done() bool { return !p.PublishedAt.IsZero() && !p.JournalledAt.IsZero() }

// Limits on the observations of client traffic. Each node keeps its own for a short time, outside State.
const (
	ObservationRetention = units.Duration(24 * time.Hour)
	MaxObservations      = 100_000 // aggregated entries on one node: about 30 MiB
	MaxObserveBatch      = 10_000  // observations in one request
)

// Observation records that a log saw clients reach an endpoint or service.
type Observation struct {
	At       time.Time
	Client   netip.Prefix // a /24 of IPv4 or a /56 of IPv6, or wider
	Endpoint string       // "endpoint/web/a", an address or a host name; "" if only the service is known
	Service  string       // "www.example.com"
	Count    int
	Source   string // the name of the log
	// Heartbeat, if not zero, says that the log is complete for this long before At. Client and Count are then unset.
	Heartbeat time.Duration
	Proof     *tail.Proof // of a heartbeat whose sender checks that the log is live

	HasStatus bool // the log shows how these requests were answered
	Errors    int  // how many of them got no response, or a status of 500 or above
}

// ClientPrefix truncates a client's prefix to at most /24 for IPv4 or /56 for IPv6.
func ClientPrefix(p netip.Prefix) netip.Prefix {
	a, bits := p.Addr().WithZone(""), p.Bits()
	if a.Is4In6() && bits >= 96 {
		a, bits = a.Unmap(), bits-96
	}

	if a.Is4() {
		bits = min(bits, 24)
	} else {
		bits = min(bits, 56)
	}
	return netip.PrefixFrom(a, bits).Masked()
}

// ResidualQuery asks which clients still reached drained endpoints during a period.
type ResidualQuery struct {
	Since    time.Time `json:"since"`          // by the wall clock, as in logs
	Until    time.Time `json:"until,omitzero"` // zero for now
	Names    []string  `json:"names"`          // IDs, addresses and host names of the endpoints
	Services []string  `json:"services"`       // services for which every client counts; if empty, only observations of an endpoint count
}

// ResidualTraffic is the traffic from one client prefix to one drained destination.
type ResidualTraffic struct {
	Client  netip.Prefix `json:"client"`
	To      string       `json:"to"` // the destination, as named in the observation
	Source  string       `json:"source"`
	Count   int          `json:"count"`
	First   time.Time    `json:"first"`
	Last    time.Time    `json:"last"`
	Country string       `json:"country,omitempty"`
	ASN     uint32       `json:"asn,omitempty"`
}

// Residuals is the answer to a ResidualQuery, merged from the reachable nodes.
type Residuals struct {
	Items   []ResidualTraffic
	Missing []string
	// Measured is true if every node answered, and a log that has named the targets has entries for the period.
	Measured bool
}

// ObservableNames returns the names by which observations can refer to an endpoint: its ID, its addresses and its host name.
func (s *State) ObservableNames(id string) (names []string) {
	names = append(names, id)
	pool, name := SplitEndpointID(id)
	o, _ := s.Pools.Get(pool)
	for i := range o.Spec.Endpoints {
		if e := &o.Spec.Endpoints[i]; e.Name == name {
			names = append(names, e.destinations()...)
		}
	}

	return names
}
