package raftstore

import (
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// memoryStreamLayer is a raft.StreamLayer that carries streams to one follower in memory.
type memoryStreamLayer struct {
	conns  chan net.Conn
	closed chan struct{}
	broken atomic.Bool
}

func newMemoryStreamLayer() *memoryStreamLayer {
	return &memoryStreamLayer{conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (w *memoryStreamLayer) Accept() (net.Conn, error) {
	select {
	case c := <-w.conns:
		return c, nil
	case <-w.closed:
		return nil, net.ErrClosed
	}
}

func (w *memoryStreamLayer) Close() error {
	close(w.closed)
	return nil
}
func (w *memoryStreamLayer) Addr() net.Addr { return tcpAddress("follower") }

func (w *memoryStreamLayer) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	if w.broken.Load() {
		return nil, errors.New("no route to host")
	}
	here, there := net.Pipe()
	w.conns <- there
	return here, nil
}

// leaderStreamLayer is the leader's stream layer, which dials the follower's.
type leaderStreamLayer struct {
	*memoryStreamLayer
	to *memoryStreamLayer
}

func (s leaderStreamLayer) Dial(a raft.ServerAddress, t time.Duration) (net.Conn, error) {
	return s.to.Dial(a, t)
}

// newFakeFollower starts a follower that accepts all entries or rejects them all. It returns the follower's stream
// layer and the leader's transport.
func newFakeFollower(t *testing.T, accepts bool) (*memoryStreamLayer, *transport) {
	w := newMemoryStreamLayer()
	config := func(s raft.StreamLayer) *raft.NetworkTransportConfig {
		return &raft.NetworkTransportConfig{Stream: s, MaxPool: 1, Timeout: time.Second, Logger: newRaftLogger(discardLogger())}
	}
	follower := raft.NewNetworkTransportWithConfig(config(w))
	go func() {
		for {
			select {
			case rpc := <-follower.Consumer():
				rpc.Respond(&raft.AppendEntriesResponse{Success: accepts}, nil)
			case <-w.closed:
				return
			}
		}
	}()

	leader := &transport{
		NetworkTransport: raft.NewNetworkTransportWithConfig(config(leaderStreamLayer{newMemoryStreamLayer(), w})),
		ended:            make(chan struct{}), replicatesTo: func(raft.ServerID) bool { return true }, heartbeats: map[raft.ServerID]*signal{},
		idlePause: func(raft.ServerID) time.Duration { return 0 },
	}
	t.Cleanup(func() { _ = errors.Join(leader.Close(), follower.Close()) })
	return w, leader
}

// A follower that was down for an hour is sent entries as soon as it answers a heartbeat.
func TestEntriesFollowTheFirstHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		follows := atomic.Bool{}
		follows.Store(true)
		w, leader := newFakeFollower(t, true)
		leader.replicatesTo = func(raft.ServerID) bool { return follows.Load() }
		send := func(entry uint64) error {
			return leader.AppendEntries("f", "follower", &raft.AppendEntriesRequest{PrevLogEntry: entry}, new(raft.AppendEntriesResponse))
		}
		w.broken.Store(true)
		began := time.Now()
		time.AfterFunc(time.Hour, func() { w.broken.Store(false) })

		go func() {
			for send(0) != nil {
				time.Sleep(50 * time.Millisecond)
			}
		}()

		if err := send(7); err == nil || time.Since(began) < time.Hour || time.Since(began) > time.Hour+time.Second {
			t.Errorf("entries come back after %v with %v", time.Since(began), err)
		}
		if err := send(7); err != nil {
			t.Errorf("the next try: %v", err)
		}

		leader.CloseStreams()
		w.broken.Store(true)
		time.AfterFunc(time.Minute, func() { follows.Store(false) })

		began = time.Now()
		if err := send(7); err == nil || time.Since(began) > time.Minute+time.Second {
			t.Errorf("a follower that was removed is waited for for %v, %v", time.Since(began), err)
		}
	})
}
