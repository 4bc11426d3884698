package sidecar

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/web/api"
)

// The pause after a registration grows while they keep changing something, as when two machines claim one name.
const (
	maxRegisterPause = 5 * time.Minute
	calmAfter        = 2 * maxRegisterPause
)

// leftMarker returns the file that keeps a running sidecar from registering again, after meridian sidecar leave.
func (s *Sidecar) leftMarker() string { return filepath.Join(s.cfg.Directory(), "left") }

// stayRegistered registers the server, and does so again whenever a check-in finds it missing, until ctx is done.
func (s *Sidecar) stayRegistered(ctx context.Context) {
	if err := os.Remove(s.leftMarker()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.log.Warn("cannot remove a file", "error", err)
	}

	pause, changedAt := retryInterval, time.Time{}
	for {
		changed, err := s.registerUnlessLeft(ctx)
		if ctx.Err() != nil {
			return
		}

		s.problems.set("registration", feed.JobRegister, err)
		if time.Since(changedAt) > calmAfter {
			pause = retryInterval
		}

		next := retryInterval
		if changed {
			next, changedAt = pause, time.Now()
			pause = min(2*pause, maxRegisterPause)
			signal(s.problems.news)
		}
		if !wait(ctx, next, nil) {
			return
		}

		if err == nil {
			select {
			case <-ctx.Done():
				return
			case <-s.unregistered:
			}
		}
	}
}

// registerUnlessLeft registers the server, unless it has been told to leave.
func (s *Sidecar) registerUnlessLeft(ctx context.Context) (changed bool, _ error) {
	if _, err := os.Stat(s.leftMarker()); err == nil {
		return false, nil
	}

	return s.register(ctx, false, func(id string, result api.FleetResult) {
		if result.Changed {
			s.log.Info("registered", "endpoint", id)
		}
		for _, warning := range result.Warnings {
			s.log.Warn(warning)
		}
	})
}

// register adds the server to each of its pools, unless dryRun is set, and passes the results to report.
func (s *Sidecar) register(ctx context.Context, dryRun bool, report func(id string, result api.FleetResult)) (changed bool, all error) {
	devices, _ := net.Interfaces() // the identity can do without them
	machine := machineIdentity("/", devices)
	for _, pool := range s.cfg.Pools {
		server := api.FleetServer{Pool: pool, Name: s.id.Name, Addresses: s.id.Addresses, Machine: machine, DryRun: dryRun}
		result, _, err := cmdutil.Decode[api.FleetResult](cmdutil.ReadResponse(s.writes.RegisterServer(ctx, server)))
		if err != nil {
			s.writes.PreferNext()
			all = errors.Join(all, fmt.Errorf("cannot register in pool %s: %w", pool, explain(err)))
			continue
		}

		changed = changed || result.Changed
		report(policy.EndpointID(pool, s.id.Name), result)
	}
	return changed, all
}
