package transfers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// Verdicts wait while an entry is applied, so no entry may evaluate every service.
func TestMassFailureReachesSecondariesInBoundedEntries(t *testing.T) {
	const services = 2*maxStaleListed + 1
	old := nodetest.State(1)
	old.Feature, old.Zones = feature.Latest, nodetest.StateWithZone(t, 1).Zones
	s := old.Clone()
	s.ZoneTransfers.Set("all", policy.Object[policy.ZoneTransfer]{Spec: policy.ZoneTransfer{Name: "all", Zones: []dnszone.Name{dnszone.MustName("example.test")}, FollowHealth: true}})
	for i := range services {
		svc := policy.Service{Name: dnszone.MustName(fmt.Sprintf("s%d.example.test", i)), Steer: policy.Steering{Pool: "web"}}
		s.Services.Set(svc.ID(), policy.Object[policy.Service]{Spec: svc})
	}
	edition.UpdateSerials(old, s)
	s = nodetest.WithVerdicts(s, map[string]policy.Status{"web/a@tcp": policy.Down, "web/b@tcp": policy.Up})

	synctest.Test(t, func(t *testing.T) {
		var sizes []int
		term := &leader.Term{State: func() *policy.State { return s }, Log: nodetest.DiscardLog()}
		term.Propose = func(_ context.Context, c change.Change) (o policy.Outcome, err error) {
			sizes = append(sizes, len(c.Body.(change.RaiseSerials).Services))
			if len(sizes) == 2 {
				return o, errors.New("no quorum")
			}
			s, o, err = change.Apply(s, s.Index+1, c)
			return o, err
		}

		ctx, cancel := context.WithTimeout(t.Context(), 10*leader.VerdictSlot)
		defer cancel()
		RaiseSerials(ctx, term, time.Now, func(context.Context) {})

		want := []int{maxStaleListed, maxStaleListed, maxStaleListed, 1}
		if !slices.Equal(sizes, want) {
			t.Errorf("the entries name %v services, want %v", sizes, want)
		}
		if stale := edition.StaleServices(nil, s); len(stale) > 0 {
			t.Errorf("%d services are still stale", len(stale))
		}
	})
}
