package dnsreach

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// OriginAnswers reports whether a cluster whose pages a restore has inherited answered in the last check, as production
// does while a copy rehearses its restore.
func (c *Checker) OriginAnswers() bool { return c.originAnswers.Load() }

// checkOrigin queries the addresses in the records of inherited pages. Those that this cluster has taken over do not count.
func (c *Checker) checkOrigin(ctx context.Context) {
	s := c.State()
	addrs := map[string]bool{}
	for _, records := range s.Incidents.All {
		for _, record := range records {
			for _, addr := range change.OriginOf(record).Addresses {
				addrs[addr] = true
			}
		}
	}

	own := sync.OnceValue(func() (list []string) {
		for _, m := range find.Nodes(s, "") {
			list = slices.Concat(list, m.DNS, resolve(ctx, dnsclient.AddressOf(m)))
		}
		return list
	})

	var answers atomic.Bool
	var all sync.WaitGroup
	for addr := range addrs {
		all.Go(func() {
			if query(ctx, s, policy.Member{Cluster: addr, DNSAddress: addr}) == nil && !overlap(own(), resolve(ctx, addr)) {
				answers.Store(true)
			}
		})
	}

	all.Wait()
	c.originAnswers.Store(answers.Load())
}
