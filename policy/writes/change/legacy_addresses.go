package change

import "github.com/meridian-gtm/meridian/policy"

// excuseUnjudgedAddresses keeps the addresses without a verdict in the answers when feature.ProvenAddresses begins, until
// the leader has seen whether the vantages have a route to them.
func (tx *txn) excuseUnjudgedAddresses() {
	for _, o := range tx.Pools.Refs {
		for _, id := range tx.AddressCheckIDs(&o.Spec) {
			if !tx.Verdicts.Has(id) {
				tx.Verdicts.Set(id, policy.Verdict{Check: id, Ramp: 100, Unrouted: true})
			}
		}
	}
}
