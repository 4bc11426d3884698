package rpc

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

func TestGatherAsksThroughTheLeader(t *testing.T) {
	leader, target := policy.Member{ID: "m2", Cluster: "leader"}, policy.Member{ID: "m3", Cluster: "target"}
	s := policy.NewState()
	s.Members.Set(target.ID, target)

	for name, tt := range map[string]struct {
		silence, atLeader time.Duration // the target's
		call, want        string
	}{
		"a cut link":         {time.Minute, 0, "window", "echo"},
		"a link cut one way": {0, 0, "window", "echo"},
		"a dead node":        {time.Minute, time.Minute, "window", ""},
		"a call that writes": {time.Minute, 0, "announce", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			forwarder := Forwarder{
				State:   func() *policy.State { return s },
				Allowed: func(name string) bool { return name == "window" },
				Peers: &Client{
					Self:    func() string { return leader.ID },
					Silence: func(string) time.Duration { return tt.atLeader },
					Exchange: func(_ context.Context, _, _ string, in, out any) error {
						return json.Unmarshal(in.(json.RawMessage), out)
					},
				},
			}

			c := &Client{
				Self:    func() string { return "m1" },
				Leader:  func() policy.Member { return leader },
				Silence: func(id string) time.Duration { return map[string]time.Duration{target.ID: tt.silence}[id] },
				Exchange: func(ctx context.Context, addr, _ string, in, out any) error {
					if addr != leader.Cluster {
						<-ctx.Done()
					}
					if err := ctx.Err(); err != nil {
						return err
					}

					reply, err := forwarder.Serve(ctx, "m1", in.(forwarded))
					if err != nil {
						return err
					}
					return json.Unmarshal(reply, out)
				},
			}

			r := Gather(t.Context(), c, []policy.Member{target}, time.Second, peer.Call[string, string]{Name: tt.call}, "echo", nil)[0]
			if r.ID != target.ID || r.Value != tt.want || (r.Err == nil) != (tt.want != "") {
				t.Errorf("%s: got %q and %v from %s, want %q", name, r.Value, r.Err, r.ID, tt.want)
			}
		})
	}
}
