package pathmtu

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

func TestBlackHole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const hostDown = 0
		var mtu atomic.Int64
		other := policy.Member{ID: "m2", Node: "ns2"}
		c := &Checker{
			Others: func() []policy.Member { return []policy.Member{other} },
			Sender: peer.SenderFunc(func(ctx context.Context, _, _ string, body []byte) ([]byte, error) {
				switch mtu := mtu.Load(); {
				case mtu == hostDown:
					return nil, &net.OpError{Op: "dial", Err: context.DeadlineExceeded}
				case len(body) > int(mtu):
					<-ctx.Done()
					return nil, ctx.Err()
				}
				return nil, apierr.Errorf(apierr.NotFound, "the node is starting")
			}),
		}
		go c.Run(t.Context())

		for _, step := range []struct {
			what          string
			mtu           int64
			wait, silence time.Duration
			alarm         bool
		}{
			{"a host that is down", hostDown, time.Minute, 0, false},
			{"a tunnel", 1400, 30 * time.Second, 0, true},
			{"a frozen process", 1, time.Minute, time.Minute, false},
			{"a repaired link", jumboSize, 10 * time.Second, 0, false},
			{"jumbo frames", 8500, 3 * time.Minute, 0, true},
		} {
			mtu.Store(step.mtu)
			time.Sleep(step.wait)

			var a policy.Alarms
			own := rpc.Reply[rpc.StatusReply]{Node: "ns1", Value: rpc.StatusReply{Stalled: c.Stalled()}}
			AddAlarm([]rpc.Reply[rpc.StatusReply]{own, {Member: other}}, func(string) time.Duration { return step.silence }, &a)
			if got := strings.Join(a.Warnings, ""); strings.Contains(got, "between ns1 and ns2") != step.alarm {
				t.Errorf("%s: the alarm is %q; want one: %v", step.what, got, step.alarm)
			}
		}
	})
}
