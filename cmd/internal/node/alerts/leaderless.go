package alerts

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/notify"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

const leaderlessInterval = 2 * time.Second

// leaderlessFile lists the receivers that this node has told that it has no leader. Regaining one often takes a restart.
const leaderlessFile = "no-leader"

// watchLeader tells the receivers when this node has had no leader for cluster.grace, and when it has one again.
func (w *Watcher) watchLeader(ctx context.Context) {
	data, _ := os.ReadFile(w.Dir.Path(leaderlessFile)) // it rarely exists
	saved := strings.Fields(string(data))
	voice := w.Notifier.NewLeaderless(saved)

	var saving sync.WaitGroup
	defer saving.Wait()

	unsaved := make(chan []string, 1)
	defer close(unsaved)
	saving.Go(func() { w.saveLeaderless(unsaved) })

	save := func(open []string) {
		if slices.Equal(open, saved) {
			return
		}

		saved = open
		select {
		case <-unsaved: // superseded
		default:
		}
		unsaved <- open
	}

	var opening sync.Mutex
	voice.OnOpen = func(receiver string) {
		opening.Lock()
		defer opening.Unlock()
		save(append(slices.Clip(saved), receiver))
	}

	_ = timing.Every(ctx, leaderlessInterval, func() {
		switch without := w.Leaders.Leaderless(); {
		case w.State().Receivers.Len() == 0:
		case without == 0, w.Members.IsRemoved():
			voice.Found(ctx, time.Now())
		case without >= w.Grace:
			voice.Lost(ctx, w.ownView(ctx), time.Now())
		}

		save(voice.Open())
	})
}

// saveLeaderless writes each list of receivers to leaderlessFile. It runs by itself, because a hung disk may be why the
// node has no leader, and must not delay its notices.
func (w *Watcher) saveLeaderless(lists <-chan []string) {
	for open := range lists {
		if err := w.Dir.Write(leaderlessFile, []byte(strings.Join(open, "\n"))); err != nil {
			w.Log.Warn("cannot record the alert about the missing leader; after a restart, resolve it by hand", "error", err)
		}
	}
}

// ownView returns what is wrong for this node's clients. It calls nothing down if it distrusts its own probes.
func (w *Watcher) ownView(ctx context.Context) (view notify.View) {
	snap := w.Publisher.Snapshot()
	if snap == nil {
		return view
	}

	diskFailed := w.Members.Intake().DiskFailed
	if diskFailed {
		view.Remark = "and its disk is full or has failed"
	} else if leader, ok := w.Stranded.Stranded(); ok {
		view.Remark = "although other nodes follow " + leader + ", which cannot reach its cluster port"
	}

	// These have no clients.
	switch self, _ := snap.State.Members.Get(w.Peers.Self()); {
	case self.Witness:
		view.Remark = cmp.Or(view.Remark, "and is a witness, which serves no DNS")
		view.Unanswered = w.unanswered(ctx, snap.State)
		return view
	case w.Stranded.Withholding() && diskFailed:
		view.Remark = "and withholds its answers, because its disk is full or has failed"
		return view
	case w.Stranded.Withholding():
		view.Remark = "and withholds its answers, because the leader of the other nodes cannot reach its cluster port"
		return view
	}

	a := assess.WithLogs(snap, w.Clock.Now(snap.State), w.Logs())
	view.Findings = a.Detected()
	if w.ProberStalled() || w.Vantage.References.Abstaining() {
		view.Remark = "and moves no clients by its own probes, because they have stalled or its network seems broken"
		return view
	}

	view.Served = snap
	for _, o := range a.Outages() {
		if o.Down() && !o.Planned {
			view.Down = append(view.Down, o.Detail.Service)
		}
	}
	return view
}

// unanswered returns the sorted names of all nameservers, if none of them answers this node.
func (w *Watcher) unanswered(ctx context.Context, s *policy.State) (names []string) {
	if s.Zones.Len() == 0 { // there is nothing to ask for
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, leaderlessInterval)
	defer cancel()

	var answered atomic.Bool
	var all sync.WaitGroup
	for _, m := range s.Members.All {
		if !m.ServesDNS() {
			continue
		}

		names = append(names, m.Node)
		all.Go(func() {
			if w.Answers(ctx, m) {
				answered.Store(true)
				cancel()
			}
		})
	}

	all.Wait()
	if answered.Load() {
		return nil
	}

	slices.Sort(names)
	return names
}
