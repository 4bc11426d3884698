package dnssec

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

func TestAgreedClock(t *testing.T) {
	const h = time.Hour
	for name, c := range map[string]struct {
		clocks      []time.Duration
		known, want time.Duration
	}{
		"this node is wrong":        {[]time.Duration{0, h, h}, 0, h},
		"a peer is wrong":           {[]time.Duration{0, h, 0}, h, 0},
		"one of two has jumped":     {[]time.Duration{0, -h}, 0, 0},
		"this of two has jumped":    {[]time.Duration{0, -h}, -h, -h},
		"round trips are not exact": {[]time.Duration{0, time.Millisecond, time.Millisecond}, 0, 0},
	} {
		if got := agreedClock(c.clocks, c.known); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// A signingClock is a Server that only remembers its signing time.
type signingClock struct {
	Server
	set time.Time
}

func (c *signingClock) SetSigningTime(at time.Time) { c.set = at }

func (c *signingClock) SigningTime() time.Time { return c.set }

// A node that starts alone distrusts its wall clock only if that has gone back, and not because the cluster's is ahead.
func TestSigningTimeOfLoneNode(t *testing.T) {
	for saved, wantSet := range map[time.Duration]bool{0: true, -2 * time.Hour: false} {
		synctest.Test(t, func(t *testing.T) {
			s := policy.NewState()
			s.Clock = time.Now().Add(2 * time.Hour).UnixNano()
			s.Signings.Set("example.com", zonesign.Signing{})

			server := new(signingClock)
			svc := &Service{
				State: func() *policy.State { return s }, DNS: server, Wall: time.Now, SavedAhead: saved,
				Others: func() []policy.Member { return []policy.Member{{ID: "m2"}} },
				Peers: &rpc.Client{
					Self:     func() string { return "m1" },
					Silence:  func(string) time.Duration { return 0 },
					Exchange: func(context.Context, string, string, any, any) error { return errors.New("unreachable") },
				},
			}

			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()

			_ = svc.RunClock(ctx) // always nil
			if isSet := !server.set.IsZero(); isSet != wantSet {
				t.Errorf("with a saved offset of %v: got the signing time %v, want one=%v", saved, server.set, wantSet)
			}
		})
	}
}
