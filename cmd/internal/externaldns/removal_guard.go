package externaldns

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/message"
)

// An ExternalDNS that reads another annotation prefix than the resources use, as after an upgrade to 0.22, asks to
// remove their records exactly as if the resources were deleted. The protocol shows neither its version nor its prefix.
// But an upgrade replaces the pod, and with it the provider. So the provider trusts the removal of a record that
// ExternalDNS has asked for since then, and doubts that of a record that it has never mentioned.

// maxDoubted is how many names may lose doubted plain records at once.
const maxDoubted = 3

// removalGuard holds back removals that look like the work of an ExternalDNS that cannot see its annotations.
type removalGuard struct {
	unclaimed map[recordID]bool // records that predate the provider, and that ExternalDNS has not asked for since
	wanted    int               // how many records ExternalDNS last asked for
	allowed   []string          // names that are not guarded, or "*" for all
}

// recordID identifies the records of all types that one Kubernetes resource gives a name.
type recordID struct{ name, set string }

// AllowRemoval lets ExternalDNS remove the records of these names even if it has not asked for them since the provider
// started, and in batches small enough for a maxRemoved rule. The name "*" stands for all. It must be called before
// Handler.
func (p *Provider) AllowRemoval(names []string) {
	for _, name := range names {
		p.guard.allowed = append(p.guard.allowed, normalizeName(name))
	}
}

// newRemovalGuard returns a guard for the records that exist when the provider starts.
func newRemovalGuard(existing []record) removalGuard {
	g := removalGuard{unclaimed: map[recordID]bool{}}
	for _, r := range existing {
		g.unclaimed[recordID{r.Name, r.Set}] = true
	}
	return g
}

// noteWanted takes note of the adjusted records that ExternalDNS asks for.
func (g *removalGuard) noteWanted(wanted []record) {
	g.wanted = len(wanted)
	for _, r := range wanted {
		delete(g.unclaimed, recordID{r.Name, r.Set})
	}
}

// allows reports whether the operator has released a name for removal.
func (g *removalGuard) allows(name string) bool {
	return slices.Contains(g.allowed, "*") || slices.Contains(g.allowed, name)
}

// doubts reports whether a change removes an unclaimed record without replacing it, and whether that record is steered.
// A plain record does not replace a steered one: it is what an Ingress yields once its annotations are ignored.
func (g *removalGuard) doubts(c *nameChange) (doubted, steered bool) {
	if g.allows(c.name) {
		return false, false
	}

	for _, old := range c.remove {
		replaces := func(r record) bool { return r.Name == c.name && (r.steered() || !old.steered()) }
		if old.Name == c.name && g.unclaimed[recordID{old.Name, old.Set}] && !slices.ContainsFunc(c.add, replaces) {
			doubted, steered = true, steered || old.steered()
		}
	}
	return doubted, steered
}

// filter returns the changes that may be applied, and an error that names the others. A few doubted plain records on
// their own pass, because resources do get deleted while ExternalDNS restarts.
func (g *removalGuard) filter(changes []*nameChange) ([]*nameChange, error) {
	var pass []*nameChange
	var held []string
	anySteered := false
	for _, c := range changes {
		if doubted, steered := g.doubts(c); doubted {
			held, anySteered = append(held, c.name), anySteered || steered
		} else {
			pass = append(pass, c)
		}
	}

	if !anySteered && len(held) <= min(g.wanted, maxDoubted) {
		return changes, nil
	}

	slices.Sort(held)
	const shown = 20
	held = message.Shorten(held, shown)
	return pass, fmt.Errorf("kept %s: ExternalDNS asked to delete these names, possibly by mistake. From version 0.22, it ignores external-dns.alpha.kubernetes.io/ annotations unless you pass that as its --annotation-prefix. If the removal is intended, run this provider with --allow-removal NAME", strings.Join(held, ", "))
}
