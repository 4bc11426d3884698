package steer

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// An addressRank orders the addresses of an endpoint, best first. Between the two named ones lie those of [Fallback].
// After addressDead come the dead addresses that probes get less far with.
type addressRank uint8

const (
	addressWorks addressRank = 0 // or has no verdict yet
	addressDead              = addressRank(PassingElsewhere) + 1
)

// addressFaults holds what the verdicts on a member's addresses change in its answers.
type addressFaults struct {
	leftOut string      // addresses, separated by spaces, that are withheld or have a better one of their family
	noIPv6  bool        // all its IPv6 addresses are left out, because none has ever passed
	ipv6    addressRank // of its best IPv6 address, if that is worse than its best IPv4 address
}

// judgeAddresses returns the faults of an endpoint's addresses. need is the number of checks that must pass.
func judgeAddresses(s *policy.State, list []policy.AddressHealth, need int, inputs PoolInputs) (faults addressFaults) {
	if !slices.ContainsFunc(list, func(a policy.AddressHealth) bool { return a.Status == policy.Down || a.Withheld }) {
		return faults
	}

	ranks := make([]addressRank, len(list))
	best := map[policy.AnswerKind]addressRank{}
	for i := range list {
		if list[i].Withheld {
			continue
		}
		if list[i].Status == policy.Down {
			dead := addressDead + addressRank(policy.Responsive-reachOf(s, &list[i].Health))
			ranks[i] = cmp.Or(addressRank(fallbackRank(s, &list[i].Health, need, inputs)), dead)
		}

		family := familyOf(list[i].Address)
		if rank, ok := best[family]; !ok || ranks[i] < rank {
			best[family] = ranks[i]
		}
	}

	var leftOut []string
	for i, a := range list {
		rank, served := best[familyOf(a.Address)]
		if a.Withheld || ranks[i] > rank {
			leftOut = append(leftOut, a.Address.String())
		}
		faults.noIPv6 = faults.noIPv6 || (a.Address.Is6() && !served)
	}
	faults.leftOut = strings.Join(leftOut, " ")

	if ipv4, ok := best[policy.IPv4]; ok && ipv4 < addressDead && best[policy.IPv6] > ipv4 {
		faults.ipv6 = best[policy.IPv6]
	}
	return faults
}

// servesIPv6 reports whether the member has an IPv6 address that may be in the answers.
func (m *Member) servesIPv6() bool { return m.Has[policy.IPv6] && !m.addresses.noIPv6 }

// LeaveOutAddressesLike makes the member leave the same addresses out of its answers as other does.
func (m *Member) LeaveOutAddressesLike(other *Member) {
	m.Remarks = new(*m.Remarks)
	m.addresses.leftOut, m.addresses.noIPv6 = other.addresses.leftOut, other.addresses.noIPv6
}

// HasDeadIPv6 reports whether the member has IPv6 addresses, and works only over IPv4.
func (m *Member) HasDeadIPv6() bool { return m.addresses.ipv6 >= addressDead }

func familyOf(address netip.Addr) policy.AnswerKind {
	if address.Is4() {
		return policy.IPv4
	}
	return policy.IPv6
}

// leavesOut reports whether an address is withheld, or has a better one of its family.
func (f addressFaults) leavesOut(address netip.Addr) bool {
	return strings.Contains(" "+f.leftOut+" ", " "+address.String()+" ")
}

// Records returns the records that the picked endpoint answers a kind with, or nil. It leaves out dead addresses while
// the endpoint has a working one of their family, and the hints at dead addresses.
func (p Pick) Records(k policy.AnswerKind) *dnszone.RRset {
	set, m := p.Pool.Answers[p.Member].Find(k), &p.Pool.Members[p.Member]
	switch {
	case set == nil || m.addresses == (addressFaults{}):
		return set
	case (k == policy.SVCB || k == policy.HTTPS) && !p.Pool.legacyHints:
		return m.withoutDeadHints(set)
	case !k.IsAddress() || m.addresses.leftOut == "":
		return set
	}

	working := *set
	working.Data = slices.DeleteFunc(slices.Clone(set.Data), func(data []byte) bool {
		address, _ := netip.AddrFromSlice(data)
		return m.addresses.leavesOut(address)
	})
	return &working
}

// evaluateIPv6 is like evaluate for AAAA queries, but passes over the members whose IPv6 alone has failed, if another
// endpoint can take their clients. The clients still have IPv4, so this never starts a last resort or lifts a drain.
func (t *Tree) evaluateIPv6(f answerForm, class Class, trace *[]Step) Result {
	if !t.failedIPv6 {
		return t.evaluate(policy.IPv6, f, class, t.Together(), trace)
	}

	usual := t.evaluate(policy.IPv6, f, class, t.Together(), nil)
	for rank := addressWorks + 1; rank <= addressDead; rank++ {
		strict := class
		strict.skipIPv6From = rank
		if !slices.ContainsFunc(usual.Picks, func(p Pick) bool { return strict.skipsIPv6(&p.Pool.Members[p.Member]) }) {
			break
		}

		if r := t.evaluate(policy.IPv6, f, strict, t.Together(), nil); r.canReplace(&usual) {
			class = strict
			break
		}
	}

	r := t.evaluate(policy.IPv6, f, class, t.Together(), trace)
	r.Need = sooner(r.Need, usual.Need)
	return r
}

// canReplace reports whether r has endpoints, and ignores no verdict or drain that the usual result respects.
func (r *Result) canReplace(usual *Result) bool {
	if len(r.Picks) == 0 || (r.GaveWay && !usual.GaveWay) {
		return false
	}
	return r.Tier <= max(usual.Tier, BelowMin) && (r.works() || r.Tier == Drained)
}

// skipsIPv6 reports whether the class treats a member as having no IPv6 address.
func (c *Class) skipsIPv6(m *Member) bool {
	return c.skipIPv6From != addressWorks && m.addresses.ipv6 >= c.skipIPv6From
}
