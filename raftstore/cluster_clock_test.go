package raftstore

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestTimekeeper(t *testing.T) {
	const start = int64(1_700_000_000e9)
	const s, m, h = int64(time.Second), int64(time.Minute), int64(time.Hour)
	at := func(mono, set int64) ClockReading {
		return ClockReading{Wall: start + mono + set, Mono: time.Duration(mono)}
	}
	type seen struct{ clock, mono int64 } // a state's clock relative to start, and when it arrived

	for name, c := range map[string]struct {
		booted int64 // the wall clock's error when the process started
		seen   []seen
		now    ClockReading
		want   int64 // relative to start
	}{
		"nothing seen, nothing set":                  {0, nil, at(10*m, 0), 10 * m},
		"in step":                                    {0, []seen{{5 * m, 5 * m}}, at(10*m, 0), 10 * m},
		"set ahead":                                  {0, []seen{{5 * m, 5 * m}}, at(10*m, h), 10 * m},
		"set ahead, nothing seen":                    {0, nil, at(10*m, h), 10 * m},
		"set back":                                   {0, []seen{{5 * m, 5 * m}}, at(10*m, -h), 10 * m},
		"set back, nothing seen":                     {0, []seen{{0, 0}}, at(10*m, -h), 10 * m},
		"booted ahead, then put right":               {h, []seen{{5 * m, 5 * m}}, at(10*m, 0), 10 * m},
		"booted behind, then put right":              {-h, []seen{{5 * m, 5 * m}}, at(10*m, 0), 10 * m},
		"booted behind, and still is":                {-h, []seen{{5 * m, 5 * m}}, at(10*m, -h), 10 * m},
		"booted ahead, and still is":                 {h, []seen{{5 * m, 5 * m}}, at(10*m, h), 10*m + h}, // the wall clock is trusted
		"the State clock is ahead of the machines":   {0, []seen{{2 * h, 5 * m}}, at(10*m, 0), 2*h + 5*m},
		"a replay tells less than the wall clock":    {0, []seen{{-10 * h, 1 * s}, {-9 * h, 2 * s}}, at(10*s, 0), 10 * s},
		"caught up late, and then set ahead":         {0, []seen{{-2 * h, 1 * s}}, at(10*s, h), 10 * s},
		"an old state after a new one moves nothing": {0, []seen{{5 * m, 5 * m}, {1 * m, 9 * m}}, at(10*m, -h), 10 * m},
	} {
		k := NewTimekeeper(at(0, c.booted))
		for _, e := range c.seen {
			k.Observe(start+e.clock, at(e.mono, 0))
		}
		if got := k.StartTerm(c.now) - start; got != c.want {
			t.Errorf("%s: begins at %v after the start, want %v", name, time.Duration(got), time.Duration(c.want))
		}
	}
}

// After a full shutdown, a new leader uses the earlier of its own wall clock and the median of all.
func TestClockAfterFullShutdown(t *testing.T) {
	const start = int64(1_700_000_000e9)
	const m, h = int64(time.Minute), int64(time.Hour)
	wall := func(after int64) ClockReport { return ClockReport{Clock: start, Wall: start + after} }
	for name, c := range map[string]struct {
		own      int64 // the error of the leader's wall clock
		unsynced bool
		others   []ClockReport
		want     int64 // relative to start, after ten hours of downtime
	}{
		"all agree":                     {0, false, []ClockReport{wall(10 * h), wall(10 * h)}, 10 * h},
		"a leader ahead":                {3 * h, false, []ClockReport{wall(10 * h), wall(10 * h)}, 10 * h},
		"a leader ahead, one is silent": {3 * h, false, []ClockReport{wall(10 * h), {}}, 10 * h},
		"a leader behind":               {-3 * h, false, []ClockReport{wall(10 * h), wall(10 * h)}, 7 * h},
		"another ahead":                 {0, false, []ClockReport{wall(13 * h), wall(10 * h)}, 10 * h},
		"another behind":                {0, false, []ClockReport{wall(7 * h), wall(10 * h)}, 10 * h},
		"nobody says anything":          {3 * h, true, []ClockReport{{}, {}}, 13 * h},
		"one was there all the time":    {3 * h, false, []ClockReport{{Clock: start + 2*m, InStep: true, Wall: start + 13*h}, wall(13 * h)}, 2 * m},
		"one has seen more":             {-13 * h, false, []ClockReport{{Clock: start + 2*m, Wall: start - 3*h}}, 2 * m},
		"alone":                         {0, false, nil, 10 * h},
		"alone and not synchronised":    {0, true, nil, 0},
	} {
		now := ClockReading{Wall: start + 10*h + c.own, Unsynced: c.unsynced}
		k := NewTimekeeper(now)
		k.Observe(start, now)
		if got := k.StartTerm(now, c.others...) - start; got != c.want {
			t.Errorf("%s: begins at %v after the start, want %v", name, time.Duration(got), time.Duration(c.want))
		}

		now.Wall, now.Mono = now.Wall+h, time.Minute // a step of an hour, which is ignored now that it is in sync
		if got := k.StartTerm(now) - start; got != c.want+m {
			t.Errorf("%s: a minute later it begins at %v, want %v", name, time.Duration(got), time.Duration(c.want+m))
		}
	}
}

func TestClockCheckpoints(t *testing.T) {
	m := ClockCheckpoint{Clock: 1_700_000_000e9, Up: time.Hour, Boot: "b1"}
	if got, err := ParseClockCheckpoint(m.String()); err != nil || got != m {
		t.Errorf("%q is read as %+v, %v", m, got, err)
	}

	text := m.String()
	for i := range text {
		damaged := []byte(text)
		damaged[i] ^= 1
		if got, err := ParseClockCheckpoint(string(damaged)); err == nil {
			t.Errorf("%q is read as %+v", damaged, got)
		}
		if got, err := ParseClockCheckpoint(text[:i]); err == nil {
			t.Errorf("%q is read as %+v", text[:i], got)
		}
	}

	for name, c := range map[string]struct {
		now  ClockReading
		want ClockReport
	}{
		"the machine has run on":     {ClockReading{Boot: "b1", Up: 3 * time.Hour}, ClockReport{Clock: m.Clock + int64(2*time.Hour), InStep: true}},
		"it was off":                 {ClockReading{Boot: "b2", Up: 3 * time.Hour}, ClockReport{Clock: m.Clock}},
		"it was put back to earlier": {ClockReading{Boot: "b1", Up: time.Minute}, ClockReport{Clock: m.Clock}},
	} {
		k := NewTimekeeper(c.now)
		k.Resume(m, c.now)
		if got := k.Report(c.now); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

// I-21: if wall clocks are stepped forward or back while nodes run, the next leader continues the State clock
// unaffected.
func TestWallClockStepsDoNotMoveStateClock(t *testing.T) {
	for _, set := range []time.Duration{time.Hour, -time.Hour} {
		t.Run(fmt.Sprint(set), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var wrong atomic.Int64 // the wall clocks' error
				stores, stop := newMemoryCluster(t, func(c *Config) {
					realClocks := newClockReader()
					c.Clocks = func() ClockReading {
						now := realClocks()
						now.Wall += wrong.Load()
						return now
					}
				})
				defer stop()

				for stores[0].State().Cluster.ID == "" {
					time.Sleep(10 * time.Millisecond)
				}

				for _, s := range stores[1:] {
					if err := stores[0].AddVoter(t.Context(), s.cfg.ServerID, s.cfg.LocalAddr); err != nil {
						t.Fatal(err)
					}
				}

				write := func(request string) (at *Store, clock int64) {
					for {
						for _, s := range stores {
							if r := s.leaderTerm.Load(); r == nil {
								continue
							}
							if o, err := s.Propose(t.Context(), putMember(request, request)); err == nil && o.Refused == nil {
								return s, s.State().Clock
							}
						}
						time.Sleep(10 * time.Millisecond)
					}
				}

				old, before := write("before")
				began := time.Now()
				time.Sleep(10 * time.Minute) // nothing is written meanwhile
				wrong.Store(int64(set))
				_ = old.running.Load().raft.LeadershipTransfer().Error()
				next, after := write("after")
				for tries := 0; next == old && tries < 20; tries++ {
					_ = old.running.Load().raft.LeadershipTransfer().Error()
					next, after = write(fmt.Sprint("after", tries))
				}

				if next == old {
					t.Fatal("there is no new leader")
				}

				passed := time.Since(began)
				if went := time.Duration(after - before); went < passed-time.Second || went > passed+time.Second {
					t.Errorf("the State clock went on by %v in %v", went, passed)
				}
			})
		})
	}
}

// The State clock is two hours behind the time, and all machines are off for ten hours.
func TestDowntimeOfSlowCluster(t *testing.T) {
	const stopped, h = int64(1_700_000_000e9), time.Hour // on the State clock
	type member struct {
		before, after time.Duration // the errors of its wall clock
		old           bool          // it has saved no reading
	}

	for name, c := range map[string]struct {
		members []member // the leader first
		want    time.Duration
	}{
		"all right":                         {[]member{{}, {}, {}}, 10 * h},
		"alone":                             {[]member{{}}, 10 * h},
		"the leader is now fast":            {[]member{{after: 3 * h}, {}, {}}, 10 * h},
		"the leader was fast":               {[]member{{before: 30 * h}, {}, {}}, 10 * h},
		"the leader was slow":               {[]member{{before: -30 * h}, {}, {}}, 10 * h},
		"another was fast":                  {[]member{{}, {before: 30 * h}, {}}, 10 * h},
		"all stay fast":                     {[]member{{5 * h, 5 * h, false}, {3 * h, 3 * h, false}, {h, h, false}}, 10 * h},
		"all were slow, and are corrected":  {[]member{{before: -9 * h}, {before: -9 * h}}, 12 * h},
		"only a follower has a reading":     {[]member{{old: true}, {}, {old: true}}, 10 * h},
		"the only reading is now very fast": {[]member{{old: true}, {after: 30 * h}, {old: true}}, 12 * h},
		"nobody has a reading":              {[]member{{old: true}, {old: true}, {old: true}}, 12 * h},
	} {
		start := func(m member) (*Timekeeper, ClockReading) {
			now := ClockReading{Wall: stopped + int64(12*h+m.after)}
			k := NewTimekeeper(now)
			k.Observe(stopped, now)
			if !m.old {
				k.resumeWall(2*h + m.before)
			}
			return k, now
		}

		var reports []ClockReport
		for _, m := range c.members[1:] {
			k, now := start(m)
			reports = append(reports, k.Report(now))
		}

		leader, now := start(c.members[0])
		if got := time.Duration(leader.StartTerm(now, reports...) - stopped); got != c.want {
			t.Errorf("%s: counted %v, want %v", name, got, c.want)
		}
	}
}
