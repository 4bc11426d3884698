package sidecar

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/web/api"
)

// A Checker tries the jobs of a sidecar, beside one that may be running. It records nothing in the cluster.
type Checker struct{ s *Sidecar }

// NewChecker returns a checker for valid settings.
func NewChecker(cfg Config) (Checker, error) {
	s, err := New(cfg, slog.New(slog.DiscardHandler))
	if err == nil {
		s.id, err = cfg.Identity()
	}
	return Checker{s}, err
}

// Admission returns an error if the cluster would refuse the server's registration or reports, and otherwise any warnings.
func (c Checker) Admission(ctx context.Context) (warnings []string, _ error) {
	_, err := c.s.register(ctx, true, func(_ string, result api.FleetResult) { warnings = append(warnings, result.Warnings...) })
	if err != nil {
		return nil, err
	}

	if _, err := c.checkIn(ctx, nil); err != nil && !(isUnknownServer(err) && c.s.cfg.Has(feed.JobRegister)) {
		return nil, err
	}
	return warnings, nil
}

// checkIn makes a check-in that is not recorded.
func (c Checker) checkIn(ctx context.Context, loads []api.SidecarLoad) (api.SidecarOrders, error) {
	report := api.SidecarReport{Server: c.s.id.Server, Loads: loads, DryRun: true}
	orders, _, err := cmdutil.Decode[api.SidecarOrders](cmdutil.ReadResponse(c.s.reports.CheckInSidecar(ctx, report)))
	return orders, c.s.explainCheckIn(err)
}

// A Finding is what the check of a job has found.
type Finding struct {
	Text     string   `json:"text"`
	Doubtful bool     `json:"doubtful,omitempty"` // no step has failed, but the job does not have its effect
	Warnings []string `json:"warnings,omitempty"` // what should be changed

	doubt error // the error that Text is from, if there is one
}

// withDoubt returns the finding for a job that has no effect.
func (f Finding) withDoubt(err error) Finding {
	f.Text, f.Doubtful, f.doubt = err.Error(), true, err
	return f
}

// Check takes the steps of a job that can fail, and returns what it found. running says whether the sidecar has been started.
func (c Checker) Check(ctx context.Context, job string, running bool) (f Finding, err error) {
	switch job {
	case feed.JobLogs:
		return c.checkLogs(ctx, false)
	case feed.JobClose:
		return c.checkClose(ctx, false)
	case feed.JobRegister:
		f.Text, err = c.checkRegistration(ctx, running)
	default:
		f.Text, err = c.checkLoad(ctx)
	}
	return f, err
}

// Try is like Check for the jobs logs and close, but also sends the server requests to see their effect.
func (c Checker) Try(ctx context.Context, job string) (f Finding, err error) {
	switch {
	case job == feed.JobLogs:
		return c.checkLogs(ctx, true)
	case job != feed.JobClose || !c.s.cfg.Has(job):
		return f, fmt.Errorf("the sidecar cannot try the job %q", job)
	case !c.s.running:
		return c.checkClose(ctx, true)
	}

	ran := c.s.closer.interrupt(ctx, func() error {
		f, err = c.checkClose(ctx, true)
		return f.doubt
	})
	if !ran {
		return f, ctx.Err()
	}
	return f, err
}

// Reboot reports whether the cluster lets the server drain itself for a reboot, and returns why not in some pool, or "".
func (c Checker) Reboot(ctx context.Context) (allowed bool, problem string) {
	orders, _ := c.checkIn(ctx, nil) // Admission reports the error
	return orders.MayReboot, orders.RebootProblem
}

// checkRegistration waits until a running sidecar has registered.
func (c Checker) checkRegistration(ctx context.Context, running bool) (string, error) {
	if !running {
		return "the cluster would accept the server", nil
	}

	ctx, cancel := context.WithTimeout(ctx, 2*writeTimeout)
	defer cancel()

	for {
		orders, err := c.checkIn(ctx, nil)
		if err == nil && c.s.isListed(orders.Endpoints) && !orders.Leaving {
			return "the server is registered, and gets clients once its probes pass", nil
		}
		if !wait(ctx, time.Second/2, nil) {
			return "", errors.New("the sidecar has not registered yet, and keeps trying; see journalctl -u meridian-sidecar")
		}
	}
}

// checkLoad checks that each service's rate belongs to one endpoint.
func (c Checker) checkLoad(ctx context.Context) (string, error) {
	var loads []api.SidecarLoad
	_, services := c.s.cfg.splitLogs()
	for _, service := range services {
		loads = append(loads, api.SidecarLoad{Service: service, Rate: new(0.0)})
	}

	switch orders, err := c.checkIn(ctx, loads); {
	case isUnknownServer(err):
		return "it can be checked only once the server is registered", nil
	case err != nil:
		return "", err
	case orders.LoadProblem != "":
		return "", errors.New(orders.LoadProblem)
	}
	return "the cluster accepts the rate of requests as the server's load", nil
}
