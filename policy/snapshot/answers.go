package snapshot

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/edition"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// poolAnswers returns the records of each endpoint of a pool. It reuses those of prev if the state still holds the same
// endpoint slice and no endpoint is flattened, since flattened addresses depend on zones.
func (s *Snapshot) poolAnswers(prev *Snapshot, pool *policy.Pool) []steer.Answers {
	fixed := true
	for i := range pool.Endpoints {
		fixed = fixed && !pool.Endpoints[i].Flattens()
	}
	if old := prev.lastPool(pool.Name); old != nil && fixed {
		was, ok := prev.State.Pools.Get(pool.Name)
		if n := len(pool.Endpoints); ok && n > 0 && n == len(was.Spec.Endpoints) && &was.Spec.Endpoints[0] == &pool.Endpoints[0] {
			return old.Answers
		}
	}
	list := make([]steer.Answers, len(pool.Endpoints))
	for i := range list {
		list[i] = edition.Answers(s.State, &pool.Endpoints[i])
	}
	return list
}
