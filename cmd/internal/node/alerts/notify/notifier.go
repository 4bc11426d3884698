package notify

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/egress"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/notification"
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
	// Failing replicates why the last delivery to a receiver failed, or "" if it did not. It may be nil.
	Failing func(ctx context.Context, receiver, why string) error
	Allow   []netip.Prefix // hosts to which plain HTTP may go
	Proxy   *egress.Proxy  // for HTTP; may be nil
	Log     *slog.Logger
	Failed  func()                // called for each failed request; may be nil
	Yield   func(context.Context) // waits until more urgent work is done; may be nil

	// Compile returns the snapshot of a state without this node's own inputs. If it is nil, each is compiled afresh.
	Compile func(*policy.State) (*snapshot.Snapshot, error)
	// Link returns the link from a page to the UI, or "". It may be nil.
	Link func(notification.Notice) string
	// Relay has another node make a request for which this one could not connect, and returns its result. It may be nil.
	Relay func(context.Context, RelayRequest) (RelayReply, error)
	// VoterLacksLeader reports whether another voter that this node reaches has no leader. It may be nil.
	VoterLacksLeader func() bool
	// OriginAnswers reports whether a cluster whose pages a restore has inherited still runs. It may be nil.
	OriginAnswers func() bool
}

// Notifier derives notices on every node, and delivers them on the leader.
type Notifier struct {
	cfg           Config
	deferredMails atomic.Int32 // running calls of retryDeferred
	recovered     atomic.Bool  // the node started from a recovery, and Leaderless has yet to act on that
	lastSave      atomic.Pointer[save]
	resolutions   sync.Map // a message for each trigger

	// Only ObserveState uses these.
	announced uint64        // the index of the last announcement of a feature level
	previewed chan struct{} // closed once its notice has been added; nil before the first

	mu         sync.Mutex
	notices    []notification.Notice // oldest first
	first      int                   // sequence number of notices[0]
	previewing []uint64              // the indexes of the announcements whose notices are yet to be added, oldest first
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
	if cfg.Compile == nil {
		cfg.Compile = (*snapshot.Snapshot)(nil).Replicated
	}
	if cfg.Failed == nil {
		cfg.Failed = func() {}
	}

	return &Notifier{
		cfg: cfg, watched: map[string]*watched{}, opened: map[string]firstLabels{},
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
		n.observeInitial(initial)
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

	if a, ok := n.newAnnouncement(next); ok {
		defer n.startPreview(next, a) // once the state counts as observed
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

	snap, err := n.cfg.Compile(s)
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
	return n.observedLocked()
}

// observedLocked is like observed, but the lock must be held.
func (n *Notifier) observedLocked() uint64 {
	switch {
	case n.condsState == nil:
		return 0
	case len(n.previewing) > 0:
		return min(n.condsState.Index, n.previewing[0]-1)
	}
	return n.condsState.Index
}

// appendLocked adds notices, and drops the oldest if there are too many. The lock must be held.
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
}

// LeaderChanged adds a notice that this node has replaced before as the leader.
func (n *Notifier) LeaderChanged(before string, term uint64) {
	s := n.cfg.State()
	if s.Receivers.Len() == 0 || before == "" || before == n.cfg.Node {
		return
	}

	l := noticeList{state: s}
	l.add("leader", "changed", "leader", notification.Warning, fmt.Sprintf("%s is the new leader (term %d), replacing %s", n.cfg.Node, term, before), 0)

	n.mu.Lock()
	defer n.mu.Unlock()
	n.appendLocked(l.notices)
}

// noticesSince returns those of the notices from a sequence number on that are still kept, the next number, and
// the index up to which all notices had been derived at that moment.
func (n *Notifier) noticesSince(seq int) (list []notification.Notice, next int, observed uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.notices[max(0, seq-n.first):]), n.first + len(n.notices), n.observedLocked()
}

// firing returns a notice for every current problem.
func (n *Notifier) firing() (list []notification.Notice) {
	n.mu.Lock()
	conds, s := n.conds, n.condsState
	n.mu.Unlock()

	for _, key := range conds.downKeys() {
		list = append(list, conds[key].notice(s, key))
	}

	list = withSuspects(s, list)
	for _, p := range n.OpenProblems() {
		list = append(list, p.Notice)
	}
	return list
}

// markDelivered records that a receiver has been sent the notices up to index.
func (n *Notifier) markDelivered(receiver string, index uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.delivered[receiver] = max(n.delivered[receiver], index)
}

// newDelivery describes an attempt to deliver some notices, which may be repeated until a deadline.
func newDelivery(r *notification.Receiver, list []notification.Notice, a attempt, deadline time.Time) notification.Delivery {
	d := notification.Delivery{
		ID: messageID(r.Name, list), Receiver: r.Name, At: time.Now(), Attempts: 1, Notices: len(list), Text: summary(list), Code: a.code,
	}

	switch {
	case a.err == nil:
		d.Status = notification.Delivered
	case a.final(), d.At.After(deadline):
		d.Status, d.Error = notification.Failed, a.err.Error()
	default:
		d.Status, d.Error = notification.Retrying, a.err.Error()
	}
	return d
}

// recordDelivery updates a receiver's status and the delivery log, where it replaces any earlier entry for the same
// message.
func (n *Notifier) recordDelivery(ctx context.Context, d notification.Delivery) {
	if d.Status == notification.Failed && !d.Test {
		n.cfg.Log.Warn("could not deliver a notification", "receiver", d.Receiver, "message", d.ID, "error", d.Error)
	}
	n.replicateFailure(ctx, d.Receiver, d.Error)

	n.mu.Lock()
	defer n.mu.Unlock()

	st := n.receivers[d.Receiver]
	st.Failing = d.Error
	if d.Error == "" {
		st.LastSuccess = d.At
	} else {
		st.LastFailure = d.At
	}
	n.receivers[d.Receiver] = st

	for i, old := range n.deliveries {
		switch {
		case old.ID == d.ID && old.Error != "":
			d.Attempts += old.Attempts
		case old.Receiver == d.Receiver && old.Status == notification.Retrying && !d.Test: // d has taken its place
			n.deliveries[i].Status = notification.Failed
		}
	}

	others := slices.DeleteFunc(n.deliveries, func(old notification.Delivery) bool { return old.ID == d.ID })
	n.deliveries = append(others[max(0, len(others)+1-maxDeliveries):], d)
}

// replicateFailure tells later leaders why a receiver fails, or with "" that it does not.
func (n *Notifier) replicateFailure(ctx context.Context, receiver, why string) {
	if was, _ := n.cfg.State().FailingReceivers.Get(receiver); was != why && n.cfg.Failing != nil {
		_ = n.cfg.Failing(ctx, receiver, why) // the next delivery tries again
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
func (n *Notifier) forgetStatus(ctx context.Context, receiver string) {
	n.replicateFailure(ctx, receiver, "")

	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.receivers, receiver)
}

// statusOf returns the status of a receiver. Until this node has tried it, that is what an earlier leader found.
func (n *Notifier) statusOf(receiver string) notification.ReceiverStatus {
	failing, _ := n.cfg.State().FailingReceivers.Get(receiver)

	n.mu.Lock()
	defer n.mu.Unlock()
	return cmp.Or(n.receivers[receiver], notification.ReceiverStatus{Failing: failing})
}

// Status returns the status of each receiver, and this node's deliveries, newest first.
func (n *Notifier) Status() notification.Notifications {
	out := notification.Notifications{Node: n.cfg.Node, Receivers: []notification.ReceiverStatus{}}
	for name, o := range n.cfg.State().Receivers.All {
		st := n.statusOf(name)
		st.Name, st.Kind = name, o.Spec.Kind()
		out.Receivers = append(out.Receivers, st)
	}

	n.mu.Lock()
	defer n.mu.Unlock()

	out.Deliveries = append([]notification.Delivery{}, n.deliveries...)
	slices.Reverse(out.Deliveries)
	return out
}
