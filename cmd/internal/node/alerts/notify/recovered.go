package notify

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// justRecovered reports whether a state is the one that meridian recover wrote.
func justRecovered(s *policy.State) bool {
	if s.AuditHead == nil {
		return false
	}

	record, _ := s.Audit.Get(auditlog.Key(s.AuditHead.Seq))
	entry, err := record.Decode()
	return err == nil && entry.Index == s.Index && entry.Kind == change.KindOf(change.RecoverCluster{})
}

// observeInitial observes the state that the node started with. A recovery removes members while the node is stopped, so
// no change of state ends the alerts that are about them, or that they sent.
func (n *Notifier) observeInitial(s *policy.State) {
	var removals []notification.Notice
	if justRecovered(s) {
		n.recovered.Store(true)
		for _, p := range n.OpenProblems() {
			if p.What == memberLost && memberOf(s, p.Key) == nil {
				removals = append(removals, removal(s, p.Key))
			}
		}
	}

	n.ObserveState(policy.NewState(), s)

	n.mu.Lock()
	defer n.mu.Unlock()

	for _, v := range removals {
		delete(n.watched, v.Key)
	}
	n.appendLocked(removals)
}
