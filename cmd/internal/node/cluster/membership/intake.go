package membership

import "github.com/meridian-gtm/meridian/raftstore"

// Intake returns what this node has received from its leaders.
func (m *Manager) Intake() raftstore.Intake {
	if store := m.store.Load(); store != nil {
		return store.Intake()
	}
	return raftstore.Intake{Busy: true}
}
