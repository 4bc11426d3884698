package hostnames

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	ResolveInterval = 2 * time.Second
	maxResolved     = 100 // the most names in one log entry; the rest follow in the next
)

// Service combines the vantages' lookups into the addresses that the state holds for external hostnames.
type Service struct {
	Actor    string // names this node in the audit log
	State    func() *policy.State
	Peers    *rpc.Client
	Resolver *Resolver // this node's own
	Clock    timing.ClusterClock

	latest atomic.Pointer[round]
}

// A round holds the vantages' lookups that a leader has gathered, by hostname.
type round struct {
	term    *leader.Term
	lookups map[dnszone.Name][]health.VantageLookup
}

// CommitResolutions commits the addresses of external hostnames, as agreed by the vantages, and removes unused ones.
// Only the leader calls it.
func (svc *Service) CommitResolutions(ctx context.Context, d *leader.Term) {
	s := d.State()
	names := change.ExternalHostnames(s)
	if len(names) == 0 && len(change.UnusedResolutions(s)) == 0 {
		return
	}

	lookups := svc.lookUp(ctx, s, names)
	svc.latest.Store(&round{d, lookups})

	list := changedBy(lookups, d.State(), d.Clock()) // ReplaceFailing may have changed the state meanwhile
	if len(list) > 0 || len(change.UnusedResolutions(s)) > 0 {
		d.TryCommit(ctx, change.RecordResolutions{Resolutions: list[:min(len(list), maxResolved)]})
	}
}

// changedResolutions asks all vantages to resolve names, and returns the resolutions that differ from the state.
func (svc *Service) changedResolutions(ctx context.Context, s *policy.State, names []dnszone.Name, now int64) []policy.Resolution {
	return changedBy(svc.lookUp(ctx, s, names), s, now)
}

// changedBy returns the resolutions that follow from lookups and differ from the state, sorted by name.
func changedBy(lookups map[dnszone.Name][]health.VantageLookup, s *policy.State, now int64) (list []policy.Resolution) {
	for _, name := range slices.Sorted(maps.Keys(lookups)) {
		was, _ := s.Resolutions.Get(name.Key())
		was.Name = name
		if next, changed := health.Resolve(was, lookups[name], now); changed {
			list = append(list, next)
		}
	}
	return list
}

// lookUp asks all vantages to resolve names.
func (svc *Service) lookUp(ctx context.Context, s *policy.State, names []dnszone.Name) map[dnszone.Name][]health.VantageLookup {
	if len(names) == 0 {
		return nil
	}

	vantages := slices.DeleteFunc(find.Vantages(s), func(m policy.Member) bool { return m.Absent })
	local := func(ctx context.Context) ([]health.Lookup, error) { return svc.Resolver.Results(ctx, names), nil }
	replies := rpc.Broadcast(ctx, svc.Peers, vantages, firstLookupWait, CallResolve, names, local)
	var owners []dnszone.Name
	for _, r := range replies {
		for _, l := range r.Value {
			owners = append(owners, l.Owner)
		}
	}

	steered := s.SteeredBy(owners...)
	lookups := map[dnszone.Name][]health.VantageLookup{}
	for i, name := range names {
		results := make([]health.VantageLookup, len(replies))
		for j, r := range replies {
			results[j].Vantage = r.Node
			if i < len(r.Value) {
				results[j].Lookup = r.Value[i]
			}
			if id, ok := steered[results[j].Owner]; ok { // a loop, in which the addresses would sustain themselves forever
				results[j].Lookup = health.Lookup{Error: fmt.Sprintf("it points back to %s, which service %s steers", results[j].Owner, id)}
			}
			if inside, ok := nameWithInside(s, results[j].Lookup); ok { // the vantage's resolver may be an inside source
				results[j].Lookup = health.Lookup{Error: fmt.Sprintf("it leads to %s, whose inside answers must stay private", inside)}
			}
		}
		lookups[name] = results
	}

	return lookups
}

// nameWithInside returns a name or wildcard in the lookup's chain of CNAMEs whose service has inside answers.
func nameWithInside(s *policy.State, l health.Lookup) (dnszone.Name, bool) {
	if l.Owner == "" {
		return "", false
	}

	var names []dnszone.Name
	for _, n := range append([]dnszone.Name{l.Owner}, l.Aliases...) {
		for names = append(names, n); n.Labels() > 1; n = n.Parent() {
			names = append(names, "\x01*"+n.Parent())
		}
	}

	steered := s.SteeredBy(names...)
	for _, n := range names {
		if id, ok := steered[n]; ok && s.Services.Ref(id).Spec.Inside != nil {
			return n, true
		}
	}
	return "", false
}

// ResolveNewNames resolves and commits the new hostnames in a change before it is proposed, so that its endpoints have
// addresses from the start.
func (svc *Service) ResolveNewNames(ctx context.Context, c change.Change, propose func(context.Context, change.Change) (policy.Outcome, error)) error {
	s := svc.State()
	names, required := change.Unresolved(s, c)
	if len(names) == 0 {
		return nil
	}
	if len(names) > maxResolved {
		return apierr.Errorf(apierr.Invalid, "this adds %d hostnames to resolve, but the limit is %d per change: add them in batches", len(names), maxResolved)
	}

	list := svc.changedResolutions(ctx, s, names, svc.Clock.Now(s))
	var p apierr.Problems
	for _, name := range names {
		i := slices.IndexFunc(list, func(r policy.Resolution) bool { return r.Name == name })
		switch {
		case i < 0:
			p.Add("", "%s cannot be resolved: too few of the nodes and agents that look it up are reachable; see meridian cluster status", name)
		case len(list[i].Addresses) == 0:
			p.Add("", "%s cannot be resolved: %s", name, list[i].Error)
		}
	}

	if required && len(p) > 0 {
		return p.Err(`nothing was changed, because the hostnames of some endpoints cannot be resolved; those endpoints set "resolve: flatten", so Meridian needs their IP addresses to put in its DNS answers`)
	}
	if len(list) == 0 {
		return nil
	}

	_, err := propose(ctx, change.Change{Actor: svc.Actor, Body: change.RecordResolutions{Resolutions: list}})
	return err
}

// WithResolutions returns a hypothetical state with the addresses of its new hostnames filled in.
func (svc *Service) WithResolutions(s *policy.State) *policy.State {
	names := slices.DeleteFunc(s.ExternalNames(), func(name dnszone.Name) bool { return s.Resolutions.Has(name.Key()) })
	if len(names) == 0 {
		return s
	}
	s = s.Clone()
	for _, r := range svc.changedResolutions(context.Background(), s, names[:min(len(names), maxResolved)], svc.Clock.Now(s)) {
		s.Resolutions.Set(r.Name.Key(), r)
	}
	return s
}
