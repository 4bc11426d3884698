package monitor

// spellOutDefaults sets the keys that protect the clients, which have no default below feature.SafeDefaults.
func (m *Monitor) spellOutDefaults() {
	m.Confirm = defaultConfirm
	m.MaxFailureRate = new(DefaultFailureLimit)
}
