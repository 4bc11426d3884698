package renames

import (
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// Terraform and scripts rename or move a server in two changes: one deletes it, and the next adds it. So a drain remembers
// its deleted servers, though not for long, because addresses are reused.
const (
	deletionMemory = time.Hour
	maxDeleted     = 256 // besides those of the present change
)

// Deletions returns the new [policy.Control.Deleted] of each drain that loses servers, by its ID. gone
// returns [policy.DeletedServer.Gone] for a departure.
func (t *Transition) Deletions(gone func(Placed) *policy.GoneServer) map[string][]policy.DeletedServer {
	if len(t.Departures) == 0 || t.after.Controls.Len() == 0 {
		return nil
	}

	index, lists := indexControls(t.before, t.after), map[string][]policy.DeletedServer{}
	for _, old := range t.Departures {
		controls, machine := index.covering(old), gone(old)
		if machine != nil { // it no longer counts as escaped, but would again if it returned
			controls = append(controls, escapedBy(t.before, t.after, old)...)
		}

		for _, c := range controls {
			if !c.Removes() {
				continue
			}

			if lists[c.ID] == nil {
				earlier := RecentlyDeleted(c, t.after.Clock)
				lists[c.ID] = earlier[max(0, len(earlier)-maxDeleted):]
			}
			for _, host := range old.hosts() {
				target := cmp.Or(coveredBy(old, c.Targets()), c.Target)
				lists[c.ID] = append(lists[c.ID], policy.DeletedServer{Host: host, Target: target, At: t.after.Clock, Gone: machine})
			}
		}
	}
	return lists
}

// escapedBy returns those controls of s that an endpoint's server has escaped, and that are in other too.
func escapedBy(s, other *policy.State, p Placed) (list []*policy.Control) {
	for id, c := range s.Controls.Refs {
		hasEscaped := func(host string) bool { return slices.Contains(c.Escaped, host) }
		if other.Controls.Has(id) && len(c.Escaped) > 0 && slices.ContainsFunc(p.hosts(), hasEscaped) {
			list = append(list, c)
		}
	}
	return list
}

// RecentlyDeleted returns a new list of a control's recently deleted servers. A control that has lost its target's name
// remembers them all, because nothing else would cover them after an undo.
func RecentlyDeleted(c *policy.Control, now int64) []policy.DeletedServer {
	if isPlaceholder(c.Target) {
		return slices.Clone(c.Deleted)
	}
	return slices.DeleteFunc(slices.Clone(c.Deleted), func(d policy.DeletedServer) bool { return now-d.At > int64(deletionMemory) })
}

// A deletedServer is a server that an earlier change deleted from a control.
type deletedServer struct {
	control *policy.Control
	target  string             // the one that covered it
	gone    *policy.GoneServer // as in policy.DeletedServer
}

// findReturned returns, by arrival, the deleted servers that it brings back: in a new endpoint, or newly in service.
func (t *Transition) findReturned() map[*Arrival][]deletedServer {
	byHost := map[string][]deletedServer{}
	for id, c := range t.before.Controls.Refs {
		for _, d := range RecentlyDeleted(c, t.after.Clock) {
			if t.after.Controls.Has(id) && !c.Binding.IsGone(t.after.Clock) { // a bound control knows its machine by itself
				byHost[d.Host] = append(byHost[d.Host], deletedServer{c, d.Target, d.Gone})
			}
		}
	}

	if len(byHost) == 0 {
		return nil
	}

	found := map[*Arrival][]deletedServer{}
	for i := range t.Arrivals {
		a := &t.Arrivals[i]
		for _, host := range a.hosts() {
			if byHost[host] != nil && (len(a.origins()) == 0 || t.isNewInService(a, host)) {
				isOther := func(d deletedServer) bool { return !d.gone.MayBe(t.after, a.Pool, a.Endpoint) }
				found[a] = append(found[a], slices.DeleteFunc(slices.Clone(byHost[host]), isOther)...)
			}
		}
	}
	return found
}
