package policy

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// The range of Endpoint.RemoveAfter.
const (
	minRemoveAfter = units.Duration(time.Second)
	maxRemoveAfter = units.Duration(30 * 24 * time.Hour)
)

// An EmptiedDrain is a drain whose last endpoint was deleted by the drain's creator or by removeAfter, or a
// control whose machine has left. The leader ends it once its TTL window has closed, and any such machine is long gone. The
// record outlives the control, so that lifting the drain still succeeds.
type EmptiedDrain struct {
	Target    string   `json:"target"`
	Index     uint64   `json:"index"`     // log index of the deletion
	Endpoints []string `json:"endpoints"` // IDs of the deleted endpoints
	// Ended is the drain once the leader has ended it, so that undoing the deletion can bring it back. It is nil if
	// somebody has lifted it, and below feature.Renames.
	Ended *Control `json:"ended,omitempty"`
}

// AwaitsMachine reports whether the control has ended, and returns if its machine does.
func (d *EmptiedDrain) AwaitsMachine() bool {
	return d.Ended != nil && d.Ended.Binding != nil && d.Ended.Binding.Linger != 0
}

// TargetsServer reports whether the control's target is one endpoint or address.
func (c *Control) TargetsServer() bool {
	t, _ := ParseTarget(c.Target)
	return t.Kind == TargetEndpoint || t.Kind == TargetAddress
}

// usesRemoveAfter reports whether any endpoint of the pool has removeAfter.
func (o *Pool) usesRemoveAfter() bool {
	return slices.ContainsFunc(o.Endpoints, func(e Endpoint) bool { return e.RemoveAfter != 0 })
}

// validateRemoveAfter checks the removeAfter of an endpoint. monitors holds the positions in all, by name.
func (o *Pool) validateRemoveAfter(at string, e *Endpoint, monitors map[string]int, all []monitor.Monitor, p *apierr.Problems) {
	if e.RemoveAfter == 0 {
		return
	}

	at += "/removeAfter"
	if e.RemoveAfter < minRemoveAfter || e.RemoveAfter > maxRemoveAfter {
		p.Add(at, "removeAfter must be between %v and %v, not %v", minRemoveAfter, maxRemoveAfter, e.RemoveAfter)
	}

	names, _ := o.MonitorsOf(e).Names()
	for _, name := range names {
		if i, ok := monitors[name]; ok && checksDatabase(&all[i]) {
			p.Add(at, "endpoint %q cannot have removeAfter, because monitor %q checks a database or selects one active server, and a server that is down there may be the next primary; delete retired servers yourself", e.Name, name)
			return
		}
	}
}

// checksDatabase reports whether a monitor speaks a database's protocol, or tells an active server from its standbys.
func checksDatabase(m *monitor.Monitor) bool {
	protocol := m.Postgres != nil || m.MySQL != nil || m.Redis != nil || m.Cassandra != nil || m.MongoDB != nil
	return protocol || m.ObservesRoles() || m.Exclusive
}
