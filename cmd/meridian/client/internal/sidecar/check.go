package sidecar

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/accesslog"
	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/logfeed"
	"github.com/meridian-gtm/meridian/policy/feed"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	sampleBytes = 256 << 10 // of the end of a file
	sampleLines = 500       // of a journal

	// maxClockError is how far a server's clock may be from the nodes', for its counts to be used in a drain's verdict.
	maxClockError = 10 * time.Second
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
	orders, _, err := cli.Decode[api.SidecarOrders](cli.ReadResponse(c.s.reports.CheckInSidecar(ctx, report)))
	return orders, explain(err)
}

// Check tries a job, and returns what it found. running says whether the sidecar has been started.
func (c Checker) Check(ctx context.Context, job string, running bool) (string, error) {
	switch job {
	case feed.JobLogs:
		return c.checkLogs(ctx)
	case feed.JobClose:
		return c.checkClose(ctx)
	case feed.JobRegister:
		return c.checkRegistration(ctx, running)
	}
	return c.checkLoad(ctx)
}

// checkLogs checks that the logs can be read and understood, and that a node would accept their counts.
func (c Checker) checkLogs(ctx context.Context) (string, error) {
	var found []string
	for _, entry := range c.s.cfg.Logs {
		service, log := SplitLog(entry)
		res, err := cli.ReadResponse(c.s.reports.GetProbeTraits(ctx, &api.GetProbeTraitsParams{Service: service}))
		if err != nil {
			return "", explain(err)
		}
		if at, err := http.ParseTime(res.Header.Get("Date")); err == nil && time.Since(at).Abs() > maxClockError {
			return "", fmt.Errorf("this machine's clock differs from the node's by %v; run NTP on both", time.Since(at).Abs().Round(time.Second))
		}

		text, err := checkLog(ctx, log)
		if err != nil {
			return "", err
		}
		found = append(found, text)
	}
	return strings.Join(found, "; "), nil
}

// checkLog describes the last lines of a log, and returns an error if most of them are not understood.
func checkLog(ctx context.Context, log string) (string, error) {
	if log == logfeed.Stdin {
		return "standard input cannot be checked", nil
	}

	sample, err := readSample(ctx, log)
	if err != nil {
		return "", err
	}

	requests, unknown, example := 0, 0, ""
	for line := range strings.Lines(string(sample)) {
		switch _, err := accesslog.Parse(line); {
		case err == nil:
			requests++
		case errors.Is(err, accesslog.ErrFormat):
			unknown, example = unknown+1, line
		}
	}

	switch {
	case unknown > requests && !strings.HasPrefix(log, logfeed.JournalPrefix): // a journal has the server's other messages too
		return "", fmt.Errorf("%s: %w: %s", log, accesslog.ErrFormat, cli.QuoteExcerpt(example))
	case requests == 0:
		return log + " can be read, but has no request yet, so its format is not checked", nil
	}
	return log + " has requests in a known format", nil
}

// readSample returns the last whole lines of a file or a journal.
func readSample(ctx context.Context, log string) ([]byte, error) {
	if unit, ok := strings.CutPrefix(log, logfeed.JournalPrefix); ok {
		out, err := logfeed.JournalCommand(ctx, unit, sampleLines).Output()
		if err != nil {
			return nil, fmt.Errorf("cannot read the journal of %s: %w", unit, err)
		}
		return out, nil
	}

	follower, err := accesslog.Open(log) // it refuses a pipe, whose opening would block
	if err != nil {
		return nil, err
	}
	follower.Close()

	f, err := os.Open(log)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	_, err = f.Seek(-sampleBytes, io.SeekEnd)
	whole := err != nil // the file is shorter

	sample, err := io.ReadAll(io.LimitReader(f, sampleBytes))
	if !whole {
		_, sample, _ = bytes.Cut(sample, []byte("\n"))
	}
	return sample, err
}

// checkClose checks the web server's configuration, and reloads it.
func (c Checker) checkClose(ctx context.Context) (string, error) {
	web := c.s.cfg.Web()
	if err := web.Inspect(ctx); err != nil {
		return "", err
	}
	if web.IsToldToClose() {
		return "the web server has been told to close its connections, so it is not reloaded now", nil
	}
	if err := web.Rehearse(ctx); err != nil {
		return "", err
	}
	if err := web.KeepAlive(ctx); err != nil {
		return "", err
	}

	switch {
	case web.CanInspect():
		return "the line is in place, and " + web.Kind + " has reloaded", nil
	case web.Kind != "":
		return web.Kind + " has reloaded, but without --web-server-config, its line is not checked", nil
	}
	return "the command succeeds with MERIDIAN_CONNECTIONS=keep-alive", nil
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

// checkLoad checks that each log's rate belongs to one endpoint.
func (c Checker) checkLoad(ctx context.Context) (string, error) {
	var loads []api.SidecarLoad
	for _, entry := range c.s.cfg.Logs {
		service, _ := SplitLog(entry)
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
