package sidecar

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/web/api"
)

// DrainsAtShutdown reports whether the sidecar takes its server out before the machine stops.
func (s *Sidecar) DrainsAtShutdown() bool { return s.cfg.Has(feed.JobRegister) || s.mayReboot.Load() }

// rebootDeparture returns the departure from the pools that the server stays in.
func (s *Sidecar) rebootDeparture() *departure {
	return &departure{name: s.id.Server, drain: func(ctx context.Context) (api.FleetDrain, error) {
		state, _, err := cmdutil.Decode[api.FleetDrain](cmdutil.ReadResponse(s.writes.DrainForReboot(ctx, api.RebootingServer{Server: s.id.Server})))
		return state, err
	}}
}

// keepReturning asks the cluster to end the drain of a reboot whenever a check-in finds one, until ctx is done.
func (s *Sidecar) keepReturning(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.rebooted:
		}

		server := api.RebootingServer{Server: s.id.Server, Uptime: time.Since(s.startedAt).Seconds()}
		result, _, err := cmdutil.Decode[api.FleetResult](cmdutil.ReadResponse(s.writes.ReturnFromReboot(ctx, server)))
		if ctx.Err() != nil {
			return
		}

		s.problems.set("return", "", explain(err))
		if err != nil {
			s.writes.PreferNext()
		} else if result.Changed {
			s.log.Info("the probes pass again, so the drain for the reboot has ended")
		}
	}
}
