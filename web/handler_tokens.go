package web

import (
	"crypto/rand"
	"net/http"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// ListTokens responds with all tokens, without their secrets or hashes.
func (s *server) ListTokens(c *gin.Context) {
	state := s.cfg.Node.State()
	list := api.TokenList{Items: []api.Token{}}
	for _, t := range state.Tokens.All {
		list.Items = append(list.Items, s.renderToken(t))
	}
	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

func (s *server) renderToken(t policy.Token) api.Token {
	token := api.Token{Id: t.ID, Name: t.Name, Role: api.Role(t.Role), Scopes: t.Scopes, CreatedBy: t.CreatedBy, CreatedByName: s.actorName(t.CreatedBy), Expired: t.Expired(s.stateClock())}
	for at, to := range map[int64]*time.Time{t.CreatedAt: &token.CreatedAt, t.ExpiresAt: &token.ExpiresAt} {
		if at != 0 {
			*to = time.Unix(0, at).UTC()
		}
	}

	if !token.Expired && t.AllowsJoin() && s.cfg.Node.State().Cluster.JoinKeys[t.ID] != nil {
		token.Admits = "members"
		if t.Role == policy.RoleAgent {
			token.Admits = "agents"
		}
	}
	return token
}

// CreateToken creates a token. Its response is the only time that the secret is shown.
func (s *server) CreateToken(c *gin.Context, params api.CreateTokenParams) {
	var in struct { // api.TokenWrite, decoded into policy types
		Name      string         `json:"name"`
		Role      string         `json:"role"`
		Scopes    *policy.Scopes `json:"scopes"`
		ExpiresIn units.Duration `json:"expiresIn"`
	}

	data, err := readJSON(c, maxSmallBody, &in)
	var ch change.Change
	var scopes policy.Scopes
	if err == nil {
		scopes, err = validateScopes(in.Scopes)
	}
	if err == nil {
		ch, err = s.newChange(c, "", params.IdempotencyKey, sha256Sum(data))
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	var random [32]byte
	rand.Read(random[:]) // never fails (crypto/rand, Go 1.24)
	secret := policy.FormatToken(random)
	id, hash := policy.HashToken(secret)

	body := change.PutToken{
		ID: id, Name: in.Name, Hash: hash, Role: in.Role, Scopes: scopes, CreatedBy: c.GetString(actorKey),
		ExpiresIn: in.ExpiresIn,
	}
	if body.Token.AllowsJoin() {
		if body.JoinKey, err = s.cfg.Node.SealJoinKey(body.ID, secret); err != nil {
			s.writeError(c, err)
			return
		}
	}

	ch.Body = body
	out, ok := s.proposeOrAbort(c, ch)
	switch {
	case !ok:
	case out.Replayed:
		s.writeError(c, apierr.Errorf(apierr.Conflict, "an earlier request with this Idempotency-Key created the token, and tokens are shown only once; if you lost it, revoke %s (see meridian token list) and create another", in.Name))
	default:
		written := s.awaitPublication(c, out)
		made, applied := s.cfg.Node.State().Tokens.Get(body.ID)
		if !applied && in.ExpiresIn > 0 { // this node is behind
			made.ExpiresAt = s.stateClock() + int64(in.ExpiresIn)
		}
		s.writeJSON(c, http.StatusCreated, api.TokenMade{Token: secret, Id: body.ID, ExpiresAt: s.renderToken(made).ExpiresAt, Written: written})
	}
}

// validateScopes returns the given scopes, or nil if they were omitted. It rejects an empty list, which looks like "no
// access" but would mean no limit.
func validateScopes(in *policy.Scopes) (policy.Scopes, error) {
	if in == nil {
		return nil, nil
	}
	if len(*in) == 0 {
		return nil, &apierr.Error{Kind: apierr.Invalid, Message: "the scopes are not valid", Problems: []apierr.Problem{{Pointer: "/scopes",
			Message: "the list is empty; add at least one scope, or omit scopes for no limit"}}}
	}
	return *in, nil
}

// RevokeToken deletes a token on every node.
func (s *server) RevokeToken(c *gin.Context, id string, params api.RevokeTokenParams) {
	s.proposeBody(c, "", params.IdempotencyKey, nil, change.DeleteToken{ID: id})
}
