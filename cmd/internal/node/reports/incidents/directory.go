package incidents

import (
	"encoding/json"
	"slices"
	"sort"
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// A directory finds the server that was behind an endpoint at some time, as far back as the audit log goes. It names
// the servers in operators' actions, and in failures that older releases recorded without names. It is safe for
// concurrent use.
type directory struct {
	state   *policy.State // has only the pools and the audit log
	current wording.Servers
	former  func() map[string][]version // by pool or endpoint, oldest first; computed on first use
}

// A version holds the servers that a pool or endpoint had until it was edited.
type version struct {
	until   int64                  // the time of the edit
	servers func() wording.Servers // computed on first use
}

// newDirectory returns the directory of a state. It keeps only the pools and the audit log, so that the rest of the
// state can be freed.
func newDirectory(whole *policy.State) *directory {
	s := &policy.State{Pools: whole.Pools, Audit: whole.Audit, AuditKept: whole.AuditKept}
	s.AuditHead = whole.AuditHead

	former := sync.OnceValue(func() map[string][]version { return formerVersions(s) })
	return &directory{state: s, current: wording.ServersOf(s), former: former}
}

// formerVersions returns the versions that pools and endpoints had before each edit in the audit log. It reads the
// newest entries, up to maxAuditRead bytes, and those that were kept after their eviction.
func formerVersions(s *policy.State) map[string][]version {
	versions := map[string][]version{}
	add := func(entry auditlog.Entry) {
		for _, edit := range entry.Edits {
			if strings.HasPrefix(edit.Whole(), "pool/") {
				servers := sync.OnceValue(func() wording.Servers { return serversBefore(edit) })
				versions[edit.Object] = append(versions[edit.Object], version{entry.Clock, servers})
			}
		}
	}

	total := 0
	for i := s.Audit.Len() - 1; i >= 0 && total < maxAuditRead; i-- {
		entry, size := auditEntry(s, i)
		total += size
		add(entry)
	}
	for _, entry := range slices.Backward(keptEntries(s)) {
		add(entry)
	}

	for _, list := range versions {
		slices.Reverse(list)
	}
	return versions
}

// serversBefore returns the servers that a pool or endpoint had before an edit.
func serversBefore(edit auditlog.Edit) wording.Servers {
	var pool policy.Pool
	var old any = &pool
	if policy.IsEndpointID(edit.Object) {
		pool.Endpoints = make([]policy.Endpoint, 1)
		old = &pool.Endpoints[0]
	}

	s := policy.NewState()
	if json.Unmarshal(edit.Before, old) == nil { // this fails if the edit created the object
		s.Pools.Set(poolName(edit.Object), policy.Object[policy.Pool]{Spec: pool})
	}
	return wording.ServersOf(s)
}

// at returns a set of servers in which an endpoint has the server that it had just after a time. Only that endpoint
// should be looked up in the set.
func (d *directory) at(endpoint string, clock int64) wording.Servers {
	found := version{forever, func() wording.Servers { return d.current }}
	for _, object := range []string{endpoint, poolOf(endpoint)} {
		list := d.former()[object]
		i := sort.Search(len(list), func(i int) bool { return list[i].until > clock })
		if i < len(list) && list[i].until < found.until {
			found = list[i]
		}
	}

	if found.servers().Of(endpoint).Address == d.current.Of(endpoint).Address {
		return d.current // unlike a former version, this knows the server's other pools
	}
	return found.servers()
}

// name returns what people called a target or object at a time, such as "server 192.0.2.1" or "region eu".
func (d *directory) name(id string, clock int64) string {
	if policy.IsEndpointID(id) {
		return d.at(id, clock).Target(id)
	}
	return strings.Replace(d.current.LiteralTarget(id), "/", " ", 1)
}
