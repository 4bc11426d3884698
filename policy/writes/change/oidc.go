package change

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// PutOIDC sets the OIDC login settings, or turns OIDC off if they are nil. It ends all OIDC sessions.
type PutOIDC struct {
	OIDC *policy.OIDC `json:"oidc"`
}

// level returns the feature level that the change needs.
func (b PutOIDC) level() int {
	if b.OIDC != nil && b.OIDC.TrustEmailWithoutUserInfo {
		return feature.Nodes
	}
	if b.OIDC != nil && b.OIDC.TrustEmail {
		return feature.Restore
	}
	return feature.Review
}

func (b PutOIDC) apply(tx *txn) error {
	if err := tx.checkIfMatch("the state", tx.base.Revision); err != nil {
		return err
	}
	if b.OIDC == nil && tx.Cluster.OIDC == nil {
		return apierr.Errorf(apierr.NotFound, "OIDC login is not configured")
	}

	if b.OIDC != nil {
		if err := tx.dropSyntaxProblems(b.OIDC.CheckAt(tx.Feature)); err != nil {
			return err
		}
		if ref := b.OIDC.ClientSecret; ref != nil && !tx.Secrets.Has(ref.Secret) {
			return apierr.Errorf(apierr.Invalid, "there is no secret %q; create it first: meridian secret set %s", ref.Secret, ref.Secret)
		}
	}

	tx.bumpRevision()
	tx.Cluster.OIDC = b.OIDC
	tx.endSessions(func(s policy.Session) bool { return s.Subject != "" })
	return nil
}
