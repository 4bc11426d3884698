package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// The time that one apply spends on trials. Updates have their own, because only they can break a working service.
const (
	creationTrials = 5 * time.Second
	updateTrials   = 15 * time.Second

	trialTimeout = 25 * time.Second // for one trial
)

// A trialBudget lets tried writes take turns until its time is spent. Two at once could each count on the servers that
// the other breaks.
type trialBudget struct {
	total time.Duration
	left  chan time.Duration // empty during a turn
}

func newTrialBudget(total time.Duration) trialBudget {
	b := trialBudget{total, make(chan time.Duration, 1)}
	b.left <- total
	return b
}

// take waits for a turn, and returns the function that ends it. It returns nil if the time is spent or ctx is done.
func (b trialBudget) take(ctx context.Context) (end func()) {
	select {
	case left := <-b.left:
		if left > 0 {
			start := time.Now()
			return func() { b.left <- left - time.Since(start) }
		}
		b.left <- left
	case <-time.After(b.total): // the turns of others have spent it
	case <-ctx.Done():
	}
	return nil
}

// await is like take, but neither needs time nor spends it.
func (b trialBudget) await(ctx context.Context) (end func()) {
	select {
	case left := <-b.left:
		return func() { b.left <- left }
	case <-ctx.Done():
		return nil
	}
}

// isTried reports whether a write can give a service new checks or servers, or leave it with only those. Nothing uses a
// monitor, a pool or a template when it is created, so its checks are tried with the service that comes to use it.
func (r *managedResource) isTried(w *write) bool {
	switch r.Name {
	case "endpoint":
		return !w.deletes() || w.replaces
	case "service":
		return !w.deletes()
	case "monitor", "pool", "template":
		return !w.deletes() && !w.creates()
	}
	return false
}

// sendTried makes a write, unless the cluster's trial of its health checks refuses it.
func (r *managedResource) sendTried(ctx context.Context, w *write, private privateState, diags *diag.Diagnostics) error {
	s := r.session
	send := func() error {
		return finishDespiteInterrupt(ctx, func(ctx context.Context) error { return r.send(ctx, w) })
	}
	if s.noProbe || !r.isTried(w) {
		return send()
	}

	take := s.updateTrials.take
	if w.creates() {
		take = s.creationTrials.take
	} else if w.deletes() { // nothing is probed unless the service is left without a server that is known to work
		take = s.updateTrials.await
	}

	warning := "This apply has used up its time for trials, so further changes go ahead untried. `meridian status` shows the servers' health."
	if end := take(ctx); end != nil {
		defer end()

		trial, err := r.try(ctx, w)
		if trial.Refusal != "" {
			noteRefusal(ctx, w, private, diags)
			return errors.New("nothing was changed, because " + trial.Refusal + "\n" + failedChecks(trial) + "\n\n" + trialAdvice)
		}
		if err != nil || trial.Total > 0 {
			s.replacing.Store(true)
		}

		warning = trialWarning(trial, err)
		if w.successor != nil || (w.deletes() && refusedAs(err, "not-found")) { // a successor is tried again when it is created
			warning = ""
		}
	} else {
		s.replacing.Store(true)
	}

	if err := send(); err != nil || warning == "" {
		return err
	}
	if _, shown := s.warned.LoadOrStore(warning, true); !shown {
		diags.AddWarning(fmt.Sprintf("The change to %s %s goes ahead with health checks that have not passed", r.Text, w.id), warning)
	}
	return nil
}

const trialAdvice = "Terraform changes one resource at a time, and each step is tried by itself. " +
	"To apply the change anyway, set no_probe = true in the provider block."

// try has the nodes try the health checks of a write.
func (r *managedResource) try(ctx context.Context, w *write) (trial api.Trial, _ error) {
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()

	items, err := r.store.(batchStore).items(ctx, r.session, w)
	if err != nil {
		return trial, err
	}

	if w.successor != nil {
		items = append(items, w.successor)
	}
	for _, item := range items { // the write checks the revision, and is repeated if it was overtaken
		delete(item.(tfconfig.Object), "ifMatch")
	}
	body, err := json.Marshal(tfconfig.Object{"changes": items})
	if err != nil {
		return trial, err
	}

	params := &api.ProbeChangesParams{XTrial: "quick"}
	if w.replaces || r.session.replacing.Load() {
		params.XTrial = "replacement"
	}

	res, err := r.session.ProbeChangesWithBody(ctx, params, "application/json", bytes.NewReader(body))
	err = decode(res, err, &trial)
	if errors.Is(err, errInterrupted) { // after a real interrupt, nothing is written, and so nothing is shown
		err = fmt.Errorf("no result came within %v", trialTimeout)
	}
	return trial, err
}

// trialWarning describes a trial that has failed with err, or that did not pass but refuses nothing. Otherwise it returns "".
func trialWarning(trial api.Trial, err error) string {
	switch {
	case err != nil:
		return "The health checks could not be tried: " + err.Error()
	case trial.Ok && len(trial.Warnings) == 0:
		return ""
	}
	return strings.Join(slices.Concat([]string{trial.Summary}, trial.Warnings), "; ") + ".\n" + failedChecks(trial)
}

// failedChecks returns a line for each check that did not pass. Each begins with a line break.
func failedChecks(trial api.Trial) (text string) {
	for _, c := range trial.Checks {
		if c.Result != policy.TrialPassed {
			text += fmt.Sprintf("\n  %s at %s: %s (%s)", c.Check, c.Destination, c.Result, c.Detail)
		}
	}
	return text
}
