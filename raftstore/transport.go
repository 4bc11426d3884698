package raftstore

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// streamLayer is the raft.StreamLayer of one Raft instance, over the cluster port's streams.
type streamLayer struct {
	Streams
	addr   string
	ctx    context.Context
	cancel context.CancelFunc
}

func newStreamLayer(s Streams, addr string) *streamLayer {
	l := &streamLayer{Streams: s, addr: addr}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// Accept returns the next stream from another node.
func (l *streamLayer) Accept() (net.Conn, error) { return l.Streams.Accept(l.ctx) }

// Dial opens a stream to another node, at an "id@addr" address from transport.dialAddress.
func (l *streamLayer) Dial(at raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	id, addr, _ := strings.Cut(string(at), "@")
	conn, err := l.Streams.Dial(id, addr, timeout)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNewConn, err)
	}
	return &pacedConn{Conn: &dialedConn{Conn: conn}}, nil
}

// Close interrupts Accept. The streams belong to the port, and stay available for the next instance.
func (l *streamLayer) Close() error {
	l.cancel()
	return nil
}

// Addr returns the address at which other nodes reach this one.
func (l *streamLayer) Addr() net.Addr { return tcpAddress(l.addr) }

// tcpAddress is a net.Addr for a host:port string.
type tcpAddress string

func (tcpAddress) Network() string  { return "tcp" }
func (a tcpAddress) String() string { return string(a) }

// transport wraps raft.NetworkTransport, and changes it in five ways.
//
// It names the expected server when it dials, and resolves the current address of a server that has moved.
//
// It retries vote requests and leadership transfers on another connection if the first is dead. Those connections sit
// in the pool between elections, and are all dead if the other node has restarted. A candidate would otherwise lose its
// election, which costs the cluster a second.
//
// It resumes replication as soon as a follower returns. Raft doubles its backoff after each failure, up to 10 s, during
// which a returned node would stay out of date. Heartbeats are sent continuously, so the transport reports a failure to
// send entries only once a heartbeat has succeeded.
//
// It splits a request whose entries exceed maxAppendBytes.
//
// It sends an edge fewer heartbeats and empty appends. Raft has one pace for all followers.
type transport struct {
	*raft.NetworkTransport
	resolve      func(id, addr string) string // see Config.Where
	ended        <-chan struct{}              // closed when the Raft instance ends
	replicatesTo func(id raft.ServerID) bool  // reports whether this node is the leader and id a member
	campaign     *campaign

	idlePause func(id raft.ServerID) time.Duration // see Store.idlePause

	mu         sync.Mutex
	heartbeats map[raft.ServerID]*signal // fires when a follower answers a heartbeat
}

// dialAddress returns the "id@addr" address at which streamLayer.Dial reaches a server.
func (t *transport) dialAddress(id raft.ServerID, addr raft.ServerAddress) raft.ServerAddress {
	if t.resolve != nil {
		addr = raft.ServerAddress(t.resolve(string(id), string(addr)))
	}
	return raft.ServerAddress(id) + "@" + addr
}

// InstallSnapshot sends a follower a raft snapshot.
func (t *transport) InstallSnapshot(id raft.ServerID, addr raft.ServerAddress, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	return t.NetworkTransport.InstallSnapshot(id, t.dialAddress(id, addr), req, resp, data)
}

// AppendEntries sends a follower entries or a heartbeat. If sending entries fails, it returns the error only once the
// follower is reachable again.
func (t *transport) AppendEntries(id raft.ServerID, addr raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	err := appendInParts(req, resp, func(part *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
		return t.NetworkTransport.AppendEntries(id, t.dialAddress(id, addr), part, resp)
	})

	heartbeat := req.PrevLogEntry == 0 && req.LeaderCommitIndex == 0 && len(req.Entries) == 0
	switch {
	case heartbeat && err == nil:
		t.heartbeatSignal(id).fire()
		t.pauseHeartbeats(id)
	case !heartbeat && err != nil:
		t.awaitHeartbeat(id)
	}
	return err
}

// pauseHeartbeats blocks for a follower's idle pause, and so delays its next heartbeat.
func (t *transport) pauseHeartbeats(id raft.ServerID) {
	if pause := t.idlePause(id); pause > 0 {
		select {
		case <-time.After(pause):
		case <-t.ended:
		}
	}
}

// awaitHeartbeat blocks until a follower answers a heartbeat, or this node no longer replicates to it.
func (t *transport) awaitHeartbeat(id raft.ServerID) {
	answered := t.heartbeatSignal(id).wait()
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()

	for t.replicatesTo(id) {
		select {
		case <-answered:
			return
		case <-ticker.C:
		case <-t.ended:
			return
		}
	}
}

// heartbeatSignal returns the signal that fires when a follower answers a heartbeat.
func (t *transport) heartbeatSignal(id raft.ServerID) *signal {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.heartbeats[id] == nil {
		t.heartbeats[id] = new(signal)
	}
	return t.heartbeats[id]
}

// poolSize is the number of idle connections kept to each node.
const poolSize = 3

// RequestVote requests a vote, retrying on dead connections.
func (t *transport) RequestVote(id raft.ServerID, addr raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return retryOnDeadConn(func() error { return t.NetworkTransport.RequestVote(id, t.dialAddress(id, addr), req, resp) })
}

// RequestPreVote requests a pre-vote as part of the campaign, retrying on dead connections.
func (t *transport) RequestPreVote(id raft.ServerID, addr raft.ServerAddress, req *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return t.campaign.preVote(req, resp, func() error {
		return retryOnDeadConn(func() error { return t.NetworkTransport.RequestPreVote(id, t.dialAddress(id, addr), req, resp) })
	})
}

// TimeoutNow makes another node start an election, to transfer leadership to it. It retries on dead connections.
func (t *transport) TimeoutNow(id raft.ServerID, addr raft.ServerAddress, req *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return retryOnDeadConn(func() error { return t.NetworkTransport.TimeoutNow(id, t.dialAddress(id, addr), req, resp) })
}
