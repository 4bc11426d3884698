package raftstore

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// memoryDisk is a disk that never fails and takes no time.
type memoryDisk struct{ *raft.InmemStore }

func (memoryDisk) Close() error { return nil }

// memoryCalls implements Calls between stores in one process.
type memoryCalls struct {
	all  *sync.Map // address -> *memoryCalls
	self string
	mu   sync.Mutex
	fns  map[string]peer.Handler
}

func (m *memoryCalls) Register(spec peer.Spec, fn peer.Handler) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.fns[spec.Name] = fn
}

func (m *memoryCalls) Send(ctx context.Context, addr, name string, body []byte) ([]byte, error) {
	other, ok := m.all.Load(addr)
	if !ok {
		return nil, apierr.Errorf(apierr.Unavailable, "no node at %s", addr)
	}

	o := other.(*memoryCalls)

	o.mu.Lock()
	fn := o.fns[name]
	o.mu.Unlock()
	if fn == nil {
		return nil, apierr.Errorf(apierr.NotFound, "no call %s", name)
	}
	return fn(ctx, m.self, body)
}

// newMemoryCluster starts three stores on Raft's in-memory transport, for tests in virtual time.
func newMemoryCluster(t *testing.T, adjust ...func(*Config)) (stores []*Store, stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	var group sync.WaitGroup
	var all sync.Map
	var transports []*raft.InmemTransport
	dir := t.TempDir()
	for i := range 3 {
		addr := fmt.Sprintf("node%d", i)
		_, trans := raft.NewInmemTransport(raft.ServerAddress(addr))
		transports = append(transports, trans)
		calls := &memoryCalls{all: &all, self: addr, fns: map[string]peer.Handler{}}
		all.Store(addr, calls)

		cfg := Config{
			Dir: fmt.Sprintf("%s/%d", dir, i), ServerID: fmt.Sprintf("n%d", i), LocalAddr: addr, Logger: discardLogger(), Calls: calls,
			hooks: testHooks{
				transport: func() raft.Transport { return trans },
				disk: func(d disk) disk {
					_ = d.Close()
					return memoryDisk{raft.NewInmemStore()}
				},
			},
		}

		for _, f := range adjust {
			f(&cfg)
		}

		if i == 0 {
			cfg.Bootstrap = initChange(cfg.ServerID, addr)
		}
		stores = append(stores, must(Open(cfg)))
	}

	for _, a := range transports {
		for _, b := range transports {
			a.Connect(b.LocalAddr(), b)
		}
	}

	for _, s := range stores {
		group.Go(func() {
			if err := s.Run(ctx); err != nil {
				t.Error(err)
			}
		})
	}

	return stores, func() {
		cancel()
		group.Wait()
		time.Sleep(time.Minute) // in virtual time: Raft leaves RPCs running until they time out
	}
}
