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
	resolveEvery = 2 * time.Second
	maxResolved  = 100 // names in one entry of the log; the others come with the next
)

// resolve is a duty of the leader: it settles what host names outside the zones stand for, by what all vantages were told of them.
func (n *Node) resolve(ctx context.Context, d *duties) {
	s := d.state()
	names := change.Resolvable(s)
	if len(names) == 0 && len(change.UnusedResolutions(s)) == 0 {
		return
	}
	list := n.resolved(ctx, s, names, d.clock())
	if len(list) > 0 || len(change.UnusedResolutions(s)) > 0 {
		d.do(ctx, change.RecordResolutions{Resolutions: list[:min(len(list), maxResolved)]})
	}
}

// resolved are the names of which the vantages say something else than the state.
func (n *Node) resolved(ctx context.Context, s *policy.State, names []policy.Name, now int64) (list []policy.Resolution) {
	if len(names) == 0 {
		return nil
	}
	vantages := slices.DeleteFunc(vantagesOf(s), func(m policy.Member) bool { return m.Absent })
	here := func(ctx context.Context) ([]health.Lookup, error) { return n.lookups.tell(ctx, names), nil }
	replies := askAll(ctx, n, vantages, firstLookup, "resolve", names, here)
	var owners []policy.Name
	for _, r := range replies {
		for _, l := range r.said {
			owners = append(owners, l.Owner)
		}
	}
	steered := s.SteeredBy(owners...)
	for i, name := range names {
		said := make([]health.Said, len(replies))
		for j, r := range replies {
			if said[j].Vantage = r.Node; i < len(r.said) {
				said[j].Lookup = r.said[i]
			}
			if id, ok := steered[said[j].Owner]; ok { // else its addresses would be answered for good because they are answered
				said[j].Lookup = health.Lookup{Error: fmt.Sprintf("it points back to %s, which service %s steers", said[j].Owner, id)}
			}
		}
		was, _ := s.Resolutions.Get(name.Key())
		was.Name = name
		if next, changed := health.Resolve(was, said, now); changed {
			list = append(list, next)
		}
	}
	return list
}

// resolveFirst has host names resolved that a change brings, so that what it makes has an answer from the first moment.
func (n *Node) resolveFirst(ctx context.Context, c change.Change) error {
	s := n.State()
	names, must := change.Unresolved(s, c)
	if len(names) == 0 {
		return nil
	}
	if len(names) > maxResolved {
		return policy.Errorf(policy.Invalid, "this adds %d hostnames to resolve, but the limit is %d per change: add them in batches", len(names), maxResolved)
	}
	list := n.resolved(ctx, s, names, max(s.Clock, time.Now().UnixNano()))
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
	_, err := n.store.Load().Propose(ctx, change.Change{Actor: "node/" + n.cfg.Node, Body: change.RecordResolutions{Resolutions: list}})
	return err
}

// foreseen is a state that may come to be, with the addresses of the host names that are new in it.
func (n *Node) foreseen(s *policy.State) *policy.State {
	names := slices.DeleteFunc(s.OutsideNames(), func(name policy.Name) bool { return s.Resolutions.Has(name.Key()) })
	if len(names) == 0 {
		return s
	}
	s = s.Clone()
	for _, r := range n.resolved(context.Background(), s, names[:min(len(names), maxResolved)], max(s.Clock, time.Now().UnixNano())) {
		s.Resolutions.Set(r.Name.Key(), r)
	}
	return s
}

// tellResolutions tells of host names that have other addresses, cannot be resolved any more, or can again.
func (e *events) tellResolutions(old, next *policy.State) {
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
			e.tell(policy.Event{Type: "hostname", Index: next.Index, Object: "hostname/" + r.Name.String(), Data: r, Text: text})
		}
	}
}

func addressList(list []netip.Addr) string {
	texts := make([]string, len(list))
	for i, a := range list {
		texts[i] = a.String()
	}
	return strings.Join(texts, ", ")
}

// unresolved says which host names of endpoints cannot be resolved.
func unresolved(s *policy.State, a *policy.Amiss) {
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
