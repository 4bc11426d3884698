package snapshot

import (
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// A transition is what answers some queries for a name before a change and after it.
type transition struct{ before, after responder }

// transitions returns the transitions of one of a service's names: for outside sources, and then for any inside ones.
func (c *Comparison) transitions(id string, name dnszone.Name) []transition {
	was := c.before.responderOf(name, c.before.serviceByID(id))
	is := c.after.responderOf(name, c.after.serviceByID(id))
	hadInside := insideOf(was.svc) != nil
	hasInside := insideOf(is.svc) != nil

	list := []transition{{was, is}}
	if hadInside || hasInside { // without an inside, those sources get the outside answers
		list = append(list, transition{was.inside(), is.inside()})
	}
	if !hadInside || !hasInside {
		return list
	}

	oldSources := was.svc.Spec().Inside.Sources
	newSources := is.svc.Spec().Inside.Sources
	if !containsAll(oldSources, newSources) { // some sources come inside
		list = append(list, transition{was, is.inside()})
	}
	if !containsAll(newSources, oldSources) { // some go outside
		list = append(list, transition{was.inside(), is})
	}
	return list
}

// containsAll reports whether each of the networks in inner lies within one of those in outer.
func containsAll(outer, inner []netip.Prefix) bool {
	for _, network := range inner {
		encloses := func(p netip.Prefix) bool { return p.Bits() <= network.Bits() && p.Contains(network.Addr()) }
		if !slices.ContainsFunc(outer, encloses) {
			return false
		}
	}
	return true
}

// concerns reports whether a transition can have an effect on a kind of answer.
func (t transition) concerns(k policy.AnswerKind) bool {
	if t.before.serves(k) || t.after.serves(k) {
		return true
	}

	// Ordinary records can appear or disappear with a service, as those of a wildcard do when a name begins to exist.
	// A CNAME answers every kind, but counts only for addresses.
	hasRecords := func(r responder) bool {
		set := r.records(k)
		return set != nil && (set.Type == k.Type() || k.IsAddress())
	}
	return hasRecords(t.before) != hasRecords(t.after)
}

// changesTTLRange reports whether services with different TTLs answer on the two sides. That also limits the TTL of
// empty answers.
func (t transition) changesTTLRange() bool {
	was, is := t.before.svc, t.after.svc
	return was != nil && is != nil && (was.TTL != is.TTL || was.minTTL != is.minTTL)
}
