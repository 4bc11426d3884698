package hostnames

import (
	"context"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// ReplaceFailing commits the addresses that the latest lookups offer in place of stored ones that have begun to fail,
// and reports whether there were any. The leader calls it before it counts the votes, so that an endpoint does not go
// down for an address that its hostname has given up.
func (svc *Service) ReplaceFailing(ctx context.Context, d *leader.Term, list *vantage.CheckList, reports []health.VantageReport) bool {
	latest := svc.latest.Load()
	if latest == nil || latest.term != d {
		return false
	}

	s := d.State()
	var replaced []policy.Resolution
	for name, failing := range failingAddresses(s, list, reports) {
		was, _ := s.Resolutions.Get(name.Key())
		if next, _ := health.ResolveFailing(was, latest.lookups[name], failing, d.Clock()); !slices.Equal(next.Addresses, was.Addresses) {
			replaced = append(replaced, next)
		}
	}
	if len(replaced) == 0 {
		return false
	}

	d.TryCommit(ctx, change.RecordResolutions{Resolutions: replaced[:min(len(replaced), maxResolved)]})
	return true
}

// failingAddresses returns, by external hostname, the stored addresses whose latest probes fail at most vantages. It
// leaves out a family that has never passed at an endpoint that is up, because that may be behind a firewall.
func failingAddresses(s *policy.State, list *vantage.CheckList, reports []health.VantageReport) map[dnszone.Name][]netip.Addr {
	failing := map[dnszone.Name][]netip.Addr{}
	for at := range list.Checks {
		c := &list.Checks[at]
		if !c.Address.IsValid() || !mostFail(reports, at) {
			continue
		}

		check, _ := policy.SplitCheckID(c.ID)
		if v, _ := s.Verdicts.Get(check); v.Status == policy.Up && !v.FamilyPassed(c.Address) {
			continue
		}

		if _, e, err := find.Endpoint(s, c.Endpoint); err == nil {
			if r, ok := s.ResolutionOf(e); ok && !slices.Contains(failing[r.Name], c.Address) {
				failing[r.Name] = append(failing[r.Name], c.Address)
			}
		}
	}
	return failing
}

// mostFail reports whether the latest probe of the check at a position has failed at most of the vantages that send it.
func mostFail(reports []health.VantageReport, at int) bool {
	probing, failing := 0, 0
	for _, r := range reports {
		o := &r.Opinions[at]
		if r.Abstaining || r.Age > health.DefaultFreshFor || o.Key == 0 || o.Cause == monitor.CauseNotSent {
			continue
		}

		probing++
		if recovers := o.Status == policy.Down && o.Against > 0; o.Cause != monitor.CauseNone && !recovers {
			failing++
		}
	}
	return 2*failing > probing
}
