package notify

import (
	"encoding/json"
	"maps"
	"slices"
	"time"
)

// savedAlerts holds what a node cannot derive from the state again after a restart.
type savedAlerts struct {
	Problems []OpenProblem          `json:"problems,omitempty"`
	Labels   map[string]firstLabels `json:"labels,omitempty"`
}

// A save is a result of Save, with what it was made from.
type save struct {
	problems []OpenProblem
	edits    int
	data     []byte
}

// Save returns the data for [Notifier.Restore]. It is the same for as long as the open alerts are. The caller must not
// modify it.
func (n *Notifier) Save() []byte {
	saved := savedAlerts{Problems: n.OpenProblems(), Labels: map[string]firstLabels{}}
	same := func(a, b OpenProblem) bool { return a.ID == b.ID && slices.Equal(a.Witnesses, b.Witnesses) } // texts change often

	n.mu.Lock()
	edits := n.labelEdits
	if last := n.lastSave.Load(); last != nil && last.edits == edits && slices.EqualFunc(last.problems, saved.Problems, same) {
		n.mu.Unlock()
		return last.data // a lost region has thousands of labels
	}

	for key, first := range n.opened {
		if first.Firing {
			saved.Labels[key] = first
		}
	}
	n.mu.Unlock()

	data, _ := json.Marshal(saved) // notices always encode
	n.lastSave.Store(&save{saved.Problems, edits, data})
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
	n.labelEdits++
	return nil
}

// dropEndedLabelsLocked forgets the labels of the alerts that ended before this node's first state. The lock must be held.
func (n *Notifier) dropEndedLabelsLocked() {
	maps.DeleteFunc(n.opened, func(key string, _ firstLabels) bool { return !n.conds[key].down && n.watched[key] == nil })
	n.labelEdits++
}
