package island

import (
	"log/slog"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/notification"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/units"
)

// Watcher derives a node's local inputs from probe results: island verdicts, database writers and TTL countdowns.
type Watcher struct {
	Deps
	view      *localView
	countdown countdown
}

// Deps holds the dependencies of a Watcher.
type Deps struct {
	Grace      time.Duration // without a leader, before island mode starts
	State      func() *policy.State
	ID         func() string        // returns this node's member ID
	Leaderless func() time.Duration // returns how long the node has had no leader
	Vantage    *vantage.Vantage
	Publisher  Publisher
	Emit       func(notification.Event)
	Log        *slog.Logger
}

// Publisher publishes a node's local inputs.
type Publisher interface {
	UpdateLocal(set func(*snapshot.Local))
	SetCountdowns(countdowns map[string]units.Duration)
}

// NewWatcher returns a Watcher that starts by following the cluster's verdicts.
func NewWatcher(cfg Deps) *Watcher {
	return &Watcher{Deps: cfg, view: newLocalView(cfg.Grace)}
}

// Update updates the checks that this node probes, and publishes the local inputs if they have changed.
func (w *Watcher) Update() {
	w.Vantage.UpdateProbes()
	s := w.State()
	list := w.Vantage.Checks(s)
	if w.countdown.step(s, list, w.Vantage.Reports, w.Leaderless() == 0, time.Now()) {
		w.Publisher.SetCountdowns(w.countdown.remaining)
	}

	was := w.view.local
	if !w.view.step(s, list, w.ID(), w.Vantage.Reports.Opinions(s, list), w.Leaderless(), w.Vantage.References.Abstaining(), time.Now()) {
		return
	}

	w.Publisher.UpdateLocal(w.view.apply)
	for _, e := range w.view.events(s, was) {
		w.Log.Warn(e.Text)
		w.Emit(e)
	}
}
