package acme

import (
	"crypto/tls"

	"github.com/meridian-gtm/meridian/policy"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Manager.LoadCertificate].
func (m *Manager) Take(s *policy.State) error { return m.LoadCertificate(s) }

// Deprecated: Use [Manager.TemporaryCertificate].
func (m *Manager) Temporary() (*tls.Certificate, error) { return m.TemporaryCertificate() }
