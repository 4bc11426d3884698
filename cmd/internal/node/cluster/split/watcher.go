// Package split finds two regions that have lost each other while both still report to the leader, as with a witness.
//
// No node is behind then, so each follows the vote. One that is outvoted sends its region's clients to servers that they
// cannot reach, and no verdict shows it. Each nameserver therefore describes its own view with a [Watcher], and
// [AddAlarms] puts the views together. Nothing here changes an answer.
package split

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

const (
	interval = 2 * time.Second // between looks at the node's own opinions

	// outvotedAfter is how long a node must be alone in failing to reach servers. It is often just the first to notice.
	outvotedAfter = 4 * time.Second
)

// A Watcher follows which servers its node reaches. The exported fields must be set before use.
type Watcher struct {
	ID       func() string // returns this node's member ID
	State    func() *policy.State
	Snapshot func() *snapshot.Snapshot // what the node serves, or nil
	// Opinions returns the checks of a state, and the node's opinion of each. It returns none if it has no current ones.
	Opinions func(*policy.State) ([]policy.Check, []policy.Opinion)
	Silence  func(id string) time.Duration // of a member's reports; 0 unless they have stopped
	Dir      *datadir.Dir
	Log      *slog.Logger

	mu         sync.Mutex
	reached    map[place]bool // the places in other regions that have ever replied
	unsaved    bool           // reached differs from the file
	lost       map[place]loss
	reachesOwn bool       // a working server in the node's region replies
	neighbour  netip.Addr // the address of such a server, if it has one

	saveFailed bool // only save uses it
}

// A place is the servers that one pool has in one region. They come and go, so the node remembers the place.
type place struct {
	Pool   string `json:"pool"`
	Region string `json:"region"`
}

func byName(a, b place) int {
	return cmp.Or(cmp.Compare(a.Pool, b.Pool), cmp.Compare(a.Region, b.Region))
}

// A loss is a place that no longer replies to this node, although the vote has it working.
type loss struct {
	since     time.Time
	endpoints []string
}

// probed is what the node's own probes show of a place.
type probed struct {
	replying, failing []*policy.Check
}

// Steps returns the Watcher's periodic work. Saving is a step of its own, because the disk may hang.
func (w *Watcher) Steps() []timing.Step {
	return []timing.Step{{Interval: interval, Do: w.update}, {Interval: interval, Do: w.save}}
}

// update compares the node's opinions with the verdicts.
func (w *Watcher) update(context.Context) {
	s := w.State()
	self, _ := s.Members.Get(w.ID())

	var places map[place]*probed
	if isSite(self) {
		places = byPlace(w.Opinions(s))
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	w.forgetDeleted(s)
	before := w.lost
	w.lost, w.reachesOwn, w.neighbour = map[place]loss{}, false, netip.Addr{}

	for at, p := range places {
		switch {
		case at.Region == self.Region:
			w.noteOwn(s, p)
		case len(p.replying) > 0:
			w.remember(at)
		case w.reached[at]:
			w.noteLoss(s, at, p, before[at].since)
		}
	}
}

// isSite reports whether a member votes, and answers the clients of a region.
func isSite(m policy.Member) bool { return m.Voter && m.ServesDNS() && m.Region != "" }

// byPlace sorts the checks that the node has an opinion of by their places.
func byPlace(checks []policy.Check, opinions []policy.Opinion) map[place]*probed {
	places := map[place]*probed{}
	for i := range opinions {
		c, o := &checks[i], &opinions[i]
		if o.Status == policy.Unknown || c.Region == "" || c.Address.IsValid() || c.Monitor.Invert {
			continue
		}

		at := place{c.Pool(), c.Region}
		p := places[at]
		if p == nil {
			p = &probed{}
			places[at] = p
		}

		if o.Status == policy.Up || o.Standing.Role != "" { // a monitor may accept only the other role
			p.replying = append(p.replying, c)
		} else {
			p.failing = append(p.failing, c)
		}
	}
	return places
}

// works reports whether the vote finds the server of a check working.
func works(s *policy.State, c *policy.Check) bool {
	v := s.Verdicts.Ref(c.ID)
	return v != nil && (v.Status == policy.Up || (v.Standing != nil && v.Standing.Role != ""))
}

// noteOwn records a place in the node's own region. It keeps the lowest address, so that the view does not waver. The lock
// must be held.
func (w *Watcher) noteOwn(s *policy.State, p *probed) {
	at := slices.IndexFunc(p.replying, func(c *policy.Check) bool { return works(s, c) })
	if at < 0 {
		return
	}

	w.reachesOwn = true
	if addr, err := netip.ParseAddr(p.replying[at].Host); err == nil && (!w.neighbour.IsValid() || addr.Less(w.neighbour)) {
		w.neighbour = addr
	}
}

// noteLoss records the servers of a place that fail only for a minority. since is zero unless they did so before. The lock
// must be held.
func (w *Watcher) noteLoss(s *policy.State, at place, p *probed, since time.Time) {
	l := loss{since: since}
	if since.IsZero() {
		l.since = time.Now()
	}

	for _, c := range p.failing {
		if works(s, c) {
			l.endpoints = append(l.endpoints, c.Endpoint)
		}
	}
	if len(l.endpoints) > 0 {
		w.lost[at] = l
	}
}

// View returns what this node sees of the other regions.
func (w *Watcher) View() *rpc.SiteView {
	s := w.State()
	view := &rpc.SiteView{}
	for _, m := range find.Voters(s, w.ID()) {
		if w.Silence(m.ID) > 0 {
			view.Unheard = append(view.Unheard, m.ID)
		}
	}

	w.mu.Lock()
	lost, neighbour := w.lost, w.neighbour
	view.ReachesOwn = w.reachesOwn
	w.mu.Unlock()

	if snap := w.Snapshot(); snap != nil && view.ReachesOwn {
		self, _ := s.Members.Get(w.ID())
		view.Unreachable = inUse(snap, lost, standIns(self, neighbour))
	}
	return view
}

// standIns returns the addresses that stand for the clients in a node's region: its own, and that of a server there.
func standIns(self policy.Member, neighbour netip.Addr) (list []netip.Addr) {
	if own, err := netip.ParseAddrPort(self.Cluster); err == nil {
		list = append(list, own.Addr().Unmap())
	}
	if neighbour.IsValid() {
		list = append(list, neighbour)
	}
	return list
}

// inUse returns, by region, the sorted pools of the lost places that some clients are sent to.
func inUse(snap *snapshot.Snapshot, lost map[place]loss, clients []netip.Addr) map[string][]string {
	placeOf := map[string]place{}
	for at, l := range lost {
		if time.Since(l.since) < outvotedAfter {
			continue
		}
		for _, id := range l.endpoints {
			placeOf[id] = at
		}
	}

	used := map[place]bool{}
	for _, svc := range snap.ServicesOf(slices.Collect(maps.Keys(placeOf))) {
		for _, id := range endpointsFor(svc, clients) {
			if at, ok := placeOf[id]; ok {
				used[at] = true
			}
		}
	}

	pools := map[string][]string{}
	for _, at := range slices.SortedFunc(maps.Keys(used), byName) {
		pools[at.Region] = append(pools[at.Region], at.Pool)
	}
	return pools
}

// endpointsFor returns the endpoints that a service gives the clients for which some addresses stand. If the steering tells
// any of those from a stranger, the others do not count: the cluster port is often in a network without clients.
func endpointsFor(svc *snapshot.Service, clients []netip.Addr) (ids []string) {
	usual := svc.EndpointsFor(netip.IPv4Unspecified())
	for _, client := range clients {
		if own := svc.EndpointsFor(client); !slices.Equal(own, usual) {
			ids = append(ids, own...)
		}
	}

	if ids == nil {
		return usual
	}
	return ids
}
