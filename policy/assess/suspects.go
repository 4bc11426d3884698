package assess

import (
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/impact"
)

// Suspects chooses the revision that an operator should consider undoing. It is not safe for concurrent use.
type Suspects struct {
	state     *policy.State
	revisions map[uint64]*revision // those read from the audit log so far
	pools     map[poolRevision]*poolEdit
	writes    map[string]*poolWrites // by pool; nil until they are needed
}

// SuspectsIn returns the Suspects of a state.
func SuspectsIn(s *policy.State) *Suspects {
	return &Suspects{state: s, revisions: map[uint64]*revision{}, pools: map[poolRevision]*poolEdit{}}
}

// Before returns the latest revision that changed a target shortly before its trouble began, and a sentence that names
// it. The target is a region, pool, endpoint or service, or "" for the services, where a change to what has failed goes
// first. The revision is 0 if there is none, or if undoing it could not help: it only created things, changed
// only settings that cannot cause a failure, or was a repair.
func (x *Suspects) Before(began time.Time, target string, services []string) (revision uint64, text string) {
	if target == "" || strings.HasPrefix(target, "service/") {
		for _, id := range services {
			for _, pool := range x.reachedPools(id) {
				if r, t := x.beforeFailure(began, pool, services); x.compareSuspects(r, revision) > 0 && !x.isRepair(r) {
					revision, text = r, t
				}
			}
		}
	}

	if revision == 0 || x.find(revision).routine {
		if r, t := x.latest(began, target, services); revision == 0 || (r != 0 && !x.find(r).routine) {
			revision, text = r, t
		}
	}
	if revision == 0 || x.isRepair(revision) {
		return 0, ""
	}
	return revision, text
}

// reachedPools returns the pools of a service, or none if its trouble is a hidden name.
func (x *Suspects) reachedPools(service string) []string {
	isHidden := func(name dnszone.Name) bool {
		_, hidden := impact.Hiding(x.state, service, name)
		return hidden
	}

	o := x.state.Services.Ref(service)
	if o == nil || slices.ContainsFunc(o.Spec.Owners(), isHidden) {
		return nil
	}
	return slices.Collect(x.state.PoolsOf(&o.Spec))
}

// beforeFailure returns the change to the endpoint of a pool that failed last, if it came shortly before both that
// failure and the trouble.
func (x *Suspects) beforeFailure(began time.Time, pool string, services []string) (revision uint64, text string) {
	o := x.state.Pools.Ref(pool)
	if o == nil {
		return 0, ""
	}

	var endpoint string
	var failed int64
	for i := range o.Spec.Endpoints {
		e := &o.Spec.Endpoints[i]
		if v, _ := x.state.DecisiveVerdict(&o.Spec, e, nil); v.Status == policy.Down && v.Since > failed {
			endpoint, failed = policy.EndpointID(pool, e.Name), v.Since
		}
	}
	if endpoint == "" {
		return 0, ""
	}

	revision, text = x.latest(time.Unix(0, failed), endpoint, services)
	if recent, _ := x.latest(began, endpoint, services); recent != revision {
		return 0, ""
	}
	return revision, text
}

// isRepair reports whether a revision is an undo, a rollback or the removal of a dead endpoint. The audit log marks an
// undo only by its reason.
func (x *Suspects) isRepair(revision uint64) bool {
	r := x.find(revision)
	return r.Kind == "revision.rollback" || r.Kind == "endpoint.expire" || strings.HasPrefix(r.Reason, "undo revision ")
}
