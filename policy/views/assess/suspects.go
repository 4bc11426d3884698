package assess

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// Suspects chooses the revision that an operator should consider undoing. It is not safe for concurrent use.
type Suspects struct {
	state     *policy.State
	revisions map[uint64]*revision // those read from the audit log so far
	pools     map[poolRevision]*poolEdit
	writes    map[string]*poolWrites   // by pool; nil until they are needed
	models    map[uint64]*whatif.Model // by the revision that they leave out
	spreads   map[spreadKey]*spread
	history   map[string][]int // by object: positions in the audit log, newest first; nil until they are needed
}

// SuspectsIn returns the Suspects of a state.
func SuspectsIn(s *policy.State) *Suspects {
	return &Suspects{
		state: s, revisions: map[uint64]*revision{}, pools: map[poolRevision]*poolEdit{},
		models: map[uint64]*whatif.Model{}, spreads: map[spreadKey]*spread{},
	}
}

// A Suspect is a revision that may have caused some trouble. The zero Suspect stands for none.
type Suspect struct {
	Revision uint64
	Edit     string // who changed what: "alice changed pool web in revision 7"
}

// String returns a sentence that names the suspect, without a period, or "" if there is none.
func (s Suspect) String() string {
	if s.Revision == 0 {
		return ""
	}
	return "It began soon after " + s.Edit
}

// Find returns the latest revision that came shortly before the trouble of a target. The target is a region, pool,
// endpoint or service, or "" for the services. There is no suspect unless undoing it could help: it must have changed
// what has failed or its monitor, sent clients there, hidden the name, or removed a working destination or capacity. A
// revision after began counts only if it took down a pool or stranded clients. A repair is never named.
func (x *Suspects) Find(began time.Time, target string, services []string) Suspect {
	q := search{x, began, services, map[uint64]suspect{}}
	switch kind, name, _ := strings.Cut(target, "/"); kind {
	case policy.TargetPool, policy.TargetEndpoint:
		pool, endpoint, _ := strings.Cut(name, "/")
		q.addPool(pool, endpoint)
	case policy.TargetRegion:
		q.addRegion(name)
	case policy.TargetService, "":
		for _, id := range services {
			q.addService(id)
		}
	}

	maps.DeleteFunc(q.found, func(number uint64, _ suspect) bool { return x.isRepair(number) })
	if len(q.found) == 0 {
		return Suspect{}
	}

	revision := slices.MaxFunc(slices.Collect(maps.Keys(q.found)), x.compareSuspects)
	actor := wording.Actor(x.state, x.find(revision).Actor)
	edit := fmt.Sprintf("%s changed %s in revision %d", actor, q.found[revision].what, revision)
	if again := q.found[revision].again; again != 0 {
		edit += fmt.Sprintf(" (edited again in revision %d)", again)
	}
	return Suspect{Revision: revision, Edit: edit}
}

// undoGrace is how long after an undo its first probes may still be outstanding.
const undoGrace = 30 * time.Second

// FreshUndo returns the revision that has just restored one of some pools or its monitor, after a failure that began
// earlier. It returns 0 if there is none.
func (x *Suspects) FreshUndo(pools []string, began, now time.Time) (undo uint64) {
	written := map[uint64]bool{}
	for _, name := range pools {
		pool := x.state.Pools.Ref(name)
		if pool == nil {
			continue
		}

		written[pool.Rev] = true
		for i := range pool.Spec.Endpoints {
			monitors, _ := pool.Spec.MonitorsOf(&pool.Spec.Endpoints[i]).Names()
			for _, monitor := range monitors {
				if m := x.state.Monitors.Ref(monitor); m != nil {
					written[m.Rev] = true
				}
			}
		}
	}

	for number := range written {
		r := x.find(number)
		fresh := r.Clock > began.UnixNano() && now.UnixNano()-r.Clock < int64(undoGrace)
		if r.Revision == number && fresh && x.isRepair(number) && r.Kind != "endpoint.expire" {
			undo = max(undo, number)
		}
	}
	return undo
}

// isRepair reports whether a revision is an undo, a rollback or the removal of a dead endpoint.
func (x *Suspects) isRepair(revision uint64) bool {
	r := x.find(revision)
	return r.Undoes != 0 || r.Kind == "revision.rollback" || r.Kind == "endpoint.expire" || isLegacyUndo(&r.Entry)
}
