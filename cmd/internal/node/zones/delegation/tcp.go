package delegation

import (
	"context"
	"fmt"
	"slices"
	"sync"
)

// maxTCPAddresses is the most addresses of one nameserver to query over TCP.
const maxTCPAddresses = 8

// tcpWarnings warns of each address at which a nameserver serves the zone over UDP, but not over TCP (RFC 9210 section 3).
// All queries run at once, so that a firewall that drops them costs one timeout.
func (zc *zoneCheck) tcpWarnings(ctx context.Context, zone, server string, addresses []string) (list []string) {
	addresses = slices.Compact(slices.Sorted(slices.Values(addresses[:min(len(addresses), maxTCPAddresses)])))
	udp := zc.Client
	udp.OnFailure = nil // a server's other addresses may answer
	tcp := udp
	tcp.TCPOnly = true

	var all sync.WaitGroup
	failures := make([]struct{ udp, tcp error }, len(addresses))
	for i, address := range addresses {
		all.Go(func() { _, failures[i].udp = querySerial(ctx, &udp, zone, address) })
		all.Go(func() { _, failures[i].tcp = querySerial(ctx, &tcp, zone, address) })
	}
	all.Wait()

	for i, failure := range failures {
		if failure.udp == nil && failure.tcp != nil {
			list = append(list, fmt.Sprintf("%s answers at %s over UDP, but not over TCP (%v), so lookups fail whenever a response is truncated: "+
				"open TCP port %s to that address in every firewall and load balancer on the way", server, addresses[i], failure.tcp, zc.Port))
		}
	}
	return list
}
