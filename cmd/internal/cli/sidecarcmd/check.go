package sidecarcmd

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// service returns the sidecar that may be running with the settings.
func (s *setup) service() sidecar.Service { return sidecar.Service{Config: s.Config} }

// awaitService waits for some time until another sidecar answers than before a restart.
func (s *setup) awaitService(ctx context.Context, before sidecar.Hello) {
	for deadline := time.Now().Add(startTimeout); time.Now().Before(deadline) && ctx.Err() == nil; time.Sleep(startPoll) {
		if now, err := s.service().Hello(ctx); err == nil && now.Process != before.Process {
			return
		}
	}
}

// check tries each job, and returns an error if a step of one fails. running says whether the unit runs the sidecar.
func (s *setup) check(ctx context.Context, checker sidecar.Checker, running bool) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGHUP, os.Interrupt) // a check undoes its changes
	defer stop()

	_, silent := s.service().Hello(ctx)
	inService := (running && silent == nil) || s.service().IsCurrent(ctx)
	switch {
	case inService:
		s.say("\nChecking the jobs in the running sidecar:")
	case running:
		s.say("\nwarning: the service does not answer, so it may find something else than this shell; see journalctl -u %s", unit)
		s.say("Checking the jobs:")
	default:
		s.say("\nChecking the jobs from this shell, because no sidecar runs with these settings yet. Run this again once it does.")
	}

	jobs := s.Jobs()
	if i := slices.Index(jobs, feed.JobRegister); i >= 0 { // the others need the server's services
		jobs = slices.Insert(slices.Delete(jobs, i, i+1), 0, feed.JobRegister)
	}

	var failed []string
	for _, job := range jobs {
		found, err := s.checkJob(ctx, checker, job, running, inService)
		if err != nil {
			failed = append(failed, job)
		}
		s.showFinding(job, found, err)
	}

	if s.reboots || s.Has(feed.JobRegister) {
		s.showEarlyUnits(ctx)
	}
	if failed != nil {
		return fmt.Errorf("the sidecar is set up, but not all jobs work yet (%s); correct that, and run this again to check", strings.Join(failed, ", "))
	}
	return nil
}

// checkJob checks one job. One that fails only in the running sidecar is doubtful.
func (s *setup) checkJob(ctx context.Context, checker sidecar.Checker, job string, running, inService bool) (sidecar.Finding, error) {
	switch {
	case job != feed.JobLogs && job != feed.JobClose:
		return checker.Check(ctx, job, running)
	case !inService:
		return checker.Try(ctx, job)
	}

	found, failure := s.service().Try(ctx, job)
	if failure == nil {
		return found, nil
	}

	found, err := checker.Check(ctx, job, running)
	found.Text = fmt.Sprintf("it works in this shell, but fails in the running sidecar: %v; see what restricts that with systemctl cat %s", failure, unit)
	found.Doubtful = true
	return found, err
}

// showFinding prints the result of a job's check.
func (s *setup) showFinding(job string, found sidecar.Finding, err error) {
	switch {
	case err != nil:
		s.say("  %-10s FAILS: %v", job, err)
	case found.Doubtful:
		s.say("  %-10s warning: %s", job, found.Text)
	default:
		s.say("  %-10s ok: %s", job, found.Text)
	}

	for _, warning := range found.Warnings {
		s.say("  %-10s warning: %s", "", warning)
	}
}

// showEarlyUnits warns of the units that a shutdown would stop before the drain has ended.
func (s *setup) showEarlyUnits(ctx context.Context) {
	if !hasUnit(ctx, s.file) {
		return
	}

	switch units, err := earlyUnits(ctx); {
	case err != nil:
		s.say("\nwarning: cannot tell whether your application outlasts the drain at shutdown: %v", err)
	case units != nil:
		s.say("\nwarning: at shutdown, these units stop before the clients have left: %s.", strings.Join(units, ", "))
		s.say("If they serve those, add these lines with sudo systemctl edit %s:\n\n  [Unit]\n  After=%s", unit, strings.Join(units, " "))
	}
}
