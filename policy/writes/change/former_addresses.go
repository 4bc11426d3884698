package change

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// ReplacedLabelPrefix, followed by a rejoining node's new ID, is the label of its old membership.
const ReplacedLabelPrefix = "left-for-"

// maxFormerAddresses is the number of former addresses above which those that no nameserver has are forgotten.
const maxFormerAddresses = 256

// retireAddresses records the hosts that the members of an earlier state no longer have.
func (tx *txn) retireAddresses(was *policy.State) {
	if tx.Feature < feature.Nodes {
		return
	}

	for id, old := range was.Members.All {
		now, _ := tx.Members.Get(id)
		for _, host := range old.DNSHosts() {
			known, _ := tx.FormerAddresses.Get(host)
			if slices.Contains(now.DNSHosts(), host) || known.Kind == policy.FormerShared {
				continue
			}

			f := policy.FormerAddress{Node: tx.presentLabel(old), Kind: formerKind(was, old, host)}
			if !mayStillHave(old, now, f.Kind) {
				tx.FormerAddresses.Set(host, f)
			}
		}
	}

	tx.pruneFormerAddresses()
}

// presentLabel returns a member's label after any renaming or rejoining.
func (tx *txn) presentLabel(m policy.Member) string {
	for _, id := range []string{m.ID, strings.TrimPrefix(m.Node, ReplacedLabelPrefix)} {
		if now, ok := tx.Members.Get(id); ok {
			return now.Node
		}
	}
	return m.Node
}

// formerKind classifies a host of a member of s.
func formerKind(s *policy.State, m policy.Member, host string) policy.FormerKind {
	for _, other := range s.Members.All {
		if policy.HostOf(other.Cluster) != policy.HostOf(m.Cluster) && slices.Contains(other.DNSHosts(), host) {
			return policy.FormerShared
		}
	}

	if host == policy.HostOf(m.DNSAddress) {
		return policy.FormerAdvertised
	}
	return policy.FormerListener
}

// mayStillHave reports whether a member that stays on its machine has only come to describe a host in another way.
func mayStillHave(old, now policy.Member, kind policy.FormerKind) bool {
	isName := func(m policy.Member) bool {
		_, err := netip.ParseAddrPort(m.DNSAddress)
		return m.DNSAddress != "" && err != nil
	}

	switch {
	case now.ID == "" || now.Cluster != old.Cluster || kind == policy.FormerShared:
		return false
	case kind == policy.FormerAdvertised && !slices.Contains(old.DNS, old.DNSAddress):
		return isName(old) || isName(now)
	}
	return now.ListensEverywhere()
}

// pruneFormerAddresses bounds the former addresses, which nodes in containers leave at every start.
func (tx *txn) pruneFormerAddresses() {
	if tx.FormerAddresses.Len() <= maxFormerAddresses {
		return
	}

	listed := map[string]bool{}
	for _, n := range allNameservers(tx.State) {
		for _, host := range n.Hosts() {
			listed[host] = true
		}
	}

	for host := range tx.FormerAddresses.Copy().All {
		if !listed[host] {
			tx.FormerAddresses.Delete(host)
		}
	}
}

func allNameservers(s *policy.State) (list []policy.Nameserver) {
	for _, z := range s.Zones.All {
		list = append(list, s.Nameservers(z, z.Name)...)
	}
	return list
}

// restoreFormerAddresses records where the nodes of a backup were. What this cluster knows takes precedence.
func (tx *txn) restoreFormerAddresses(from *policy.State) {
	if tx.Feature < feature.Nodes {
		return
	}

	known := tx.FormerAddresses
	tx.FormerAddresses = from.FormerAddresses.Copy()
	tx.retireAddresses(from)

	if from.Members.Len() == 0 && from.Cluster.ID != tx.Cluster.ID { // written by 0.5.0 or earlier
		for _, n := range allNameservers(from) {
			for _, a := range n.Addresses {
				tx.FormerAddresses.Set(a.String(), policy.FormerAddress{Kind: policy.FormerRestored})
			}
		}
	}

	for host, f := range known.All {
		if f.Kind != policy.FormerRestored || !tx.FormerAddresses.Has(host) {
			tx.FormerAddresses.Set(host, f)
		}
	}
}

// KeepAddress records that a former address is still right for a nameserver, as when it has moved with its node.
type KeepAddress struct {
	Host string `json:"host"`
}

func (b KeepAddress) apply(tx *txn) error {
	former, ok := tx.FormerAddresses.Get(b.Host)
	if !ok {
		return apierr.Errorf(apierr.NotFound, "%q is not a former address of a node; see meridian cluster check", b.Host)
	}

	former.Kind = policy.FormerKept
	tx.FormerAddresses.Set(b.Host, former)
	return nil
}
