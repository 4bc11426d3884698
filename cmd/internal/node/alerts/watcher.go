package alerts

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/notify"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/stranded"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// compileWait is how long Compile waits for the publisher, whose work it reuses.
const compileWait = 5 * time.Second

// alertsFile holds what only the nodes' memory knows of the open alerts, in case all of them restart.
const alertsFile = "alerts.json"

// A Watcher does the notifier's work that every node has, whether or not it leads.
type Watcher struct {
	Notifier *notify.Notifier
	State    func() *policy.State
	Changed  func() <-chan struct{} // fires at the next state
	Initial  *policy.State          // that the node started with, or nil
	Dir      *datadir.Dir
	Log      *slog.Logger
	Clock    timing.ClusterClock

	Publisher *publish.Publisher
	Peers     *rpc.Client
	Vantage   *vantage.Vantage
	Members   *membership.Manager
	Leaders   *membership.LeaderTracker
	Stranded  *stranded.Guard
	Grace     time.Duration // without a leader, before the node says so
	Edge      bool          // the node never leads, and does not say that it has no leader

	Cluster       func(context.Context) policy.ClusterStatus // with the expiring certificates that other members see
	Certificates  func() []policy.SeenCertificate            // that this node sees
	Logs          func() assess.Logs
	ProberStalled func() bool
	Answers       func(context.Context, policy.Member) bool // reports whether another node answers a DNS query

	RaftLeader       func() (id string, running bool) // as [membership.Manager.RaftLeader]
	VoterLacksLeader func() bool                      // reports whether another voter that this node reaches has no leader
}

// Run watches until ctx is done.
func (w *Watcher) Run(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()

	if data, err := os.ReadFile(w.Dir.Path(alertsFile)); err == nil { // it exists once there has been such an alert
		if err := w.Notifier.Restore(data, time.Now()); err != nil {
			w.Log.Warn("cannot read the open alerts; some may get no recovery", "file", alertsFile, "error", err)
		}
	}

	all.Go(func() { w.saveAlerts(ctx) })
	if !w.Edge {
		all.Go(func() { w.pollProblems(ctx) })
		all.Go(func() { w.watchLeader(ctx) })
	}
	w.Notifier.Follow(ctx, w.Initial, w.Changed)
}

// saveAlerts keeps alertsFile up to date until ctx is done. It runs by itself, so that a hung disk delays no notice.
func (w *Watcher) saveAlerts(ctx context.Context) {
	saved, failing := w.Notifier.Save(), false
	save := func() {
		data := w.Notifier.Save()
		if bytes.Equal(data, saved) {
			return
		}

		err := w.Dir.Write(alertsFile, data)
		if err == nil {
			saved = data
		} else if !failing {
			w.Log.Warn("cannot record the open alerts; if all nodes restart, some get no recovery", "error", err)
		}
		failing = err != nil
	}

	_ = timing.Every(ctx, problemTick, save)
	save()
}

// Compile returns the snapshot of a state without this node's own inputs. The publisher goes first.
func (w *Watcher) Compile(s *policy.State) (*snapshot.Snapshot, error) {
	ctx, cancel := context.WithTimeout(context.Background(), compileWait)
	defer cancel()

	if _, _, err := w.Publisher.Position(); err == nil {
		_, _ = w.Publisher.Wait(ctx, s.Index) // otherwise there is less to reuse
	}

	served := w.Publisher.Snapshot()
	if _, _, err := w.Publisher.Position(); err != nil && served != nil {
		return served, nil // this is what clients get
	}
	return served.Replicated(s)
}
