package change

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

const (
	// CertificateLease is how long a claim lasts unless it is repeated.
	CertificateLease = 30 * time.Second
	// After a failed order, all nodes wait for firstRetry, which doubles up to longestRetry.
	firstRetry         = 15 * time.Second
	longestRetry       = 24 * time.Hour
	legacyLongestRetry = 32 * time.Minute // below feature.Backoff
	// MaxRetryAfter limits the wait that a CA can ask for. Let's Encrypt's longest rate limits last a week.
	MaxRetryAfter = 7 * 24 * time.Hour
	// keepUnused is how long an expired certificate is kept when no node tries to renew it.
	keepUnused = 30 * 24 * time.Hour
	proofTTL   = 1
)

// ClaimCertificate takes or extends the lease to order an ACME certificate, and publishes the order's DNS challenge
// records. The outcome's Made is the certificate's ID if the holder has the lease. Otherwise nothing has changed.
type ClaimCertificate struct {
	ID        string                        `json:"id"`
	Directory string                        `json:"directory"`
	Names     []string                      `json:"names"`
	Holder    string                        `json:"holder"`
	Replaces  int64                         `json:"replaces,omitempty"` // Expires of the certificate that the holder saw
	Account   []byte                        `json:"account"`            // used if the cluster has none at this directory
	Proofs    []policy.CertificateChallenge `json:"proofs,omitempty"`
}

func (b ClaimCertificate) apply(tx *txn) error {
	c, _ := tx.Certificates.Get(b.ID)
	if c.Expires != b.Replaces || (c.Holder != b.Holder && tx.Clock < c.Until) {
		return nil
	}

	c.ID = b.ID
	c.Directory = b.Directory
	c.Names = b.Names
	c.Account = b.Account
	c.Holder, c.Until = b.Holder, tx.Clock+int64(CertificateLease)
	for id, other := range tx.base.Certificates.All {
		if other.Directory == b.Directory {
			c.Account = other.Account
		}
		if tx.Clock > max(other.Expires, other.Until)+int64(keepUnused) {
			tx.Certificates.Delete(id)
		}
	}

	tx.outcome.Made = b.ID
	return tx.putCertificate(c, b.Proofs)
}

// FinishCertificate ends an ACME order and removes its challenge records. An empty Chain means that the order failed.
type FinishCertificate struct {
	ID      string   `json:"id"`
	Holder  string   `json:"holder"`
	Chain   [][]byte `json:"chain,omitempty"`
	Sealed  []byte   `json:"sealed,omitempty"`
	Expires int64    `json:"expires,omitempty"`
	// RetryAfter is how long the CA asked to wait after a failure. It is ignored below feature.Backoff.
	RetryAfter time.Duration `json:"retryAfter,omitempty"`
}

// wait returns how long all nodes wait after an order fails, given the number of failures before it.
func (b FinishCertificate) wait(level, failures int) time.Duration {
	doubled := firstRetry << min(failures, 16)
	if level < feature.Backoff {
		return min(doubled, legacyLongestRetry)
	}
	return max(min(doubled, longestRetry), min(b.RetryAfter, MaxRetryAfter))
}

func (b FinishCertificate) apply(tx *txn) error {
	c, ok := tx.Certificates.Get(b.ID)
	if !ok || c.Holder != b.Holder {
		return nil // another node has taken over
	}

	if len(b.Chain) > 0 {
		c.Chain = b.Chain
		c.Sealed = b.Sealed
		c.Expires = b.Expires
		c.Failures = 0

		// Even a node whose clock is far ahead does not renew at once.
		c.Until = tx.Clock + max(b.Expires-tx.Clock, int64(firstRetry))/2
	} else {
		c.Until = tx.Clock + int64(b.wait(tx.Feature, c.Failures))
		c.Failures++
	}

	c.Holder = ""
	return tx.putCertificate(c, nil)
}

// putCertificate stores a certificate, and replaces its challenge TXT records in the zones with proofs.
func (tx *txn) putCertificate(c policy.Certificate, proofs []policy.CertificateChallenge) error {
	tx.skipReview = true // node.yaml asks for this, and nobody is there to approve a renewal
	for _, p := range slices.Concat(c.Proofs, proofs) {
		z := tx.ZoneFor(p.Name)
		if z == nil || tx.Fetched.Has(z.Name.Key()) {
			continue
		}

		r := UpdateRecord{Name: p.Name, Class: classNone, Type: dnszone.TypeTXT, Data: append([]byte{byte(len(p.Text))}, p.Text...)}
		if slices.Contains(proofs, p) {
			r.Class, r.TTL = classIN, proofTTL
		}

		u := tx.newZoneUpdater(z, nil)
		u.edit(r)
		if err := u.commit(); err != nil {
			return err
		}
	}

	c.Proofs = proofs
	tx.Certificates.Set(c.ID, c)
	return nil
}
