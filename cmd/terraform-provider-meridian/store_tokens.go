package main

import (
	"context"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/web/api"
)

// tokenStore is the store for API tokens. The cluster makes a token and shows it once, so it has to be in the state.
type tokenStore struct{}

func (tokenStore) attributes() map[string]schema.Attribute {
	return map[string]schema.Attribute{
		"token":      schema.StringAttribute{Computed: true, Sensitive: true, Description: "The token. It is stored in the state, and is null after an import."},
		"token_id":   schema.StringAttribute{Computed: true, Description: "The ID by which the audit log names the token."},
		"expires_at": schema.StringAttribute{Computed: true, Description: "When the token expires. The first apply after that creates a new one."},
	}
}

// plan replaces a token whose meaning changes, because the API cannot edit one.
func (tokenStore) plan(w *write) (replacedBy []string, _ error) {
	r := &managedResource{Resource: tfconfig.Find("token")}
	if prior, _ := r.objectOf(w.prior); w.creates() || (tfconfig.IsKnown(w.object) && r.Same(prior, w.object)) {
		return nil, nil
	}
	for _, f := range r.Shape.Fields {
		replacedBy = append(replacedBy, f.Name)
	}
	return replacedBy, nil
}

// findToken returns the unexpired token with the given name, or nil.
func findToken(ctx context.Context, s *session, name string) (*api.Token, error) {
	var list api.TokenList
	res, err := s.ListTokens(ctx)
	err = decode(res, err, &list)
	for _, t := range list.Items {
		if t.Name == name && !t.Expired {
			return &t, nil
		}
	}
	return nil, err
}

func (tokenStore) read(ctx context.Context, s *session, id string, state attributes) (tfconfig.Object, error) {
	t, err := findToken(ctx, s, id)
	if known := state.text("token_id"); t == nil || (known != "" && known != t.Id) { // the latter is someone else's
		return nil, err
	}

	token := tfconfig.Token{Name: t.Name, Role: string(t.Role), Scopes: t.Scopes}
	if !t.ExpiresAt.IsZero() {
		token.ExpiresIn = units.Duration(t.ExpiresAt.Sub(t.CreatedAt))
	}

	setTokenStatus(state, t.Id, t.ExpiresAt)
	return tfconfig.ObjectOf(token), nil
}

func setTokenStatus(a attributes, id string, expires time.Time) {
	a.setText("token_id", id)
	a.setText("expires_at", "")
	if !expires.IsZero() {
		a.setText("expires_at", expires.UTC().Format(time.RFC3339))
	}
}

func (tokenStore) write(ctx context.Context, s *session, w *write) error {
	if w.deletes() {
		return absentIfNotFound(w.record(s.RevokeToken(ctx, w.prior.text("token_id"), nil)))
	} else if !w.creates() {
		return nil // only the spelling has changed
	}

	if t, err := findToken(ctx, s, w.id); err != nil {
		return err
	} else if t != nil {
		return errExists
	}

	var token tfconfig.Token
	if err := tfconfig.Decode(w.object, &token); err != nil {
		return err
	}

	body := api.TokenWrite{Name: token.Name, Role: api.Role(token.Role), Scopes: token.Scopes}
	if token.ExpiresIn != 0 {
		body.ExpiresIn = token.ExpiresIn.String()
	}

	var made api.TokenMade
	res, err := s.CreateToken(ctx, nil, body)
	if err = decode(res, err, &made); refusedAs(err, "conflict") && res.Header.Get(retriedHeader) != "" {
		// An earlier attempt made the token, but its response was lost. Nobody knows that token, so make another.
		if lost, _ := findToken(ctx, s, w.id); lost != nil && w.record(s.RevokeToken(ctx, lost.Id, nil)) == nil {
			res, err = s.CreateToken(ctx, nil, body)
			err = decode(res, err, &made)
		}
	}

	w.planned.setText("token", made.Token)
	setTokenStatus(w.planned, made.Id, made.ExpiresAt)
	w.warnings = append(w.warnings, warningTexts(made.Written.Warnings, made.Written.Sentences)...)
	return err
}
