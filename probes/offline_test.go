package probes

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// fakeNetwork is a dialer without sockets. An address connects if it is true in up, fails if it is false, and hangs if
// it is missing.
type fakeNetwork struct {
	mu    sync.Mutex
	up    map[string]bool
	tries map[string]int
}

func (n *fakeNetwork) dial(ctx context.Context, _, address string) (net.Conn, error) {
	n.mu.Lock()
	up, known := n.up[address]
	n.tries[address]++
	n.mu.Unlock()

	switch {
	case !known:
		<-ctx.Done()
		return nil, ctx.Err()
	case !up:
		return nil, errors.New("made up")
	}

	ours, theirs := net.Pipe()
	ours.Close()
	return theirs, nil
}

func (n *fakeNetwork) set(up bool, addresses ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, a := range addresses {
		n.up[a] = up
	}
}

func newReferences(t *testing.T, n *fakeNetwork, cfg ReferencesConfig) *References {
	t.Helper()
	cfg.Rand = fixedRand(0.5)
	r, err := NewReferences(cfg)
	if err != nil {
		t.Fatal(err)
	}
	r.dial = n.dial
	return r
}

// withRunning runs r until f returns. Call it in a synctest bubble.
func withRunning(t *testing.T, r *References, f func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- r.Run(ctx) }()
	f()
	cancel()
	if err := <-done; err != nil {
		t.Errorf("Run: %v", err)
	}
}

func wantAbstaining(t *testing.T, r *References, want bool, when string) {
	t.Helper()
	synctest.Wait()
	if got := r.Abstaining(); got != want {
		t.Errorf("%s: abstaining is %v", when, got)
	}
}

func TestAbstainsWhenNothingAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &fakeNetwork{up: map[string]bool{"b:7300": true, "c:7300": true}, tries: map[string]int{}}
		sampled, ok := 4, 0
		r := newReferences(t, n, ReferencesConfig{Answers: func() (int, int) { return sampled, ok }})
		r.SetPeers("", peersAt("b:7300", "tcp://c:7300"))
		wantAbstaining(t, r, false, "before the first attempt")

		withRunning(t, r, func() {
			time.Sleep(2 * time.Second)
			wantAbstaining(t, r, false, "the members answer, no endpoint does")
			n.set(false, "b:7300")
			time.Sleep(2 * time.Second)
			wantAbstaining(t, r, false, "one member answers")
			n.set(false, "c:7300")
			time.Sleep(2 * time.Second)
			wantAbstaining(t, r, true, "nobody answers")
			ok = 1
			wantAbstaining(t, r, false, "one endpoint answers")
			ok = 0
			wantAbstaining(t, r, true, "nobody again")
			r.SetPeers("", peersAt("b:7300", "c:7300", "d:7300"))
			wantAbstaining(t, r, false, "a member that was not tried yet")
			time.Sleep(3 * time.Second)
			wantAbstaining(t, r, true, "the new member hangs")
			n.set(true, "d:7300")
			time.Sleep(3 * time.Second)
			wantAbstaining(t, r, false, "the new member answers")
		})

		if got := n.tries["b:7300"]; got < 11 || got > 13 {
			t.Errorf("%d attempts in 12 s", got)
		}
	})
}

func TestConfiguredReferencesReplaceDefaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &fakeNetwork{up: map[string]bool{"192.0.2.7:443": false, "b:7300": true}, tries: map[string]int{}}
		r := newReferences(t, n, ReferencesConfig{Targets: []string{"tcp://192.0.2.7:443"}, Answers: func() (int, int) { return 5, 5 }})
		r.SetPeers("", peersAt("b:7300"))

		withRunning(t, r, func() {
			time.Sleep(2 * time.Second)
			wantAbstaining(t, r, true, "the configured target fails, whatever else answers")
			n.set(true, "192.0.2.7:443")
			time.Sleep(time.Second)
			wantAbstaining(t, r, false, "it answers")
		})

		if n.tries["b:7300"] != 0 {
			t.Error("a member was tried although targets are configured")
		}
	})
}

func TestOtherRegionsReplaceDeadReferences(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var endpointReplies atomic.Bool
		n := &fakeNetwork{up: map[string]bool{"gone:443": false, "near:7300": true, "far:7300": true}, tries: map[string]int{}}
		r := newReferences(t, n, ReferencesConfig{
			Targets: []string{"tcp://gone:443"}, Distant: func(context.Context) bool { return endpointReplies.Load() },
		})
		r.SetPeers("eu", []policy.Member{{Cluster: "near:7300", Region: "eu"}, {Cluster: "far:7300", Region: "us"}})

		withRunning(t, r, func() {
			time.Sleep(2 * time.Second)
			wantAbstaining(t, r, false, "a peer in another region answers")
			n.set(false, "far:7300")
			time.Sleep(10 * time.Second)
			wantAbstaining(t, r, true, "only its own region answers")
			endpointReplies.Store(true)
			time.Sleep(2 * time.Second)
			wantAbstaining(t, r, false, "an endpoint in another region answers")
		})

		var a policy.Alarms
		r.AddNotes(&a)
		if all := a.Coded; len(all) != 1 || len(a.Warnings) > 0 || !strings.Contains(all[0].Text, "gone:443") {
			t.Errorf("the alarms are %+v, want only a note about the target", all)
		}
	})
}

func TestOnlyOtherRegionsAreDistant(t *testing.T) {
	w := newTestProber(t, Config{})
	checks := makeChecks(2)
	checks[0].Region = "eu"
	w.SetChecks(checks)

	for region, want := range map[string]bool{"us": true, "eu": false, "": false} {
		if got := w.AnyDistantReplies(t.Context(), region, nil); got != want {
			t.Errorf("from the region %q, AnyDistantReplies returns %v", region, got)
		}
	}
}

func TestAbstainingWithoutReferences(t *testing.T) {
	n := &fakeNetwork{tries: map[string]int{}}
	if newReferences(t, n, ReferencesConfig{}).Abstaining() {
		t.Error("no targets at all, and it abstains")
	}
	if newReferences(t, n, ReferencesConfig{Answers: func() (int, int) { return 0, 0 }}).Abstaining() {
		t.Error("no check was probed yet, and it abstains")
	}
	if !newReferences(t, n, ReferencesConfig{Answers: func() (int, int) { return 2, 0 }}).Abstaining() {
		t.Error("every check fails, and there is nothing else")
	}
}

func TestBadReferences(t *testing.T) {
	_, err := NewReferences(ReferencesConfig{Targets: []string{"tcp://192.0.2.7:443", "192.0.2.7:443", "udp://a:1", "tcp://a", "tcp://:1"}})
	var e *apierr.Error
	if !errors.As(err, &e) || e.Kind != apierr.Invalid || len(e.Problems) != 4 {
		t.Errorf("NewReferences() = %v, want an Invalid error with 4 problems", err)
	}
}

// On a real socket, with the production dialler.
func TestReferenceOverTCP(t *testing.T) {
	r, err := NewReferences(ReferencesConfig{Targets: []string{"tcp://" + serveTCP(t, func(net.Conn) {})}})
	if err != nil {
		t.Fatal(err)
	}

	r.tryAll(t.Context())
	if r.Abstaining() {
		t.Error("a listening target did not answer")
	}

	r.targets[0].address = closedAddr(t)
	r.tryAll(t.Context())
	if !r.Abstaining() {
		t.Error("a closed port answered")
	}
}

// peersAt returns members whose regions are unknown, with the given cluster addresses.
func peersAt(addresses ...string) (members []policy.Member) {
	for _, a := range addresses {
		members = append(members, policy.Member{Cluster: a})
	}
	return members
}
