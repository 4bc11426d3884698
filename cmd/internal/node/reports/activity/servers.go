package activity

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/window"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// maxWaiting is how many snapshots wait to be compared. Each may hold much memory.
const maxWaiting = 4

// Servers logs the servers that leave or join a node's answers. It compares what the node has served, so it needs no
// leader, and a dead server that stays as a last resort gets no line.
type Servers struct {
	log    *slog.Logger
	served chan *snapshot.Snapshot
}

// NewServers returns a Servers that has seen no snapshot.
func NewServers(log *slog.Logger) *Servers {
	return &Servers{log: log, served: make(chan *snapshot.Snapshot, maxWaiting)}
}

// Note takes the next snapshot that the node serves. It never waits: if too many are queued, the oldest is skipped.
func (s *Servers) Note(next *snapshot.Snapshot) {
	for {
		select {
		case s.served <- next:
			return
		default:
		}

		select {
		case <-s.served:
		default:
		}
	}
}

// Run compares each snapshot with the one before, until ctx is done.
func (s *Servers) Run(ctx context.Context) error {
	var old *snapshot.Snapshot
	for {
		select {
		case <-ctx.Done():
			return nil
		case next := <-s.served:
			if old != nil {
				s.compare(old, next)
			}
			old = next
		}
	}
}

// compare logs the differences between the answers of two snapshots.
func (s *Servers) compare(old, next *snapshot.Snapshot) {
	for _, m := range onlyIn(old, next) {
		cause := window.Cause(old, next, m.services[0], m.Endpoint)
		s.log.Info("a server left the answers", append(m.fields("server-left"), "cause", cause)...)
	}
	for _, m := range onlyIn(next, old) {
		s.log.Info("a server joined the answers", m.fields("server-joined")...)
	}
}

// A move is a server that has left or joined the answers of some services.
type move struct {
	snapshot.EndpointHost
	services []string // at most maxItems
	count    int
}

// fields returns the fields of the move's line.
func (m move) fields(event string) []any {
	return []any{"event", event, "endpoint", m.Endpoint, "address", m.Host, "services", m.services, "count", m.count}
}

// onlyIn returns the servers that some service answers with in a, but not in b, sorted by endpoint.
func onlyIn(a, b *snapshot.Snapshot) []move {
	moves := map[snapshot.EndpointHost]move{}
	b.EachWithdrawnHost(a, func(host snapshot.EndpointHost, d snapshot.Departure) {
		if d.Stays {
			return
		}

		m := moves[host]
		m.EndpointHost = host
		m.count += len(d.Services)
		for _, service := range d.Services[:min(len(d.Services), maxItems-len(m.services))] {
			m.services = append(m.services, service.ID)
		}
		moves[host] = m
	})

	return slices.SortedFunc(maps.Values(moves), func(x, y move) int {
		return cmp.Or(cmp.Compare(x.Endpoint, y.Endpoint), cmp.Compare(x.Host, y.Host))
	})
}
