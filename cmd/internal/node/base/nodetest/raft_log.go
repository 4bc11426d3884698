package nodetest

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// FakeLog stands in for Raft: it applies a leader's proposals to a state immediately.
type FakeLog struct {
	Mu              sync.Mutex // guards the fields, since tests read them while duties run
	Current         *policy.State
	Fail            error // if set, every proposal fails with it
	AllowRejections bool  // a rejected change is not a test failure

	t     *testing.T
	began time.Time
	base  int64
	calls []proposal
}

// NewFakeLog returns a log that starts at s.
func NewFakeLog(t *testing.T, s *policy.State) *FakeLog {
	return &FakeLog{t: t, Current: s, began: time.Now(), base: s.Clock}
}

// StateClock returns the state's clock.
func (l *FakeLog) StateClock() int64 { return l.base + int64(time.Since(l.began)) }

// Apply records and applies a change, whose actor must be "node/ns1".
func (l *FakeLog) Apply(_ context.Context, c change.Change) (policy.Outcome, error) {
	l.Mu.Lock()
	defer l.Mu.Unlock()

	l.calls = append(l.calls, proposal{string(change.KindOf(c.Body)), time.Since(l.began)})
	if l.Fail != nil {
		return policy.Outcome{}, l.Fail
	}
	if c.Actor != "node/ns1" {
		l.t.Errorf("the change was proposed by the actor %q, but the test expects node/ns1", c.Actor)
	}

	c.Clock = l.StateClock()
	next, out, err := change.Apply(l.Current, l.Current.Index+1, c)
	if err != nil || (out.Refused != nil && !l.AllowRejections) {
		l.t.Errorf("applying %s: error %v, refusal %v; want neither", change.KindOf(c.Body), err, out.Refused)
	}

	l.Current = next
	if err == nil && out.Refused != nil {
		err = out.Refused
	}
	return out, err
}

// Latest returns the current state.
func (l *FakeLog) Latest() *policy.State {
	l.Mu.Lock()
	defer l.Mu.Unlock()
	return l.Current
}

// Proposals returns the proposals so far.
func (l *FakeLog) Proposals() []proposal {
	l.Mu.Lock()
	defer l.Mu.Unlock()
	return slices.Clone(l.calls)
}

// Summary formats the proposals so far, for failure messages.
func (l *FakeLog) Summary() string { return fmt.Sprint(l.Proposals()) }

// proposal records the kind and time of a proposal.
type proposal struct {
	kind string
	At   time.Duration
}
