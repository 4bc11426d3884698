package stops

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// newService returns the service of the leader ns1, to which ns3 is silent. atPeer is what ns2 knows of ns3.
func newService(atPeer Contact, answers bool) *Service {
	s := nodetest.State(3)
	s.Members.Set("a", policy.Member{ID: "a", Node: "probe", Agent: true})

	return &Service{
		State:      func() *policy.State { return s },
		Served:     func() uint64 { return s.Index },
		Leaderless: func() time.Duration { return 0 },
		Peers: &rpc.Client{
			Self:    func() string { return "m1" },
			Leader:  func() policy.Member { return policy.Member{ID: "m1"} },
			Silence: func(id string) time.Duration { return map[string]time.Duration{"m3": time.Minute}[id] },
			Exchange: func(_ context.Context, _, _ string, _, out any) error {
				*out.(*map[string]Contact) = map[string]Contact{"m3": atPeer}
				return nil
			},
		},
		CheckStopped: func(context.Context, policy.Member, ...policy.Member) error {
			if answers {
				return apierr.Errorf(apierr.Conflict, "it answers")
			}
			return nil
		},
	}
}

func TestConfirmation(t *testing.T) {
	for _, tt := range []struct {
		names          string
		heard, answers bool
		want           string
	}{
		{names: "ns3 m3", want: "{[{m3 ns3 7}]} <nil>"},
		{names: "ns3", heard: true, want: "ns3 has not been silent"},
		{names: "ns3", answers: true, want: "still answers"},
		{names: "ns3", heard: true, answers: true, want: "ns3 is running"},
		{names: "ns3 ns1", want: "ns1 has not been silent"},
		{names: "ns3 ns9", want: "there is no node"},
		{names: "probe", want: "is an agent"},
	} {
		svc := newService(Contact{Heard: tt.heard, Served: 7}, tt.answers)
		if got := fmt.Sprint(svc.Confirmation(t.Context(), strings.Fields(tt.names))); !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %s, want %s", tt.names, got, tt.want)
		}
	}
}

func TestStopEnds(t *testing.T) {
	at := time.Now().Add(-time.Hour)
	confirmed := policy.Stop{Confirmed: &policy.StopConfirmation{At: at.UnixNano()}}
	shutdown := policy.Stop{Shutdown: &policy.Shutdown{At: at.UnixNano()}}

	for name, tt := range map[string]struct {
		stop          policy.Stop
		heard         time.Duration // after the statement
		answers, want bool
	}{
		"silent":                  {confirmed, -time.Minute, false, false},
		"heard again":             {confirmed, time.Second, false, true},
		"started while cut off":   {confirmed, -time.Minute, true, true},
		"still shutting down":     {shutdown, time.Second, false, false},
		"restarted while cut off": {shutdown, time.Second, true, true},
		"restarted":               {shutdown, time.Minute, false, true},
	} {
		svc, ended := newService(Contact{}, tt.answers), false
		svc.State().Stops.Set("m3", tt.stop)
		svc.Ages = func() map[string]units.Duration {
			return map[string]units.Duration{"m3": units.Duration(time.Since(at) - tt.heard)}
		}
		svc.Propose = func(_ context.Context, c change.Change) (policy.Outcome, error) {
			ended = c.Body == change.EndStop{ID: "m3"}
			return policy.Outcome{}, nil
		}

		svc.endHeard(t.Context())
		svc.endAnswering(t.Context())
		if ended != tt.want {
			t.Errorf("%s: ended = %v, want %v", name, ended, tt.want)
		}
		if ignored := svc.Of("m3") == nil; !tt.answers && ignored != tt.want {
			t.Errorf("%s: ignored before the commit = %v, want %v", name, ignored, tt.want)
		}
	}
}
