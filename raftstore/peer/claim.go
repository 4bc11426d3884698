package peer

import (
	"context"
	"crypto/tls"
	"slices"
	"sync"
)

// callClaim takes the channel bindings of the caller's streams, one after the other.
var callClaim = Call[Raw, None]{Name: "claim-streams"}

const bindingSize = 32

// channelBinding returns a value that only the two ends of one connection have in common (RFC 9266).
func channelBinding(cs tls.ConnectionState) (string, error) {
	binding, err := cs.ExportKeyingMaterial("EXPORTER-Channel-Binding", nil, bindingSize)
	return string(binding), err
}

// Claim tells the nodes at addrs which open streams are this node's, after it has replaced its key. They then keep
// those when they stop accepting the old key. Over a long distance, reconnecting takes so long that it causes an election.
//
// A node that misses the call closes the streams, and Raft opens new ones.
func (s *Streams) Claim(ctx context.Context, addrs []string) {
	var bindings []byte
	s.mu.Lock()
	for c := range s.conns {
		bindings = append(bindings, c.binding...)
	}
	s.mu.Unlock()

	if len(bindings) == 0 {
		return
	}

	var wg sync.WaitGroup
	for _, addr := range addrs {
		wg.Go(func() { _, _ = Ask(ctx, s.port, addr, callClaim, bindings) })
	}
	wg.Wait()
}

// handleClaim serves callClaim. From then on, a claimed stream is judged by the caller's credentials.
func (s *Streams) handleClaim(ctx context.Context, _ string, bindings Raw) (None, error) {
	caller := CallerOf(ctx)
	claimed := map[string]bool{}
	for binding := range slices.Chunk(bindings, bindingSize) {
		claimed[string(binding)] = true
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	for c := range s.conns {
		if claimed[c.binding] && caller.ID == c.other.ID && caller.Proves(c.other.Keys[0]) {
			c.other = caller
		}
	}
	return None{}, nil
}
