package raftstore

import (
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// applyPanic is the error for a log entry whose decoding or applying panicked.
type applyPanic struct {
	what  string // names the change
	value any
	stack []byte
}

func (e *applyPanic) Error() string {
	return fmt.Sprintf("applying %s panicked, which is a bug: %v", e.what, e.value)
}

// applyTimed applies an entry to the state of f, and records meanwhile when it began, so that a hang can be noticed.
func (f *fsm) applyTimed(l *raft.Log) (Commit, error) {
	began, cpu := time.Now(), cpuClock()
	f.applying.Store(&began)
	defer f.applying.Store(nil)

	next, outcome, err := applyEntry(f.validated, f.state, l)
	took := min(time.Since(began), cpuClock()-cpu) // a starved process must not save its state more often
	return Commit{Index: l.Index, Data: l.Data, State: next, Outcome: outcome, Took: took}, err
}

// workPerByte makes about five seconds of applying weigh as much as the default of Config.SnapshotBytes.
const workPerByte = 80 * time.Nanosecond

// weight returns how many bytes the entry counts towards the next raft snapshot. A small entry may be slow to apply, and
// a node that joins or has lost its journal must apply all since the last one.
func (c Commit) weight() int64 { return max(int64(len(c.Data)), int64(c.Took/workPerByte)) }

// applyEntry decodes a log entry and applies it to s. It returns a panic as an error, which stops the state machine as
// an unknown change does.
func applyEntry(validated *change.ValidationCache, s *policy.State, l *raft.Log) (next *policy.State, o policy.Outcome, err error) {
	var c change.Change
	defer func() {
		if r := recover(); r != nil {
			what := "the Raft log entry"
			if c.Body != nil {
				what = fmt.Sprintf("the change %s by %q", change.KindOf(c.Body), c.Actor)
			}
			err = &applyPanic{what, r, debug.Stack()}
		}
	}()

	if c, err = change.Decode(l.Data); err != nil {
		return nil, o, err
	}
	return validated.Apply(s, l.Index, c)
}

// stop ends applying at the entry with the given index, and returns the error that says so.
func (f *fsm) stop(index uint64, cause error) error {
	var advice, stack string
	if bug, ok := errors.AsType[*applyPanic](cause); ok {
		stack = string(bug.stack)
		advice = ". Run a version of Meridian without this bug. Or, if every node has stopped here, stop one of them " +
			"and run meridian recover on it, which discards this change and any later ones"
	}

	err := apierr.Errorf(apierr.Unsupported, "entry %d of the log cannot be applied, so this node has stopped applying changes: %v%s",
		index, cause, advice)
	f.stopped.Store(err)
	f.holder.log.Error("this node has stopped applying changes", "error", err, "stack", stack)
	return err
}
