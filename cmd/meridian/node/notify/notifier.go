package notify

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/egress"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/notification"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// Limits on a Notifier's memory.
const (
	maxNotices    = 20_000 // kept for possible delivery
	maxDeliveries = 500    // in the delivery log
)

// Config holds the functions and values that a Notifier needs from its node.
type Config struct {
	Node   string
	State  func() *policy.State
	Secret func(name string) (string, error)
	Note   func(ctx context.Context, delivered map[string]uint64) error // replicates the last index delivered to each receiver
	Check  func(netip.AddrPort) error                                   // returns nil if the address may be contacted
	// Incidents replicates the records of a receiver's open pages.
	Incidents func(ctx context.Context, receiver string, keys []string) error
	Allow     []netip.Prefix // hosts to which plain HTTP may go
	Proxy     *egress.Proxy  // for HTTP; may be nil
	Log       *slog.Logger
	Failed    func()                // called for each failed request; may be nil
	Yield     func(context.Context) // waits until more urgent work is done; may be nil

	// Compile returns the snapshot of a state without this node's own inputs. If it is nil, each is compiled afresh.
	Compile func(*policy.State) (*snapshot.Snapshot, error)
	// Relay has another node make a request for which this one could not connect, and returns its result. It may be nil.
	Relay func(context.Context, RelayRequest) (RelayReply, error)
}

// Notifier derives notices on every node, and delivers them on the leader.
type Notifier struct {
	cfg           Config
	deferredMails atomic.Int32 // running calls of retryDeferred
	lastSave      atomic.Pointer[save]

	mu         sync.Mutex
	notices    []notification.Notice // oldest first
	first      int                   // sequence number of notices[0]
	more       chan struct{}         // closed when notices are added
	conds      conditions            // of the newest state; nil while there is no receiver
	condsState *policy.State
	observedAt time.Time               // when condsState arrived
	evaluated  *evaluation             // that conds come from
	downKeys   []string                // of conds
	due        int64                   // conds.nextDue
	watched    map[string]*watched     // problems that must last to fire or resolve, by key
	opened     map[string]firstLabels  // by key: the labels of each open or recently resolved alert
	labelEdits int                     // counts the changes of the open ones
	deliveries []notification.Delivery // newest last
	delivered  map[string]uint64       // by receiver: the last index delivered, to be replicated
	receivers  map[string]notification.ReceiverStatus
}

// New returns a Notifier without notices.
func New(cfg Config) *Notifier {
	return &Notifier{
		cfg: cfg, more: make(chan struct{}),
		watched: map[string]*watched{}, opened: map[string]firstLabels{},
		delivered: map[string]uint64{}, receivers: map[string]notification.ReceiverStatus{},
	}
}

// restFactor is how many times as long as an evaluation took Follow waits before the next, up to maxRest. In a large
// outage it would otherwise take a whole core from the verdicts.
const (
	restFactor = 4
	maxRest    = 2 * time.Second
)

// Follow calls ObserveState for the node's states until ctx ends. It skips those that are replaced while it is busy, so
// no verdict or drain waits for it. initial is the state that the node started with, or nil. changed returns a channel
// that fires at the next state change.
func (n *Notifier) Follow(ctx context.Context, initial *policy.State, changed func() <-chan struct{}) {
	old := policy.NewState()
	if initial != nil {
		n.ObserveState(old, initial)
		old = initial
	}

	for {
		if n.cfg.Yield != nil {
			n.cfg.Yield(ctx)
		}

		next := changed()
		if s := n.cfg.State(); old.Position().Before(s.Position()) {
			began := time.Now()
			n.ObserveState(old, s)
			old = s
			timing.Sleep(ctx, min(restFactor*time.Since(began), maxRest))
		}

		select {
		case <-ctx.Done():
			return
		case <-next:
		}
	}
}

// ObserveState derives the notices for the change from old to next. It must be called for each state in order.
func (n *Notifier) ObserveState(old, next *policy.State) {
	if next.Receivers.Len() == 0 {
		n.mu.Lock()
		n.conds, n.condsState, n.evaluated = nil, nil, nil
		n.mu.Unlock()
		return
	}

	n.mu.Lock()
	oldConds, ev, due := n.conds, n.evaluated, n.due
	n.mu.Unlock()
	if oldConds == nil && old.Receivers.Len() == 0 { // there was no receiver before, or this node has just started
		conds, ev := n.evaluate(next, conditions{})
		open := diffConditions(next, nil, conds)

		n.mu.Lock()
		n.setConditionsLocked(next, conds, ev)
		n.dropEndedLabelsLocked()
		n.keepLabelsLocked(open, false) // an earlier release may have opened them
		n.mu.Unlock()
		return
	}

	if oldConds == nil {
		oldConds, _ = n.evaluate(old, conditions{})
	}

	nextConds := oldConds.withSignings(old, next)
	outdated := n.condsState == nil || next.Clock >= due || oldConds.outdated(old, next)
	if outdated {
		nextConds, ev = n.evaluate(next, nextConds)
	}

	var before, after conditions // most states, such as those of load reports, leave nothing to compare
	if outdated || len(next.SigningsTouched(old)) > 0 {
		before, after = oldConds, nextConds
	}
	list := diffNotices(old, next, before, after)

	n.mu.Lock()
	defer n.mu.Unlock()

	if after != nil {
		n.setConditionsLocked(next, nextConds, ev)
	}
	n.condsState, n.observedAt = next, time.Now()

	for _, v := range list {
		if v.What == memberRemoved {
			delete(n.watched, v.Key)
		}
	}
	n.appendLocked(list) // under the same lock, so conditions and notices stay consistent
}

// setConditionsLocked makes the conditions of a state the current ones. The lock must be held.
func (n *Notifier) setConditionsLocked(s *policy.State, conds conditions, ev *evaluation) {
	n.conds, n.condsState, n.evaluated, n.observedAt = conds, s, ev, time.Now()
	n.downKeys, n.due = conds.downKeys(), conds.nextDue(s.Clock)
}

// evaluate returns the conditions of a state and their evaluation, or last and nil if it cannot be compiled. The
// publisher raises the alarm for that.
func (n *Notifier) evaluate(s *policy.State, last conditions) (conds conditions, ev *evaluation) {
	defer func() {
		if cause := recover(); cause != nil {
			n.cfg.Log.Error("cannot assess a state for notifications", "index", s.Index, "panic", cause)
			conds = last
		}
	}()

	compile := n.cfg.Compile
	if compile == nil {
		compile = (*snapshot.Snapshot)(nil).Replicated
	}

	snap, err := compile(s)
	if err != nil {
		return last, nil
	}

	ev = evaluate(snap, last)
	return ev.conds, ev
}

// observed returns the index up to which all notices have been derived.
func (n *Notifier) observed() uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()

	if n.condsState == nil {
		return 0
	}
	return n.condsState.Index
}

// add queues one notice, taking the lock.
func (n *Notifier) add(v notification.Notice) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.appendLocked([]notification.Notice{v})
}

// appendLocked adds notices, drops the oldest if there are too many, and wakes the workers. The lock must be held.
func (n *Notifier) appendLocked(list []notification.Notice) {
	if len(list) == 0 {
		return
	}

	n.keepLabelsLocked(list, n.condsState != nil && n.condsState.Feature >= feature.Pages)
	n.notices = append(n.notices, list...)
	if over := len(n.notices) - maxNotices; over > maxNotices/4 { // trim in batches
		n.notices = append(n.notices[:0:0], n.notices[over:]...)
		n.first += over
	}

	close(n.more)
	n.more = make(chan struct{})
}

// LeaderChanged adds a notice that this node has replaced before as the leader.
func (n *Notifier) LeaderChanged(before string, term uint64) {
	s := n.cfg.State()
	if s.Receivers.Len() == 0 || before == "" || before == n.cfg.Node {
		return
	}
	n.add(stampNotice(s, notification.Notice{Event: "leader", What: "changed", Severity: notification.Warning, Key: "leader",
		Text: fmt.Sprintf("%s is the new leader (term %d), replacing %s", n.cfg.Node, term, before)}, 0))
}

// noticesSince returns the notices from sequence number seq on, the next sequence number, how many notices since seq
// were dropped, and a channel that is closed when more are added.
func (n *Notifier) noticesSince(seq int) (list []notification.Notice, next, forgotten int, more <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	forgotten = max(0, n.first-seq)
	at := max(seq, n.first) - n.first
	return append([]notification.Notice(nil), n.notices[at:]...), n.first + len(n.notices), forgotten, n.more
}

// seqAfterIndex returns the sequence number of the first notice whose Raft index is above index.
func (n *Notifier) seqAfterIndex(index uint64) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	for i := range n.notices {
		if n.notices[i].Index > index {
			return n.first + i
		}
	}
	return n.first + len(n.notices)
}

// firing returns a notice for every current problem.
func (n *Notifier) firing() (list []notification.Notice) {
	n.mu.Lock()
	pic, of := n.conds, n.condsState
	n.mu.Unlock()

	for _, p := range n.OpenProblems() {
		list = append(list, p.Notice)
	}
	if of != nil {
		list = append(list, pic.firing(of)...)
	}
	return list
}

// markDelivered records that a receiver has been sent the notices up to index.
func (n *Notifier) markDelivered(receiver string, index uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.delivered[receiver] = max(n.delivered[receiver], index)
}

// recordDelivery updates a receiver's status and the delivery log, where it replaces any earlier entry for the same
// message.
func (n *Notifier) recordDelivery(d notification.Delivery) {
	n.mu.Lock()
	defer n.mu.Unlock()

	st := n.receivers[d.Receiver]
	st.Name = d.Receiver
	switch d.Status {
	case notification.Delivered:
		st.LastSuccess, st.Failing = d.At, ""
	case notification.Failed, notification.Retrying:
		st.LastFailure, st.Failing = d.At, d.Error
	}

	n.receivers[d.Receiver] = st
	for i := len(n.deliveries) - 1; i >= 0; i-- {
		if n.deliveries[i].ID == d.ID && n.deliveries[i].Receiver == d.Receiver { // a retry, or a resent alert
			n.deliveries[i] = d
			return
		}
	}

	n.deliveries = append(n.deliveries, d)
	if len(n.deliveries) > maxDeliveries {
		n.deliveries = append(n.deliveries[:0:0], n.deliveries[1:]...)
	}
}

// forgetDeliveries empties the delivery log and the receivers' status. Other leaders have made later deliveries.
func (n *Notifier) forgetDeliveries() {
	n.mu.Lock()
	defer n.mu.Unlock()

	n.deliveries = nil
	clear(n.receivers)
}

// forgetStatus removes the status of a receiver that has been edited or deleted.
func (n *Notifier) forgetStatus(receiver string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.receivers, receiver)
}

// Status returns the status of each receiver, and this node's deliveries, newest first.
func (n *Notifier) Status() notification.Notifications {
	s := n.cfg.State()

	n.mu.Lock()
	defer n.mu.Unlock()

	out := notification.Notifications{Node: n.cfg.Node, Receivers: []notification.ReceiverStatus{}, Deliveries: []notification.Delivery{}}
	for name, o := range s.Receivers.All {
		st := n.receivers[name]
		st.Name, st.Kind = name, o.Spec.Kind()
		out.Receivers = append(out.Receivers, st)
	}

	for i := len(n.deliveries) - 1; i >= 0; i-- {
		out.Deliveries = append(out.Deliveries, n.deliveries[i])
	}
	return out
}
