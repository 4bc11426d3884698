package dnsserver

import (
	"context"
	"time"
)

const (
	// staleAfter is the age at which a query's sender has given up or moved on to another server.
	staleAfter        = 2 * time.Second
	heartbeatInterval = staleAfter / 4
)

// watchStalls calls heartbeat periodically until ctx is done, to drop queries that queued up while the process was
// stalled.
func (s *Server) watchStalls(ctx context.Context, c *counters) {
	tick := time.NewTicker(heartbeatInterval)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			s.heartbeat(c)
		}
	}
}

// heartbeat records that the process is running. After a stall, workers drop the queries they receive, and heartbeat
// helps them empty the sockets' queues. A stall stands in for a query's age, which the kernel reports only if it
// timestamps every packet.
func (s *Server) heartbeat(c *counters) {
	if s.now()-s.lastHeartbeat.Load() > int64(staleAfter) {
		for _, socket := range s.sockets.UDP {
			n := socket.discard(s.config.ReadBuffer / minPacketFootprint)
			c.queries.Add(n)
			c.stale.Add(n)
		}
	}
	s.lastHeartbeat.Store(s.now())
}

// minPacketFootprint is a lower bound on the bytes that a packet occupies in a socket's buffer. It caps how many
// packets are discarded, so that a continuous sender cannot keep the server discarding.
const minPacketFootprint = 256
