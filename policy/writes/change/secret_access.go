package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
)

// BindSecret limits where a secret may be used. A nil Binding lifts the limit.
type BindSecret struct {
	Name    string           `json:"name"`
	Binding *secrets.Binding `json:"binding,omitempty"`
}

func (b BindSecret) apply(tx *txn) error {
	secret, ok := tx.Secrets.Get(b.Name)
	if !ok {
		return apierr.Errorf(apierr.NotFound, "there is no secret %q", b.Name)
	}
	if err := tx.checkIfMatch("the state", tx.base.Revision); err != nil {
		return err
	}
	if err := tx.checkBinding(b.Name, b.Binding); err != nil {
		return err
	}

	tx.outcome.Revision = tx.Revision
	if !sameJSON(secret.Binding, b.Binding) {
		tx.bumpRevision()
		secret.Binding = b.Binding
		tx.Secrets.Set(b.Name, secret)
	}
	return nil
}

// checkBinding rejects a binding that is malformed, or that excludes a current use of the secret.
func (tx *txn) checkBinding(secret string, b *secrets.Binding) error {
	if b == nil {
		return nil
	}
	if err := tx.dropSyntaxProblems(impact.CheckBinding(b)); err != nil {
		return err
	}

	var p apierr.Problems
	for _, u := range impact.Uses(tx.State) {
		if u.Secret == secret && !impact.Allows(b, u) && len(p) < maxProblems {
			p.Add("", "the secret is used by %s, which the new binding does not allow; add that use to the binding (the list of the secret's allowed uses), or stop using the secret there", u)
		}
	}

	if len(p) == 0 {
		return nil
	}

	refusal := apierr.Errorf(apierr.Conflict, "the new binding, which lists where secret %s may be used, leaves out places that use the secret now; add those places to the binding, or stop using the secret there first", secret)
	refusal.Problems = p
	return refusal
}

// bindingFor returns the binding that a secret has after PutSecret. A new value alone keeps the old binding.
func (tx *txn) bindingFor(secret secrets.Secret) (*secrets.Binding, error) {
	if secret.Binding == nil || tx.Feature < feature.Grants {
		old, _ := tx.Secrets.Get(secret.Name)
		return old.Binding, nil
	}
	return secret.Binding, tx.checkBinding(secret.Name, secret.Binding)
}

// checkSecretUnused rejects deleting a secret that anything refers to.
func (tx *txn) checkSecretUnused(secret string) error {
	if tx.Feature < feature.Grants {
		return nil
	}
	for _, u := range impact.Uses(tx.State) {
		if u.Secret == secret {
			return apierr.Errorf(apierr.Conflict, "secret %s is used by %s, so it cannot be deleted; remove the reference to the secret there first", secret, u.Object).
				WithSentence(message.InUse)
		}
	}
	return nil
}

// checkSecretUses rejects new uses of secrets that the caller's scopes or the secret's binding do not permit. It
// compares states, so it covers every kind of change. Existing uses are left alone.
func (tx *txn) checkSecretUses(before *policy.State) error {
	if tx.Feature < feature.Grants || !tx.mayMisuseSecrets(before) {
		return nil
	}

	for _, u := range impact.AddedUses(before, tx.State) {
		if err := tx.checkSecretUse(u); err != nil && tx.isRestore {
			tx.warnLimited("the backup brings back a use that would be refused as a change: " + u.String() + " uses secret " + u.Secret)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// mayMisuseSecrets reports whether the change could have added a forbidden use of a secret. It spares most changes the
// search for uses.
func (tx *txn) mayMisuseSecrets(before *policy.State) bool {
	oidc := impact.OIDCSecret(tx.State)
	configured := before.ConfigSum() != tx.ConfigSum() || oidc != impact.OIDCSecret(before)
	switch {
	case tx.isTransfer || tx.Secrets.Len() == 0: // transfers cannot be rejected
		return false
	case !configured && before.Zones.Sum() == tx.Zones.Sum() && before.Fetched.Len() == tx.Fetched.Len():
		return false
	case len(tx.change.Scopes) > 0 || (oidc != "" && configured):
		return true
	}

	for _, secret := range tx.Secrets.Refs {
		if secret.Binding != nil {
			return true
		}
	}
	return false
}

// checkSecretUse rejects one new use of a secret if the caller's scopes, the binding or its role as OIDC client secret
// forbid it.
func (tx *txn) checkSecretUse(u impact.Use) error {
	secret, _ := tx.Secrets.Get(u.Secret)
	switch {
	case u.Purpose == impact.OIDC:
		for _, other := range impact.Uses(tx.State) {
			if other.Secret == u.Secret && other.Purpose != impact.OIDC {
				return apierr.Errorf(apierr.Conflict, "secret %s is used by %s, and the OIDC client secret must serve nothing else; store the OIDC client secret under another name", u.Secret, other.Object)
			}
		}
	case u.Secret == impact.OIDCSecret(tx.State) && u.Via == "":
		return apierr.Errorf(apierr.Forbidden, "secret %s is the OIDC client secret, so %s cannot use it; store another secret for that", u.Secret, u.Object)
	case u.Purpose != impact.CA && !tx.change.Scopes.Allow(tx.State, impact.Scope(u.Secret)):
		return apierr.Errorf(apierr.Forbidden, "this would use secret %s in %s, which needs the scope %s; ask an admin to grant it or to make the change",
			u.Secret, u, impact.Scope(u.Secret))
	}

	if !impact.Allows(secret.Binding, u) {
		return apierr.Errorf(apierr.Forbidden, "the binding of secret %s does not allow %s; the binding lists where the secret may be used, and an admin can replace it with meridian secret bind %s", u.Secret, u, u.Secret).
			WithSentence(message.OutsideBinding, u.Secret, u)
	}
	return nil
}

// secretScopesByObject returns the scopes of the secrets that each object sends, by the object's ID.
func secretScopesByObject(s *policy.State) map[string][]string {
	scopes := map[string][]string{}
	for _, u := range impact.Uses(s) {
		if u.Purpose != impact.CA && !slices.Contains(scopes[u.Object], impact.Scope(u.Secret)) {
			scopes[u.Object] = append(scopes[u.Object], impact.Scope(u.Secret))
		}
	}
	return scopes
}

// grantUsedSecrets gives each scoped editor the secrets that its pools use, and reports whether anybody got one. It
// upgrades a state from before feature.Grants, when no scope was needed for that.
func grantUsedSecrets(s *policy.State) (changed bool) {
	secrets := secretScopesByObject(s)
	extend := func(role string, scopes *policy.Scopes) bool {
		if role != policy.RoleEditor || len(*scopes) == 0 {
			return false
		}

		var more []string
		for object, used := range secrets {
			if strings.HasPrefix(object, "pool/") && scopes.Allow(s, object) {
				more = append(more, used...)
			}
		}

		slices.Sort(more)
		*scopes = slices.Concat(*scopes, slices.Compact(more))
		changed = changed || len(more) > 0
		return len(more) > 0
	}

	for id, t := range s.Tokens.Copy().All {
		if extend(t.Role, &t.Scopes) {
			s.Tokens.Set(id, t)
		}
	}

	for name, u := range s.Users.Copy().All {
		if extend(u.Role, &u.Scopes) {
			s.Users.Set(name, u)
		}
	}

	for id, session := range s.Sessions.Copy().All { // only OIDC sessions have a role
		if extend(session.Role, &session.Scopes) {
			s.Sessions.Set(id, session)
		}
	}

	if s.Cluster.OIDC != nil {
		o := *s.Cluster.OIDC
		o.Roles = slices.Clone(o.Roles)
		for i := range o.Roles {
			if extend(o.Roles[i].Role, &o.Roles[i].Limits) {
				s.Cluster.OIDC = &o
			}
		}
	}
	return changed
}

// needsGrants describes the part of a body that needs feature.Grants, or returns "". Older nodes can propose most
// of these too, and Apply must reject them as those nodes do, so this is not part of requiredLevel.
func needsGrants(b Body) string {
	switch b := b.(type) {
	case PutSecret:
		if b.Binding != nil {
			return "binding a secret"
		}
	case PutObject:
		return needsGrants(PutConfig{Config: b.Config})
	case PutConfig:
		for _, rule := range b.Config.ReviewRules {
			for _, kind := range rule.Kinds {
				if slices.Contains(policy.LaterReviewKinds, kind) {
					return "a review rule for " + kind
				}
			}
		}
	case Batch:
		for _, part := range b.Parts {
			if what := needsGrants(part.Body); what != "" {
				return what
			}
		}
	}
	return grantedScope(b, "secret")
}

// grantedScope describes the first scope of a kind that a body gives to somebody, or returns "".
func grantedScope(b Body, kind string) string {
	var scopes policy.Scopes
	switch b := b.(type) {
	case PutToken:
		scopes = b.Scopes
	case PutUser:
		scopes = b.Scopes
	case UpdateUser:
		scopes = b.Scopes
	case PutOIDC:
		if b.OIDC != nil {
			for _, r := range b.OIDC.Roles {
				scopes = append(scopes, r.Limits...)
			}
		}
	}

	if i := slices.IndexFunc(scopes, func(scope string) bool { return strings.HasPrefix(scope, kind+"/") }); i >= 0 {
		return "the scope " + scopes[i]
	}
	return ""
}
