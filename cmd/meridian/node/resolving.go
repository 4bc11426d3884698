package node

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/health"
)

const (
	resolveInterval = 2 * time.Second
	maxResolved     = 100 // the most names in one log entry; the rest follow in the next
)

// hostnameService combines the vantages' lookups into the addresses that the state holds for external hostnames.
type hostnameService struct {
	actor    string // names this node in the audit log
	state    func() *policy.State
	peers    *rpcClient
	resolver *hostResolver // this node's own
}

// commitResolutions commits the addresses of external hostnames, as agreed by the vantages, and removes unused ones. Only the
// leader calls it.
func (svc *hostnameService) commitResolutions(ctx context.Context, d *leaderTerm) {
	s := d.state()
	names := change.Resolvable(s)
	if len(names) == 0 && len(change.UnusedResolutions(s)) == 0 {
		return
	}
	list := svc.changedResolutions(ctx, s, names, d.clock())
	if len(list) > 0 || len(change.UnusedResolutions(s)) > 0 {
		d.tryCommit(ctx, change.RecordResolutions{Resolutions: list[:min(len(list), maxResolved)]})
	}
}

// changedResolutions asks all vantages to resolve names, and returns the resolutions that differ from the state.
func (svc *hostnameService) changedResolutions(ctx context.Context, s *policy.State, names []policy.Name, now int64) (list []policy.Resolution) {
	if len(names) == 0 {
		return nil
	}
	vantages := slices.DeleteFunc(vantageMembers(s), func(m policy.Member) bool { return m.Absent })
	local := func(ctx context.Context) ([]health.Lookup, error) { return svc.resolver.results(ctx, names), nil }
	replies := broadcast(ctx, svc.peers, vantages, firstLookupWait, "resolve", names, local)
	var owners []policy.Name
	for _, r := range replies {
		for _, l := range r.value {
			owners = append(owners, l.Owner)
		}
	}
	steered := s.SteeredBy(owners...)
	for i, name := range names {
		results := make([]health.Said, len(replies))
		for j, r := range replies {
			if results[j].Vantage = r.Node; i < len(r.value) {
				results[j].Lookup = r.value[i]
			}
			if id, ok := steered[results[j].Owner]; ok { // a loop, in which the addresses would sustain themselves forever
				results[j].Lookup = health.Lookup{Error: fmt.Sprintf("it points back to %s, which service %s steers", results[j].Owner, id)}
			}
		}
		was, _ := s.Resolutions.Get(name.Key())
		was.Name = name
		if next, changed := health.Resolve(was, results, now); changed {
			list = append(list, next)
		}
	}
	return list
}

// resolveNewNames resolves and commits the new hostnames in a change before it is proposed, so that its endpoints have
// addresses from the start.
func (svc *hostnameService) resolveNewNames(ctx context.Context, c change.Change, propose func(context.Context, change.Change) (policy.Outcome, error)) error {
	s := svc.state()
	names, must := change.Unresolved(s, c)
	if len(names) == 0 {
		return nil
	}
	if len(names) > maxResolved {
		return policy.Errorf(policy.Invalid, "this adds %d hostnames to resolve, but the limit is %d per change: add them in batches", len(names), maxResolved)
	}
	list := svc.changedResolutions(ctx, s, names, max(s.Clock, time.Now().UnixNano()))
	var p policy.Problems
	for _, name := range names {
		i := slices.IndexFunc(list, func(r policy.Resolution) bool { return r.Name == name })
		switch {
		case i < 0:
			p.Add("", "%s cannot be resolved: too few vantages are reachable; see meridian cluster status", name)
		case len(list[i].Addresses) == 0:
			p.Add("", "%s cannot be resolved: %s", name, list[i].Error)
		}
	}
	if must && len(p) > 0 {
		return p.Err("the hostnames of some endpoints with resolve: flatten have no addresses; nothing was changed")
	}
	if len(list) == 0 {
		return nil
	}
	_, err := propose(ctx, change.Change{Actor: svc.actor, Body: change.RecordResolutions{Resolutions: list}})
	return err
}

// withResolutions returns a hypothetical state with the addresses of its new hostnames filled in.
func (svc *hostnameService) withResolutions(s *policy.State) *policy.State {
	names := slices.DeleteFunc(s.OutsideNames(), func(name policy.Name) bool { return s.Resolutions.Has(name.Key()) })
	if len(names) == 0 {
		return s
	}
	s = s.Clone()
	for _, r := range svc.changedResolutions(context.Background(), s, names[:min(len(names), maxResolved)], max(s.Clock, time.Now().UnixNano())) {
		s.Resolutions.Set(r.Name.Key(), r)
	}
	return s
}

// emitResolutions emits events for hostnames whose addresses changed, or that stopped or resumed resolving.
func (e *eventLog) emitResolutions(old, next *policy.State) {
	for _, key := range next.Resolutions.Touched(old.Resolutions) {
		r, ok := next.Resolutions.Get(key)
		if !ok {
			continue
		}
		was, _ := old.Resolutions.Get(key)
		text := ""
		switch {
		case r.Failing != 0 && was.Failing == 0:
			text = r.Trouble()
		case !slices.Equal(r.Addresses, was.Addresses):
			text = fmt.Sprintf("%s resolves to %s", r.Name, addressList(r.Addresses))
			if len(was.Addresses) > 0 {
				text += ", previously " + addressList(was.Addresses)
			}
		case r.Failing == 0 && was.Failing != 0:
			text = fmt.Sprintf("%s resolves again, to the same addresses", r.Name)
		}
		if text != "" {
			e.emit(policy.Event{Type: "hostname", Index: next.Index, Object: "hostname/" + r.Name.String(), Data: r, Text: text})
		}
	}
}

// addressList joins addresses with commas.
func addressList(list []netip.Addr) string {
	texts := make([]string, len(list))
	for i, a := range list {
		texts[i] = a.String()
	}
	return strings.Join(texts, ", ")
}

// addUnresolvedHostnames warns of endpoint hostnames that cannot be resolved.
func addUnresolvedHostnames(s *policy.State, a *policy.Amiss) {
	const most = 10
	more := 0
	for _, name := range s.OutsideNames() {
		if r, _ := s.Resolutions.Get(name.Key()); r.Failing == 0 {
			continue
		} else if more++; more <= most {
			a.Warn("%s", r.Trouble())
		}
	}
	if more > most {
		a.Warn("%d more endpoint hostnames cannot be resolved; see meridian get health", more-most)
	}
}
