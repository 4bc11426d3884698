package rpc

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// memberPort runs the cluster port of a member on loopback until the test ends.
func memberPort(t *testing.T, a *peer.Authority, id string) (*peer.Port, policy.Member) {
	t.Helper()
	key, csr, err := datadir.NewKeyAndRequest(id)
	if err != nil {
		t.Fatal(err)
	}

	cert, err := a.Issue(csr, id)
	if err != nil {
		t.Fatal(err)
	}

	identity, err := peer.NewIdentity(id, a.ClusterID, a.Certificate, cert, key)
	if err != nil {
		t.Fatal(err)
	}

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	p, err := peer.New(peer.Config{Listener: l, Identity: identity, Logger: nodetest.DiscardLog()})
	if err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- p.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return p, policy.Member{ID: id, Node: "ns" + id[1:], Cluster: l.Addr().String()}
}

var callName = peer.Call[int, string]{Name: "name"}

// clientOn returns the client of member m1, to which no member is silent.
func clientOn(p *peer.Port) *Client {
	return &Client{
		Self: func() string { return "m1" }, Silence: func(string) time.Duration { return 0 },
		Exchange: func(ctx context.Context, addr, name string, in, out any) error {
			return peer.Exchange(ctx, p, addr, name, in, out)
		},
	}
}

// No member answers until all have been called, so calling them one by one would fail.
func TestBroadcastIsConcurrent(t *testing.T) {
	a, err := peer.NewAuthority("c")
	if err != nil {
		t.Fatal(err)
	}

	var m1, m2, m3 policy.Member
	var p1, p2, p3 *peer.Port
	p1, m1 = memberPort(t, a, "m1")
	p2, m2 = memberPort(t, a, "m2")
	p3, m3 = memberPort(t, a, "m3")
	var asked atomic.Int32
	everybody := make(chan struct{})
	meet := func(ctx context.Context) error {
		if asked.Add(1) == 3 {
			close(everybody)
		}
		select {
		case <-everybody:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}

	p2.Register(callName.Spec, func(ctx context.Context, from string, body []byte) ([]byte, error) {
		return []byte(`"m2 hears ` + from + ` ask ` + string(body) + `"`), meet(ctx)
	})

	p3.Register(callName.Spec, func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
		if err := meet(ctx); err != nil {
			return nil, err
		}
		return nil, apierr.Errorf(apierr.Conflict, "not now")
	})

	replies := Broadcast(t.Context(), clientOn(p1), []policy.Member{m3, m1, m2}, nodetest.Patience/3, callName, 7, func(ctx context.Context) (string, error) { return "myself", meet(ctx) })
	if r := replies[0]; r.Node != "ns3" || r.Value != "" || apierr.KindOf(r.Err) != apierr.Conflict {
		t.Errorf("who refuses: %+v", r)
	}
	if r := replies[1]; r.Node != "ns1" || r.Value != "myself" || r.Err != nil {
		t.Errorf("this node: %+v", r)
	}
	if r := replies[2]; r.Node != "ns2" || r.Value != "m2 hears m1 ask 7" || r.Err != nil || r.SentAt.IsZero() || r.ReceivedAt.Before(r.SentAt) {
		t.Errorf("another: %+v", r)
	}
}

// A member that hangs loses only its own reply.
func TestBroadcastTimesOutHungMember(t *testing.T) {
	a, err := peer.NewAuthority("c")
	if err != nil {
		t.Fatal(err)
	}

	var m1, m2 policy.Member
	var p1, p2 *peer.Port
	p1, m1 = memberPort(t, a, "m1")
	p2, m2 = memberPort(t, a, "m2")
	p2.Register(callName.Spec, func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	})

	replies := Broadcast(t.Context(), clientOn(p1), []policy.Member{m1, m2}, 100*time.Millisecond, callName, 0, func(context.Context) (string, error) { return "myself", nil })
	if r := replies[0]; r.Value != "myself" || r.Err != nil {
		t.Errorf("this node: %+v", r)
	}
	if r := replies[1]; apierr.KindOf(r.Err) != apierr.Unavailable || !strings.Contains(r.Err.Error(), "deadline") {
		t.Errorf("who hangs: %+v", r)
	}
}

// A slow link does not make a member unreachable, and a silent member does not use up the whole timeout.
func TestStatusWaitsLessForSilentMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Client{
			Self:    func() string { return "m1" },
			Silence: func(id string) time.Duration { return map[string]time.Duration{"silent": time.Minute}[id] },
			Exchange: func(ctx context.Context, _, _ string, _, _ any) error {
				select {
				case <-time.After(2 * time.Second):
					return nil
				case <-ctx.Done():
					return ctx.Err()
				}
			},
		}

		replies := Broadcast(t.Context(), c, []policy.Member{{ID: "slow"}, {ID: "silent"}}, 3*time.Second, CallStatus, StatusRequest{}, nil)
		if replies[0].Err != nil || replies[1].Err == nil {
			t.Errorf("the slow member's error is %v, and the silent one's %v; want only the latter", replies[0].Err, replies[1].Err)
		}
	})
}

func TestBroadcastToSelfWithoutLocalAnswer(t *testing.T) {
	c := &Client{Self: func() string { return "m1" }, Silence: func(string) time.Duration { return 0 }}
	if r := Broadcast(t.Context(), c, []policy.Member{{ID: "m1"}}, time.Second, CallStatus, StatusRequest{}, nil)[0]; r.Err == nil {
		t.Errorf("reply = %+v, want an error", r)
	}
}

func TestWritesDoNotWaitForSlowEdges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Client{
			Self: func() string { return "m1" }, Silence: func(string) time.Duration { return 0 },
			Exchange: func(context.Context, string, string, any, any) error {
				time.Sleep(2 * WriteWait) // in virtual time
				return nil
			},
		}

		members := []policy.Member{{ID: "voter"}, {ID: "edge", Edge: true}}
		got := Broadcast(t.Context(), c.WaitingForEdges(WriteWait), members, ConfirmTimeout, callName, 0, nil)
		if got[0].Err != nil || got[1].Err != ErrSlow {
			t.Errorf("errors = %v and %v, want none for the voter and ErrSlow for the edge", got[0].Err, got[1].Err)
		}
		if got := Broadcast(t.Context(), c, members, ConfirmTimeout, callName, 0, nil); got[1].Err != nil {
			t.Errorf("an ordinary broadcast gives up on the edge: %v", got[1].Err)
		}
	})
}
