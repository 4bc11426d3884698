package change

import (
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// PutSecret stores a secret, sealed by the node that received it.
type PutSecret struct {
	secrets.Secret
}

func (b PutSecret) apply(tx *txn) error {
	if err := apierr.CheckLabel(b.Name); err != nil {
		return apierr.Errorf(apierr.Invalid, "%v", err)
	}
	if len(b.Sealed) == 0 || len(b.Sealed) > 64<<10 {
		return apierr.Errorf(apierr.Invalid, "secret %q has %d bytes; the allowed range is 1 to 65536", b.Name, len(b.Sealed))
	}
	if err := tx.checkIfMatch("the state", tx.base.Revision); err != nil {
		return err
	}

	var err error
	if b.Binding, err = tx.bindingFor(b.Secret); err != nil {
		return err
	}

	tx.bumpRevision()
	tx.Secrets.Set(b.Name, b.Secret)
	return nil
}

// DeleteSecret deletes a secret. It is rejected if anything uses the secret.
type DeleteSecret struct {
	Name string `json:"name"`
}

func (b DeleteSecret) apply(tx *txn) error {
	if !tx.Secrets.Has(b.Name) {
		return apierr.Errorf(apierr.NotFound, "there is no secret %q", b.Name)
	}
	if err := tx.checkIfMatch("the state", tx.base.Revision); err != nil {
		return err
	}
	if err := tx.checkUsers("secret "+b.Name, secretUsers(tx.State, b.Name)); err != nil {
		return err
	}

	for _, m := range tx.Monitors.All {
		for _, ref := range m.Spec.Secrets() {
			if ref.Secret == b.Name {
				return apierr.Errorf(apierr.Conflict, "monitor %q uses the secret %q, so the secret cannot be deleted; change the monitor first", m.Spec.Name, b.Name).
					WithSentence(message.InUse)
			}
		}
	}

	if o := tx.Cluster.OIDC; o != nil && o.ClientSecret != nil && o.ClientSecret.Secret == b.Name {
		return apierr.Errorf(apierr.Conflict, "OIDC login uses the secret %q, so the secret cannot be deleted; change the OIDC settings first", b.Name).
			WithSentence(message.InUse)
	}

	for _, r := range tx.Receivers.All {
		for _, ref := range r.Spec.Secrets() {
			if ref.Secret == b.Name {
				return apierr.Errorf(apierr.Conflict, "notification %q uses the secret %q, so the secret cannot be deleted; change the notification first", r.Spec.Name, b.Name).
					WithSentence(message.InUse)
			}
		}
	}

	if err := tx.checkSecretUnused(b.Name); err != nil {
		return err
	}

	tx.bumpRevision()
	tx.Secrets.Delete(b.Name)
	return nil
}
