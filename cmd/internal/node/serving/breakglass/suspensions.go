package breakglass

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// A suspension takes one of the cluster's drains out of force on this node.
type suspension struct {
	ID     string    `json:"id"`
	Target string    `json:"target"`
	Until  time.Time `json:"until"`
}

// warning describes the suspension for the cluster status.
func (s suspension) warning() string {
	return fmt.Sprintf("only this node ignores the drain of %s (%s), until it catches up or until %s; end it cluster-wide (meridian undrain %[2]s), or it will apply again",
		s.Target, s.ID, s.Until.UTC().Format(time.RFC3339))
}

// CanSuspend reports whether the node is behind, so that Suspend may be used.
func (ctl *Controller) CanSuspend() bool { return ctl.Leader() == "" }

// ServedState returns the state whose drains can be suspended.
func (ctl *Controller) ServedState() *policy.State { return ctl.State() }

// TokenFile returns the path of the break-glass token.
func (ctl *Controller) TokenFile() string {
	path := ctl.Dir.Path(datadir.BreakGlassTokenFile)
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}

// Suspend takes one of the cluster's drains out of force on this node, until the node catches up or the returned time.
func (ctl *Controller) Suspend(ctx context.Context, id string) (until time.Time, err error) {
	state := ctl.State()
	drain, ok := state.Controls.Get(id)
	eased := snapshot.Local{Suspended: []string{id}}

	switch {
	case ctl.Witness:
		return until, ctl.witnessError()
	case !ctl.CanSuspend():
		return until, apierr.Errorf(apierr.Conflict, "this node is up to date, so end %s with an operator token (meridian undrain %[1]s)", id)
	case !ok:
		return until, apierr.Errorf(apierr.NotFound, "this node knows no drain %q; list them with meridian get drains", id)
	case drain.Action != policy.Drain:
		return until, apierr.Errorf(apierr.Invalid, "%s is a %s, and the break-glass token can suspend only drains; lift it with an operator token", id, drain.Action)
	case eased.Apply(state).Controls.Has(id):
		return until, apierr.Errorf(apierr.Conflict, "suspending %s could move the database writers of %s; undrain it with an operator token", id, drain.Target)
	}

	ctl.changeMu.Lock()
	defer ctl.changeMu.Unlock()

	list := ctl.suspensions()
	at := slices.IndexFunc(list, func(s suspension) bool { return s.ID == id })
	if at < 0 {
		at = len(list)
		list = append(list, suspension{ID: id, Target: drain.Target, Until: ctl.Now().Add(time.Duration(policy.LocalDrainLife))})
	}

	ctl.setSuspensions(list)
	return list[at].Until, ctl.set(ctx, ctl.all())
}

// Suspended returns the IDs of the suspended drains.
func (ctl *Controller) Suspended() (ids []string) {
	for _, s := range ctl.suspensions() {
		ids = append(ids, s.ID)
	}
	return ids
}

// suspensions returns a copy of the suspensions.
func (ctl *Controller) suspensions() []suspension {
	ctl.mu.Lock()
	defer ctl.mu.Unlock()
	return slices.Clone(ctl.suspended)
}

func (ctl *Controller) setSuspensions(list []suspension) {
	ctl.mu.Lock()
	defer ctl.mu.Unlock()
	ctl.suspended = list
}

// endSuspensions removes the suspensions that are over, and reports whether there were any. The caller must hold
// ctl.changeMu.
func (ctl *Controller) endSuspensions() (ended bool) {
	var left []suspension
	for _, s := range ctl.suspensions() {
		if ctl.Now().Before(s.Until) && !ctl.CaughtUp() {
			left = append(left, s)
			continue
		}

		ended = true
		ctl.Log.Warn("a drain is no longer suspended on this node", "id", s.ID, "target", s.Target)
	}

	ctl.setSuspensions(left)
	return ended
}

// loadSuspensions reads the saved suspensions. They have their own file, where earlier releases do not take them for drains.
func (ctl *Controller) loadSuspensions() {
	var list []suspension
	data, err := ctl.Dir.Read(datadir.SuspendedDrainsFile)
	if data != nil {
		err = json.Unmarshal(data, &list)
	}
	if err != nil {
		ctl.Log.Error("cannot read which drains were suspended on this node, so they apply; suspend them again",
			"file", ctl.Dir.Path(datadir.SuspendedDrainsFile), "error", err)
		return
	}

	ctl.setSuspensions(slices.DeleteFunc(list, func(s suspension) bool { return !ctl.Now().Before(s.Until) }))
}

// saveSuspensions writes the suspensions to disk. The caller must hold ctl.diskMu.
func (ctl *Controller) saveSuspensions() error {
	list := ctl.suspensions()
	if len(list) == 0 {
		return ctl.Dir.Remove(datadir.SuspendedDrainsFile)
	}

	data, err := json.Marshal(list)
	if err != nil {
		return err
	}
	return ctl.Dir.Write(datadir.SuspendedDrainsFile, data)
}
