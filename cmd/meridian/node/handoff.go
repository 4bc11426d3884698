package node

import (
	"github.com/meridian-gtm/meridian/cmd/meridian/node/update"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy"
)

// registerDNSHandlers gives the DNS server its handlers for updates, NOTIFY and transfers.
func (n *Node) registerDNSHandlers() {
	updates := update.New(n, n.log, n.registry)
	n.dns.Handle(dnsserver.Handlers{
		Keys:     n.tsigKey,
		Notify:   n.incoming.handleNotify,
		Rejected: updates.Rejected,
		Transfer: n.outgoing.Serve,
		Update:   updates.Handle,
	})
}

// needsHandOff reports whether a state has TSIG keys, secondaries or secondary zones, without which those handlers have
// nothing to do.
func needsHandOff(s *policy.State) bool {
	return s.TSIGKeys.Len()+s.Editions.Len()+s.Fetched.Len() > 0
}

// tsigKey returns a TSIG key with its secrets, or nil if it does not exist or cannot be unsealed.
func (n *Node) tsigKey(name policy.Name) *tsig.Key {
	stored := n.State().TSIGKeys.Ref(name.Key())
	if stored == nil {
		return nil
	}
	key := &tsig.Key{Name: name, Algorithm: stored.Algorithm}
	for _, sealed := range [][]byte{stored.Sealed, stored.Previous} {
		if len(sealed) == 0 {
			continue
		}
		secret, err := n.dir.unseal(stored.SealName(), sealed)
		if err != nil {
			return nil
		}
		key.Secrets = append(key.Secrets, secret)
	}
	return key
}
