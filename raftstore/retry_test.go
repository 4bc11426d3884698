package raftstore

import (
	"context"
	"io"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// closingStreams leads to a node that closes each connection after the request, and counts the connections.
type closingStreams struct {
	Streams
	dials int
}

func (s *closingStreams) Accept(ctx context.Context) (net.Conn, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (s *closingStreams) Dial(string, string, time.Duration) (net.Conn, error) {
	s.dials++

	local, remote := net.Pipe()
	go func() {
		_, _ = remote.Read(make([]byte, 4096))
		_ = remote.Close()
	}()
	return local, nil
}

func TestVoteIsNotRetriedOnNewConnections(t *testing.T) {
	streams := new(closingStreams)
	trans := &transport{NetworkTransport: raft.NewNetworkTransport(newStreamLayer(streams, "node1"), poolSize, ioTimeout, io.Discard)}
	defer trans.Close()

	err := trans.RequestVote("n2", "node2", new(raft.RequestVoteRequest), new(raft.RequestVoteResponse))
	if err == nil || streams.dials != 1 {
		t.Errorf("RequestVote returned %v after %d connections, want an error after 1", err, streams.dials)
	}
}
