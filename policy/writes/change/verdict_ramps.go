package change

import (
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
)

// A rampJudge finds out where the clients of recovering endpoints were just before a change.
type rampJudge struct {
	before  *policy.State
	domains func() map[string]string
	pools   map[string]*steer.Pool
}

func newRampJudge(before *policy.State) *rampJudge {
	domains := sync.OnceValue(func() map[string]string { return health.DownDomains(before, nil) })
	return &rampJudge{before: before, domains: domains, pools: map[string]*steer.Pool{}}
}

// inPool returns the value of RampsInPool for the verdict next, which replaces current. Its check must exist.
func (j *rampJudge) inPool(current, next *policy.Verdict) bool {
	switch {
	case j.before.Feature < feature.PoolRamps, next.Status != policy.Up, next.Ramp >= 100:
		return false
	case current.Status == policy.Up:
		return current.RampsInPool
	}

	name, rest, _ := strings.Cut(next.Check, "/")
	endpoint, _, _ := strings.Cut(rest, "@")
	spec := &j.before.Pools.Ref(name).Spec
	return j.pool(spec).CanSpare(spec.EndpointIndex(endpoint))
}

// pool returns a pool as it was steered.
func (j *rampJudge) pool(spec *policy.Pool) *steer.Pool {
	if p := j.pools[spec.Name]; p != nil {
		return p
	}

	answers := make([]steer.Answers, len(spec.Endpoints))
	for i := range answers {
		answers[i] = edition.Answers(j.before, &spec.Endpoints[i])
	}

	j.pools[spec.Name] = steer.NewPool(j.before, spec, answers, steer.PoolInputs{Domains: j.domains()})
	return j.pools[spec.Name]
}
