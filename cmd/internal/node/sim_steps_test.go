package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.etcd.io/bbolt"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
)

// simSteps lists the possible faults. Repeats make one more likely. At most two machines' disks are damaged, so that a
// majority of copies always survives.
var simSteps = []func(w *simWorld, m *simMachine, r *rand.Rand) string{
	simSplit, simSplit, simCut, simHeal, simHeal,
	simSwitch, simSwitch, simSwitch, simSwitch, simSwitch, simRestart,
	simWipe, simForget, simFlip, simFlip, simFlip, simExpel,
	simSetClock,
}

// step injects a random fault, and returns its description. Neither that nor the time that it takes may depend on the
// nodes' reactions.
func (w *simWorld) step(r *rand.Rand) string {
	at, m := simNow(), w.machines[r.IntN(len(w.machines))]
	return fmt.Sprintf("%12v: %s", at.Round(time.Millisecond), simSteps[r.IntN(len(simSteps))](w, m, r))
}

// pickDamageable kills and returns a machine whose disk may be damaged: m, or one that is damaged already.
func (w *simWorld) pickDamageable(m *simMachine, r *rand.Rand) *simMachine {
	var harmed []*simMachine
	for _, other := range w.machines {
		if other.harmed {
			harmed = append(harmed, other)
		}
	}

	if len(harmed) == 2 && !m.harmed {
		m = harmed[r.IntN(2)]
	}

	m.harmed = true
	m.kill()
	return m
}

func simSplit(w *simWorld, _ *simMachine, r *rand.Rand) string {
	side, there := map[string]bool{}, ""
	for _, m := range w.machines {
		if r.IntN(2) == 0 {
			side[m.name] = true
			there += " " + m.name
		}
	}
	w.net.setLinks(func(from, to string) bool { return side[from] != side[to] })
	return "the network is split; on one side are:" + there
}

func simCut(w *simWorld, _ *simMachine, r *rand.Rand) string {
	cut := ""
	w.net.setLinks(func(from, to string) bool {
		broken := r.IntN(4) == 0
		if broken {
			cut += " " + from + ">" + to
		}
		return broken
	})
	return "lines are cut, one way each:" + cut
}

func simHeal(w *simWorld, _ *simMachine, _ *rand.Rand) string {
	w.net.setLinks(func(string, string) bool { return false })
	return "the network is mended"
}

func simSwitch(_ *simWorld, m *simMachine, _ *rand.Rand) string {
	if m.node.Load() == nil {
		m.start(false)
		return m.name + " is started"
	}
	m.kill()
	return m.name + " is killed"
}

func simRestart(_ *simWorld, m *simMachine, _ *rand.Rand) string {
	over := time.After(10 * time.Second) // longer than any stop
	m.stop()
	m.start(false)
	<-over
	return m.name + " is stopped and started"
}

func simWipe(w *simWorld, m *simMachine, r *rand.Rand) string {
	m = w.pickDamageable(m, r)
	m.wipe()
	m.start(false)
	return m.name + " starts with an empty disk"
}

func simForget(w *simWorld, m *simMachine, r *rand.Rand) string {
	m = w.pickDamageable(m, r)
	m.deleteRaftDir()
	m.start(false)
	return m.name + " starts with its journal alone"
}

func simFlip(w *simWorld, m *simMachine, r *rand.Rand) string {
	m = w.pickDamageable(m, r)

	var kind, place string
	switch r.IntN(4) {
	case 0:
		kind = "its log"
		place = m.flipEntry(r)
	case 1: // no journal to recover the entry from
		kind = "its log, and no journal"
		place = m.flipEntry(r)
		simCheck(os.RemoveAll(filepath.Join(m.dir, datadir.JournalDir)))
	default:
		kind = "its journal or a snapshot"
		place = m.flipFile(r)
	}

	w.t.Logf("at %v, the flipped bit of %s is in %s", simNow(), m.name, place)
	m.start(false)
	return fmt.Sprintf("%s starts with a flipped bit in %s", m.name, kind)
}

// flipEntry flips a bit in an entry of Raft's log.
func (m *simMachine) flipEntry(r *rand.Rand) (what string) {
	what = "nothing"
	path := filepath.Join(m.dir, datadir.RaftDir, "raft.db")
	if _, err := os.Stat(path); err != nil {
		return what
	}

	db, err := bbolt.Open(path, 0o600, &bbolt.Options{NoSync: true})
	simCheck(err)
	simCheck(db.Update(func(tx *bbolt.Tx) error {
		logs := tx.Bucket([]byte("logs"))
		var keys [][]byte
		simCheck(logs.ForEach(func(key, _ []byte) error {
			keys = append(keys, slices.Clone(key))
			return nil
		}))

		if len(keys) == 0 {
			return nil
		}

		key := keys[r.IntN(len(keys))]
		value := slices.Clone(logs.Get(key))
		what = fmt.Sprintf("%s of entry %d of Raft's log", simFlipIn(value, r), binary.BigEndian.Uint64(key))
		return logs.Put(key, value)
	}))

	simCheck(db.Close())
	return what
}

// flipFile flips a bit in the journal or a raft snapshot.
func (m *simMachine) flipFile(r *rand.Rand) string {
	var files []string
	for _, dir := range []string{datadir.JournalDir, filepath.Join(datadir.RaftDir, "snapshots")} {
		_ = filepath.WalkDir(filepath.Join(m.dir, dir), func(path string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() {
				files = append(files, path)
			}
			return nil
		})
	}

	if len(files) == 0 {
		return "nothing"
	}

	path := files[r.IntN(len(files))]
	b, err := os.ReadFile(path)
	if len(b) == 0 {
		return "nothing"
	}

	what := simFlipIn(b, r)
	simCheck(errors.Join(err, os.WriteFile(path, b, 0o600)))
	return what + " of " + strings.TrimPrefix(path, m.dir+"/")
}

func simFlipIn(b []byte, r *rand.Rand) string {
	i := r.IntN(len(b))
	b[i] ^= 1 << r.IntN(8)
	return fmt.Sprintf("byte %d of %d", i, len(b))
}

// simExpel tries for a random time to remove a machine from the cluster, and then starts it again.
func simExpel(w *simWorld, m *simMachine, r *rand.Rand) string {
	m = w.pickDamageable(m, r)
	id := simRead(m.dir, datadir.ServerIDFile)
	limit := 50 * time.Millisecond << r.IntN(8)
	deadline := time.Now().Add(limit)

	err := errors.New("no node runs")
	for _, n := range w.running() {
		ctx, cancel := context.WithDeadline(n.ctx, deadline)
		err = n.expel(ctx, id)
		cancel()
		if err == nil {
			break
		}
	}
	w.t.Logf("at %v, the removal of %s returns %v", simNow(), m.name, err)
	time.Sleep(time.Until(deadline))

	if r.IntN(2) == 0 {
		m.wipe()
	}

	m.start(false)
	return fmt.Sprintf("%s is removed if that takes under %v, and is started", m.name, limit)
}

// simSetClock makes one machine's wall clock wrong. With two, most of a three-node majority could be wrong.
func simSetClock(w *simWorld, m *simMachine, r *rand.Rand) string {
	by := time.Duration(r.Int64N(int64(4*time.Hour))) - 2*time.Hour
	for _, other := range w.machines {
		other.ahead.Store(0)
	}
	m.ahead.Store(int64(by))
	return fmt.Sprintf("the clock of %s is set %v ahead, and all others are right", m.name, by.Round(time.Second))
}
