package notify

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/notification"
)

// savedAlerts holds what a node cannot derive from the state again after a restart.
type savedAlerts struct {
	Problems []OpenProblem                  `json:"problems,omitempty"`
	Labels   map[string]notification.Notice `json:"labels,omitempty"` // with which the alerts opened
}

// Save returns the data for [Notifier.Restore]. It is the same for as long as the open alerts are.
func (n *Notifier) Save() []byte {
	saved := savedAlerts{Problems: n.OpenProblems(), Labels: map[string]notification.Notice{}}

	n.mu.Lock()
	for key, first := range n.opened {
		if first.Firing {
			saved.Labels[key] = first
		}
	}
	n.mu.Unlock()

	data, _ := json.Marshal(saved) // notices always encode
	return data
}

// Restore continues the alerts that an earlier process saved. Call it before the first state is observed.
func (n *Notifier) Restore(data []byte, now time.Time) error {
	var saved savedAlerts
	if err := json.Unmarshal(data, &saved); err != nil {
		return err
	}

	n.AdoptProblems(slices.DeleteFunc(saved.Problems, func(p OpenProblem) bool { return p.Event == "" || !p.Firing }), now)

	n.mu.Lock()
	defer n.mu.Unlock()
	maps.Copy(n.opened, saved.Labels)
	return nil
}

// dropEndedLabelsLocked forgets the labels of the alerts that ended before this node's first state. The lock must be held.
func (n *Notifier) dropEndedLabelsLocked() {
	maps.DeleteFunc(n.opened, func(key string, _ notification.Notice) bool { return !n.conds[key].down && n.watched[key] == nil })
}
