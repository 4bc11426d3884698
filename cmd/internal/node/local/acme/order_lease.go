package acme

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const orderTimeout = 10 * time.Minute

var errClaimTaken = errors.New("another node is ordering the certificate")

// claim is this node's exclusive, renewable lease on ordering the certificate.
type claim struct {
	m    *Manager
	mu   sync.Mutex
	body change.ClaimCertificate
}

// renew orders a certificate to replace the one that expires at replaces, unless another node claims the order first.
func (m *Manager) renew(ctx context.Context, replaces int64) error {
	for _, host := range m.want.Names { // fail before the CA counts a failed attempt
		if _, _, err := proofLocation(m.node.State(), host); err != nil {
			return err
		}
	}

	_, account, err := m.newKey()
	if err != nil {
		return err
	}

	c := &claim{m: m, body: change.ClaimCertificate{
		ID: m.want.ID, Directory: m.want.Directory, Names: m.want.Names, Holder: m.node.Label, Replaces: replaces, Account: account,
	}}
	if err := c.extend(ctx); errors.Is(err, errClaimTaken) {
		return nil
	} else if err != nil {
		return err
	}

	finish := change.FinishCertificate{ID: m.want.ID, Holder: m.node.Label}
	failure := c.hold(ctx, func(ctx context.Context) error { return m.order(ctx, c, &finish) })
	if wait := retryAfter(failure); wait > 0 {
		m.notBefore = m.node.Clock.Now(m.node.State()) + int64(wait)
		failure = fmt.Errorf("the CA asks to wait until %s: %w", time.Now().Add(wait).UTC().Format(time.RFC3339), failure)
		finish.RetryAfter = wait
	}

	_, err = m.propose(ctx, finish)
	return errors.Join(failure, err)
}

// extend acquires or renews the claim, and publishes additional proofs. It returns errClaimTaken if another node holds
// the claim.
func (c *claim) extend(ctx context.Context, proofs ...policy.CertificateChallenge) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.body.Proofs = append(c.body.Proofs, proofs...)
	outcome, err := c.m.propose(ctx, c.body)
	if err == nil && outcome.Made == "" {
		return errClaimTaken
	}
	return err
}

// hold keeps the claim while work runs, and cancels the work if the claim is lost.
func (c *claim) hold(ctx context.Context, work func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	var renewer sync.WaitGroup
	defer renewer.Wait()
	defer cancel()

	renewer.Go(func() {
		for timing.Sleep(ctx, change.CertificateLease/3) {
			if errors.Is(c.extend(ctx), errClaimTaken) {
				cancel()
			}
		}
	})
	return work(ctx)
}

// propose commits a change. It retries during a leader election, so that an issued certificate is not lost.
func (m *Manager) propose(ctx context.Context, body change.Body) (policy.Outcome, error) {
	ctx, cancel := context.WithTimeout(ctx, change.CertificateLease)
	defer cancel()
	c := change.Change{Request: rand.Text(), Actor: "node/" + m.node.Label, Reason: "certificate for " + m.want.Names[0], Body: body}
	for {
		outcome, err := m.node.Propose(ctx, c)
		if apierr.KindOf(err) != apierr.Unavailable || !timing.Sleep(ctx, pollInterval) {
			return outcome, err
		}
	}
}
