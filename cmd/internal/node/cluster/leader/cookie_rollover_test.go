package leader

import (
	"bytes"
	"context"
	"log/slog"
	"net/netip"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/dnsserver/cookie"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// cookieCluster encodes and applies a leader's proposals as Raft would, and keeps the encoded log.
type cookieCluster struct {
	t     *testing.T
	state *policy.State
	now   int64
	log   bytes.Buffer
	steps []policy.CookieStep
}

func (f *cookieCluster) propose(_ context.Context, c change.Change) (policy.Outcome, error) {
	b, err := change.Encode(c)
	if err != nil {
		f.t.Fatal(err)
	}

	f.log.Write(b)
	if c, err = change.Decode(b); err != nil {
		f.t.Fatal(err)
	}

	next, out, err := change.Apply(f.state, f.state.Index+1, c)
	if err != nil || out.Refused != nil {
		f.t.Fatalf("applying %T: error %v, refusal %v; want neither", c.Body, err, out.Refused)
	}

	f.state = next
	if r, ok := c.Body.(change.RollCookies); ok {
		f.steps = append(f.steps, r.Step)
	}
	return out, nil
}

func newCookieCluster(t *testing.T) *cookieCluster {
	f := &cookieCluster{t: t, state: policy.NewState(), now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()}
	f.state.Cluster.ID = "c"
	return f
}

func (f *cookieCluster) leader(k *datadir.Dir) *CookieRoller {
	term := &Term{Actor: "node/ns1", State: func() *policy.State { return f.state }, Clock: func() int64 { return f.now }, Propose: f.propose, Log: slog.New(slog.DiscardHandler)}
	return &CookieRoller{Term: term, Seal: k.Seal}
}

// newTestCookieLoader returns a node's key loader, and a function that returns the keys it last put in use.
func newTestCookieLoader(k *datadir.Dir) (*CookieLoader, func() *cookie.Keys) {
	var keys *cookie.Keys
	return &CookieLoader{Unseal: k.Unseal, SetKeys: func(k *cookie.Keys) { keys = k }, Log: slog.New(slog.DiscardHandler)},
		func() *cookie.Keys { return keys }
}

// Over a week, no key signs for more than 26 hours, and two nodes one step apart accept each other's cookies. Two
// leaders take turns.
func TestCookieRollover(t *testing.T) {
	f := newCookieCluster(t)
	seal := datadir.RandomBytes(32)
	leaders := []*CookieRoller{f.leader(datadir.WithKey(seal)), f.leader(datadir.WithKey(seal))}
	ahead, aheadKeys := newTestCookieLoader(datadir.WithKey(seal))
	behind, behindKeys := newTestCookieLoader(datadir.WithKey(seal))
	signs, since := "", f.now
	client, asked := netip.MustParseAddr("192.0.2.1"), []byte("12345678")
	for end := f.now + int64(7*24*time.Hour); f.now < end; f.now += int64(time.Minute) {
		steps := len(f.steps)
		leaders[f.now/int64(time.Minute)%2].Roll(t.Context())
		if len(f.steps) == steps {
			continue
		}

		c := f.state.Cluster.Cookies
		ahead.Load(c)
		if behindKeys() != nil {
			for _, pair := range [][2]*cookie.Keys{{aheadKeys(), behindKeys()}, {behindKeys(), aheadKeys()}} {
				var reply, again [24]byte
				pair[0].Answer(&reply, asked, client, 1000)
				if !pair[1].Answer(&again, reply[:], client, 1001) {
					t.Fatalf("after %v a cookie of one node is not good on another", f.steps)
				}
			}
		}

		behind.Load(c)
		if c.Signing != signs {
			if age := time.Duration(f.now - since); signs != "" && (age > 26*time.Hour || age < 20*time.Hour) {
				t.Errorf("key %s signed for %v", signs, age)
			}
			signs, since = c.Signing, f.now
		}

		for _, k := range c.Keys {
			b, err := datadir.WithKey(seal).Unseal(policy.CookieSealName(k.ID), k.Sealed)
			if err != nil {
				t.Fatal(err)
			}

			if bytes.Contains(f.log.Bytes(), b) {
				t.Fatal("a cookie key is in the log in clear")
			}
			var state bytes.Buffer
			if err := change.WriteState(&state, f.state); err != nil || bytes.Contains(state.Bytes(), b) {
				t.Fatalf("a cookie key is in the state in clear, or: %v", err)
			}
		}
	}

	if n := len(f.steps); n < 18 || n > 24 {
		t.Errorf("in a week there were %d steps: %v", n, f.steps)
	}

	want := policy.CookieLearn
	for i, step := range f.steps[1:] {
		if step != want {
			t.Fatalf("step %d is %s: %v", i+1, step, f.steps)
		}
		want = map[policy.CookieStep]policy.CookieStep{policy.CookieLearn: policy.CookieSign, policy.CookieSign: policy.CookieForget, policy.CookieForget: policy.CookieLearn}[want]
	}
}

// A node that cannot unseal the keys leaves the server's own in place, and loads them once it can.
func TestLoaderWithoutClusterKey(t *testing.T) {
	f := newCookieCluster(t)
	seal := datadir.RandomBytes(32)
	f.leader(datadir.WithKey(seal)).Roll(t.Context())
	k := &datadir.Dir{}
	j, keys := newTestCookieLoader(k)
	j.Load(nil)
	j.Load(f.state.Cluster.Cookies)
	k.SetKey(datadir.RandomBytes(32))
	j.Load(f.state.Cluster.Cookies)

	if keys() != nil {
		t.Error("keys were put in use that cannot be opened")
	}

	k.SetKey(seal)
	j.Load(f.state.Cluster.Cookies)
	if keys() == nil {
		t.Error("the keys are not in use")
	}
}
