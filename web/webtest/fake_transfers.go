package webtest

import (
	"context"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Transfers reports every secondary as current.
func (n *Node) Transfers(_ context.Context, s *policy.State, zones []dnszone.Name) []policy.TransferStatus {
	list := []policy.TransferStatus{}
	for _, zone := range zones {
		e, _ := s.Editions.Get(zone.Key())
		peers := []policy.TransferPeer{}
		for _, secondary := range s.Secondaries(zone) {
			peers = append(peers, policy.TransferPeer{Address: secondary.Address.String(), State: policy.PeerCurrent, Serial: &e.Serial})
		}
		list = append(list, policy.TransferStatus{
			Zone: zone.String(), Serial: e.Serial, Catalog: e.Catalog, FollowHealth: e.Follows, Settings: e.Transfers, Secondaries: peers,
		})
	}

	return list
}
