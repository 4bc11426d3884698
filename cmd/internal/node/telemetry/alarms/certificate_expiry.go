package alarms

import (
	"crypto/x509"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

const (
	// certificateWarning is the remaining lifetime of a member's certificate after three months of failed renewals.
	certificateWarning = 30 * 24 * time.Hour
	// authorityWarning is the authority's remaining lifetime at which new certificates begin to outlast it.
	authorityWarning = peer.NodeLifetime
)

// CertificateStatus returns the expiry status of a member's certificate, or nil if id is nil.
func CertificateStatus(id *peer.Identity, now time.Time) *policy.NodeCertificate {
	if id == nil {
		return nil
	}
	return &policy.NodeCertificate{Expires: id.Expires().UTC(), Soon: id.Expires().Sub(now) < certificateWarning}
}

// AuthorityStatus returns the expiry status of the cluster's certificate authority, or nil if there is none yet.
func AuthorityStatus(c policy.Cluster, now time.Time) *policy.NodeCertificate {
	ca, err := x509.ParseCertificate(c.CA)
	if err != nil {
		return nil
	}
	return &policy.NodeCertificate{Expires: ca.NotAfter.UTC(), Soon: ca.NotAfter.Sub(now) < authorityWarning}
}

// Limits on the servers' certificates in a member's status.
const (
	maxExpiring = 1000
	maxAlike    = 100 // with the same expiry, so that a widely shared one hides no other
)

// ExpiringForPeers returns those of the certificates that a member's probes saw of which it tells the others.
func ExpiringForPeers(seen []policy.SeenCertificate, now time.Time) (list []policy.SeenCertificate) {
	alike := map[int64]int{}
	for _, c := range assess.Expiring(seen, now) {
		alike[c.Expires.Unix()]++
		if alike[c.Expires.Unix()] <= maxAlike && len(list) < maxExpiring {
			list = append(list, c)
		}
	}
	return list
}
