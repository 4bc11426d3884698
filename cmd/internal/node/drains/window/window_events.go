package window

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

const (
	maxWatches  = 64               // the most windows followed at once; further ones get no events
	watchPoll   = time.Second      // between queries while some node has yet to publish
	watchGiveUp = 5 * time.Minute  // after this, a window is reported as incomplete
	maxLagPoll  = 10 * time.Second // the longest pause between queries while secondaries lag
)

// Watcher follows the TTL windows of this node's departures. It emits one event when all nodes have published the
// change, and another when the window closes.
type Watcher struct {
	query func(context.Context, policy.WindowQuery) policy.Window
	emit  func(notification.Event)
	todo  chan decisionGroup

	mu   sync.Mutex
	busy int
}

// decisionGroup holds the departures caused by one decision.
type decisionGroup struct {
	query  policy.WindowQuery
	cause  string
	by     string
	before *policy.State // the last that served the endpoints
}

// NewWatcher returns a watcher that reads windows with query, and passes events to emit.
func NewWatcher(req func(context.Context, policy.WindowQuery) policy.Window, emit func(notification.Event)) *Watcher {
	return &Watcher{query: req, emit: emit, todo: make(chan decisionGroup, maxWatches)}
}

// GroupByDecision groups departures by the decision that caused them.
func GroupByDecision(gone []Departure) (list []decisionGroup) {
	type decision struct{ cause, by string }
	at := map[decision]int{}
	type named struct {
		group int
		name  string
	}
	endpoints, services := map[named]bool{}, map[named]bool{}
	many := map[*snapshot.ServiceRef]int{} // one more than the group that each long list of services was last added to

	add := func(seen map[named]bool, group int, name string, to *[]string) {
		if key := (named{group, name}); !seen[key] {
			seen[key] = true
			*to = append(*to, name)
		}
	}

	for _, e := range gone {
		key := decision{e.cause, e.by}
		i, ok := at[key]
		if !ok {
			i = len(list)
			at[key] = i
			g := decisionGroup{query: policy.WindowQuery{Index: e.index}, cause: e.cause, by: e.by}
			if e.decided != 0 {
				g.query.DecidedAt = time.Unix(0, e.decided).UTC()
			}
			list = append(list, g)
		}

		add(endpoints, i, e.endpoint, &list[i].query.Endpoints)
		add(services, i, e.service, &list[i].query.Services)
		if len(e.moreServices) == 0 || many[&e.moreServices[0]] == i+1 {
			continue
		}

		many[&e.moreServices[0]] = i + 1
		for _, o := range e.moreServices {
			add(services, i, o.ID, &list[i].query.Services)
		}
	}

	for i := range list {
		slices.Sort(list[i].query.Endpoints)
		slices.Sort(list[i].query.Services)
	}
	return list
}

// follow starts following a group's window, unless too many are being followed. It does not block.
func (w *Watcher) follow(g decisionGroup) {
	if g.cause == policy.DepartureIsland {
		return // a local decision has no cluster-wide window
	}

	w.mu.Lock()
	space := w.busy < maxWatches
	if space {
		w.busy++
	}
	w.mu.Unlock()

	if space {
		w.todo <- g // never blocks: the channel has space for every running watch
	}
}

// Run follows windows until ctx is done.
func (w *Watcher) Run(ctx context.Context) error {
	var all sync.WaitGroup
	defer all.Wait()

	for {
		select {
		case <-ctx.Done():
			return nil
		case g := <-w.todo:
			all.Go(func() {
				w.watch(ctx, g)
				w.mu.Lock()
				w.busy--
				w.mu.Unlock()
			})
		}
	}
}

// watch emits events when a window opens and closes. It stops if the endpoints are served again.
func (w *Watcher) watch(ctx context.Context, g decisionGroup) {
	servers := describeServers(g.before, g.query.Endpoints)
	g.before = nil // a window can outlast many states

	began, open := time.Now(), false
	for {
		v := w.query(ctx, g.query)
		if ctx.Err() != nil || (len(v.StillServed) > 0 && !onlySecondariesServe(v)) {
			return
		}

		pause := watchPoll
		switch {
		case onlySecondariesServe(v):
			pause = min(watchPoll+time.Since(began), maxLagPoll)
			if time.Since(began) > watchGiveUp {
				w.emit(g.event(v, fmt.Sprintf("%s left the nodes' answers%s, but secondaries may lag", servers, g.forServices())))
				return
			}
		case v.State == policy.WindowDraining || v.State == policy.WindowDrained:
			if !open {
				open = true
				w.emit(g.event(v, fmt.Sprintf("%s left the answers%s; cached ones expire at %s", servers, g.forServices(), v.ClosesAt.UTC().Format(time.RFC3339))))
			}
			if v.State == policy.WindowDrained {
				w.emit(g.event(v, fmt.Sprintf("cached answers%s with %s have expired", g.forServices(), servers)))
				return
			}
			pause = max(time.Millisecond, time.Until(v.ClosesAt))
		default:
			if time.Since(began) > watchGiveUp {
				text := fmt.Sprintf("the TTL window of %s is incomplete: cannot reach %v", servers, v.Unreachable())
				if v.State == policy.WindowIncomplete {
					text += "; " + tail.ConfirmAdvice(v.Unreachable())
				}

				w.emit(g.event(v, text))
				return
			}
		}

		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
	}
}

// onlySecondariesServe reports whether secondaries still serve a window's endpoints, but no node does.
func onlySecondariesServe(w policy.Window) bool {
	serves := func(n policy.NodeWindow) bool { return len(n.StillServed) > 0 }
	return len(w.StillServed) > 0 && len(w.Nodes) > 0 && !slices.ContainsFunc(w.Nodes, serves)
}

// describeServers names the first server of some endpoints, and counts the others.
func describeServers(s *policy.State, endpoints []string) string {
	servers := wording.ServersOf(s)
	first := servers.Of(endpoints[0]).Name
	return "server " + message.ListOf([]string{first}, len(servers.Names(endpoints...)))
}

// forServices names the services that the endpoints have left. Others may still return them, as a last resort.
func (g *decisionGroup) forServices() string {
	if len(g.query.Services) == 0 {
		return ""
	}
	return " for " + message.List(g.query.Services, 1)
}

// event returns the event for the group's window v.
func (g *decisionGroup) event(v policy.Window, text string) notification.Event {
	text = strings.Join(append([]string{text}, v.Facts().Notes...), "; ")

	object := g.by
	if object == "" || g.cause == policy.DepartureVerdict {
		object = g.query.Endpoints[0]
	}
	return notification.Event{Type: "window", Index: g.query.Index, Object: object, Text: text, Data: Event{
		State: v.State, Cause: cmp.Or(g.cause, policy.DepartureSteering), Endpoints: g.query.Endpoints, Services: g.query.Services,
		PublishedAt: v.PublishedAt, ClosesAt: v.ClosesAt, MaxTTL: v.MaxTTL,
	}}
}

// Event is the data of an event of type "window".
type Event struct {
	State       policy.WindowState `json:"state"`
	Cause       string             `json:"cause"`
	Endpoints   []string           `json:"endpoints"`
	Services    []string           `json:"services"`
	PublishedAt time.Time          `json:"publishedAt,omitzero"`
	ClosesAt    time.Time          `json:"closesAt,omitzero"`
	MaxTTL      uint32             `json:"maxTTL"`
}
