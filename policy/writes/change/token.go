package change

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// PutToken creates an API token. Its lifetime starts at the change's clock.
type PutToken struct {
	policy.Token
	ExpiresIn units.Duration `json:"expiresIn,omitempty"` // 0 means never
	// JoinKey is the sealed verifier with which a joining node proves that it knows the token. Only tokens that let
	// nodes join have one.
	JoinKey []byte `json:"joinKey,omitempty"`
}

// level returns the feature level that the change needs.
func (b PutToken) level() int {
	if len(b.Scopes) > 0 {
		return feature.Review
	}
	return feature.Access
}

func (b PutToken) apply(tx *txn) error {
	if err := policy.CheckTokenRole(tx.Feature, b.Role); err != nil {
		return err
	}
	if err := policy.CheckScopesAt(tx.Feature, b.Role, b.Scopes); err != nil {
		return err
	}
	if err := apierr.CheckLabel(b.Name); err != nil {
		return apierr.Errorf(apierr.Invalid, "%v", err)
	}
	if b.ID == "" || len(b.Hash) != sha256.Size {
		return apierr.Errorf(apierr.Invalid, "a token needs an id and a hash of %d bytes", sha256.Size)
	}
	if b.ExpiresIn != 0 && (b.ExpiresIn < policy.MinTokenLife || b.ExpiresIn > policy.MaxTokenLife) {
		return apierr.Errorf(apierr.Invalid, "a token's lifetime must be between %v and %v, not %v", policy.MinTokenLife, policy.MaxTokenLife, b.ExpiresIn)
	}
	if b.Token.AllowsJoin() != (len(b.JoinKey) > 0) {
		return apierr.Errorf(apierr.Invalid, "cannot create the token: the request must have a join key, for adding nodes to the cluster, if the token's role is %s or %s, and must not have one otherwise; use meridian token create, which does this for you", policy.RoleAdmin, policy.RoleNode)
	}

	for id, t := range tx.Tokens.All {
		if id == b.ID {
			return apierr.Errorf(apierr.Conflict, "token %s already exists; create another one", b.ID)
		}
		if t.Name == b.Name && !t.Expired(tx.Clock) {
			return apierr.Errorf(apierr.Conflict, "a token named %q already exists (%s); revoke it first, or choose another name", t.Name, t.ID)
		}
	}

	tx.pruneTokens()
	tx.evictExpiredTokens(policy.MaxTokens - 1)
	if tx.Tokens.Len() >= policy.MaxTokens {
		return apierr.Errorf(apierr.Conflict, "the limit of %d tokens is reached; revoke some", policy.MaxTokens)
	}

	t := b.Token
	t.CreatedAt, t.ExpiresAt = tx.Clock, 0
	if b.ExpiresIn > 0 {
		t.ExpiresAt = tx.Clock + int64(b.ExpiresIn)
	}

	if tx.Feature >= feature.Leavers && t.CreatedBy != "" {
		if !tx.base.MayOverride(t.CreatedBy) { // the request was under way when its caller's access ended
			return apierr.Errorf(apierr.Conflict, "cannot create the token, because %s is no longer an admin; log in again, or use another token", t.CreatedBy)
		}

		origin := originOf(tx.base, policy.Login{Actor: t.CreatedBy, Person: tx.change.Person})
		t.Origin, t.Person = origin.Actor, origin.Person
	}

	tx.bumpRevision()
	tx.Tokens.Set(t.ID, t)
	tx.setJoinKey(t.ID, b.JoinKey)
	return nil
}

// pruneTokens deletes the tokens that expired long ago.
func (tx *txn) pruneTokens() {
	var gone []string
	for id, t := range tx.Tokens.All {
		if t.Forgotten(tx.Clock) {
			gone = append(gone, id)
		}
	}

	for _, id := range gone {
		tx.deleteToken(id)
	}
}

// deleteToken deletes a token and its join key.
func (tx *txn) deleteToken(id string) {
	tx.passOnOrigin(id)
	tx.rememberToken(id)
	tx.Tokens.Delete(id)
	tx.setJoinKey(id, nil)
}

// isLastingAdmin reports whether a token is an admin's and never expires. The cluster always keeps one.
func isLastingAdmin(t policy.Token) bool { return t.Role == policy.RoleAdmin && t.ExpiresAt == 0 }

// evictExpiredTokens deletes expired tokens, the earliest first, until at most limit tokens remain.
func (tx *txn) evictExpiredTokens(limit int) {
	excess := tx.Tokens.Len() - limit
	if excess <= 0 || tx.Feature < feature.Nodes {
		return
	}

	var expired []policy.Token
	for _, t := range tx.Tokens.All {
		if t.Expired(tx.Clock) {
			expired = append(expired, t)
		}
	}

	slices.SortStableFunc(expired, func(a, b policy.Token) int { return cmp.Compare(a.ExpiresAt, b.ExpiresAt) })
	for _, t := range expired[:min(excess, len(expired))] {
		tx.deleteToken(t.ID)
	}
}

// TouchToken records that a token is in use. Nodes propose it when [policy.Token.UseIsNews] says so.
type TouchToken struct {
	ID string `json:"id"`
}

func (b TouchToken) apply(tx *txn) error {
	if t, ok := tx.Tokens.Get(b.ID); ok {
		t.UsedAt = tx.Clock
		tx.Tokens.Set(t.ID, t)
	}
	return nil
}

// setJoinKey sets a token's join key, or deletes it if key is nil. It copies the map, which earlier states share.
func (tx *txn) setJoinKey(id string, key []byte) {
	if _, ok := tx.Cluster.JoinKeys[id]; !ok && key == nil {
		return
	}

	keys := map[string][]byte{}
	for k, v := range tx.Cluster.JoinKeys {
		if k != id {
			keys[k] = v
		}
	}

	if key != nil {
		keys[id] = key
	}
	tx.Cluster.JoinKeys = keys
}

// DeleteToken revokes a token. It rejects revoking the last admin token that never expires.
type DeleteToken struct {
	ID string `json:"id"`
}

func (b DeleteToken) apply(tx *txn) error {
	if !tx.Tokens.Has(b.ID) {
		return apierr.Errorf(apierr.NotFound, "there is no token %q", b.ID)
	}

	left := false
	for id, t := range tx.Tokens.All {
		left = left || (id != b.ID && isLastingAdmin(t))
	}

	if !left {
		return apierr.Errorf(apierr.Unsafe, "this is the last admin token that never expires; create another one first")
	}

	tx.bumpRevision()
	tx.deleteToken(b.ID)
	tx.endSessions(func(s policy.Session) bool { return s.Token == b.ID })
	return nil
}
