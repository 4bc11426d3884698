package raftstore

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// callClock is the RPC that requests another member's estimate of the State clock.
var callClock = peer.Call[peer.None, ClockReport]{Name: "raft.clock"}

// These files in Raft's directory each hold a [ClockCheckpoint].
const (
	clockFile = "clock"
	// In wallFile, Clock is how far the wall clock was ahead of the State clock.
	wallFile = "clock-offset"
)

// startTermClock sets the State clock of a new leader term. It queries the other members only if this process is not in
// sync, as after a start.
func (s *Store) startTermClock(lt *leaderTerm) {
	keeper := s.holder.timekeeper
	var others []ClockReport
	if !keeper.Report(s.holder.clocks()).InStep {
		servers := slices.DeleteFunc(slices.Clone(s.Status().Servers), func(v Server) bool { return s.isEdge(v.ID) })
		others = s.queryClocks(lt.ctx, servers)
	}

	lt.revision, lt.readyAt = s.State().Revision, time.Now()
	lt.baseClock = keeper.StartTerm(s.holder.clocks(), others...)
	if keeper.DowntimeUncounted() {
		s.log.Warn("this machine's clock is not synchronised (NTP), so its downtime is unknown and not counted: timed drains will last that much longer", "from", time.Unix(0, lt.baseClock).UTC())
	}
}

// queryClocks requests the clock estimates of the other servers concurrently. It waits for all of them no longer than for
// a heartbeat. It waits longer for the first, because without any, a wrong wall clock here would end drains early.
func (s *Store) queryClocks(ctx context.Context, servers []Server) []ClockReport {
	heartbeat := time.Now().Add(s.cfg.HeartbeatTimeout)
	ctx, cancel := context.WithTimeout(ctx, 2*s.cfg.ElectionTimeout)
	defer cancel()

	var others []string
	for _, server := range servers {
		if server.ID != s.cfg.ServerID {
			others = append(others, server.Addr)
		}
	}

	reports := make([]ClockReport, len(others))
	var all sync.WaitGroup
	for i, addr := range others {
		all.Go(func() {
			reports[i] = s.queryClock(ctx, addr)
			if reports[i] != (ClockReport{}) {
				time.AfterFunc(time.Until(heartbeat), cancel)
			}
		})
	}

	all.Wait()
	return reports
}

// queryClock requests one member's clock estimate. It returns the zero value if the call fails.
func (s *Store) queryClock(ctx context.Context, addr string) ClockReport {
	t, _ := peer.Ask(ctx, s.cfg.Calls, addr, callClock, peer.None{})
	return t
}

// handleClock serves another member's request for this node's clock estimate.
func (s *Store) handleClock(context.Context, string, peer.None) (ClockReport, error) {
	return s.holder.timekeeper.Report(s.holder.clocks()), nil
}

// SyncClock synchronizes this node with the leader's State clock, and saves a checkpoint on disk for the next process.
// The node calls it every few seconds.
func (s *Store) SyncClock(ctx context.Context) error {
	keeper := s.holder.timekeeper
	if lt := s.leaderTerm.Load(); lt != nil {
		s.catchUpClock(lt)
	} else if leader := s.Status().LeaderAddr; leader != "" {
		ctx, cancel := context.WithTimeout(ctx, queryTimeout)
		defer cancel()
		if t := s.queryClock(ctx, leader); t.InStep {
			keeper.SyncTo(t.Clock, s.holder.clocks())
		}
	}

	now := s.holder.clocks()
	mark, ok := keeper.Checkpoint(now)
	if !ok {
		return s.raiseCheckpoint(mark)
	}

	return errors.Join(saveCheckpoint(s.cfg.Dir, clockFile, mark, false), s.saveWall(now))
}

// raiseCheckpoint replaces the checkpoint of an earlier boot with a later lower bound, so that the time for which a node
// runs without a leader is not lost.
func (s *Store) raiseCheckpoint(bound ClockCheckpoint) error {
	saved, err := readCheckpoint(s.cfg.Dir, clockFile)
	exact := saved.Boot != "" && saved.Boot == bound.Boot
	if err != nil || exact || saved.Clock >= bound.Clock {
		return nil
	}
	return saveCheckpoint(s.cfg.Dir, clockFile, ClockCheckpoint{Clock: bound.Clock}, false)
}

// saveWall saves how far the wall clock is ahead of the State clock, if that has changed. It is read after a reboot,
// which may be a loss of power, so it must reach the disk.
func (s *Store) saveWall(now ClockReading) error {
	ahead, ok := s.holder.timekeeper.measureWall(now)
	saved, err := readCheckpoint(s.cfg.Dir, wallFile)
	if !ok || (err == nil && (ahead-time.Duration(saved.Clock)).Abs() < time.Second) {
		return nil
	}
	return saveCheckpoint(s.cfg.Dir, wallFile, ClockCheckpoint{Clock: int64(ahead)}, true)
}

// CopyClockOffset copies what a machine knows of its wall clock from one of Raft's directories to another, so that a
// recovered cluster counts its downtime as the old one would.
func CopyClockOffset(from, to string) error {
	mark, err := readCheckpoint(from, wallFile)
	if err != nil {
		return nil // a damaged disk must not prevent a recovery
	}
	return saveCheckpoint(to, wallFile, mark, true)
}

// CopyClock copies the checkpoint of the State clock from one of Raft's directories to another, so that a recovered
// cluster continues from the old one's time, and not from that of its last change.
func CopyClock(from, to string) error {
	mark, err := readCheckpoint(from, clockFile)
	if err != nil {
		return nil // a damaged disk must not prevent a recovery
	}
	return saveCheckpoint(to, clockFile, mark, true)
}

// saveCheckpoint replaces a file in Raft's directory. If durable is set, it syncs the content first.
func saveCheckpoint(dir, name string, mark ClockCheckpoint, durable bool) error {
	path := filepath.Join(dir, name)
	f, err := os.OpenFile(path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}

	if _, err = f.WriteString(mark.String()); err == nil && durable {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// readCheckpoint reads a file in Raft's directory.
func readCheckpoint(dir, name string) (ClockCheckpoint, error) {
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		return ClockCheckpoint{}, err
	}
	return ParseClockCheckpoint(string(text))
}

// catchUpClock adds the machine's uncounted downtime to the term's clock, once the wall clock is synchronized.
func (s *Store) catchUpClock(lt *leaderTerm) {
	select {
	case <-lt.ready:
	default:
		return
	}

	if late := s.holder.timekeeper.CatchUp(s.holder.clocks(), s.State().Revision != lt.revision); late > 0 {
		later := *lt
		later.baseClock += int64(late)
		s.leaderTerm.CompareAndSwap(lt, &later)
		s.log.Info("this machine's clock is synchronised, so its downtime is counted", "downtime", late)
	}
}

// ClockNow returns the State clock at which a stopped node would start a term alone. dir is Raft's directory, and last is
// the clock of the node's newest state.
func ClockNow(dir string, last int64, log *slog.Logger) int64 {
	now := newClockReader()()
	keeper := NewTimekeeper(now)
	keeper.Observe(last, now)
	resumeClock(keeper, dir, now, log)
	return keeper.StartTerm(now)
}

// resumeClock gives keeper the previous process's checkpoint from Raft's directory. Without one, the newest state gives
// only a lower bound on the State clock.
func resumeClock(keeper *Timekeeper, dir string, now ClockReading, log *slog.Logger) {
	load := func(name string) (ClockCheckpoint, bool) {
		mark, err := readCheckpoint(dir, name)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			log.Warn("cannot read the saved cluster clock; using other members or the wall clock", "file", name, "error", err)
		}
		return mark, err == nil
	}

	if mark, ok := load(clockFile); ok {
		keeper.Resume(mark, now)
	}
	if mark, ok := load(wallFile); ok {
		keeper.resumeWall(time.Duration(mark.Clock))
	}
}

// WallClockAhead returns how far this machine's wall clock is ahead of the State clock, or 0 if that is not known.
func (s *Store) WallClockAhead() time.Duration {
	now := s.holder.clocks()
	if r := s.holder.timekeeper.Report(now); r.InStep {
		return time.Duration(now.Wall - r.Clock)
	}
	return 0
}

// SavedClockAhead returns the last result of [Store.WallClockAhead] that was saved in Raft's directory, or 0.
func SavedClockAhead(dir string) time.Duration {
	mark, err := readCheckpoint(dir, wallFile)
	if err != nil {
		return 0 // resumeClock reports a damaged file
	}
	return time.Duration(mark.Clock)
}
