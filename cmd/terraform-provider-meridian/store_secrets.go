package main

import (
	"context"
	"errors"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/web/api"
)

// secretStore is the store for secrets. Their values are never in a plan or a state, and the API never returns them.
type secretStore struct{}

func (secretStore) attributes() map[string]schema.Attribute {
	return map[string]schema.Attribute{
		"value_wo":         schema.StringAttribute{Optional: true, WriteOnly: true, Sensitive: true, Description: "The value. It is sent when the secret is created and when value_wo_version changes, and is stored in no plan or state."},
		"value_wo_version": schema.StringAttribute{Optional: true, Description: "Change this, for example from 1 to 2, to send value_wo again."},
	}
}

func (secretStore) plan(w *write) ([]string, error) {
	if (w.creates() || w.changes("value_wo_version")) && w.config["value_wo"].IsNull() {
		return nil, &attributeError{"value_wo", "A new secret, or a new value_wo_version, needs value_wo."}
	}
	return nil, nil
}

func (secretStore) read(ctx context.Context, s *session, id string, _ attributes) (tfconfig.Object, error) {
	var list api.SecretList
	res, err := s.ListSecrets(ctx)
	err = decode(res, err, &list)
	for _, secret := range list.Items {
		if secret.Name == id {
			return tfconfig.ObjectOf(secret), nil
		}
	}
	return nil, err
}

func (store secretStore) write(ctx context.Context, s *session, w *write) error {
	current, err := store.read(ctx, s, w.id, nil)
	switch {
	case err != nil:
		return err
	case w.creates() && current != nil:
		return errExists
	case current == nil || w.deletes() || w.changes("binding") || w.object["binding"] != nil: // otherwise the binding stays
		if err := w.checkDrift(current); err != nil {
			return err
		}
	}

	if w.deletes() {
		return absentIfNotFound(w.record(s.DeleteSecret(ctx, w.id, nil)))
	}

	var secret api.SecretName
	if err := tfconfig.Decode(w.object, &secret); err != nil {
		return err
	}

	if w.creates() || w.changes("value_wo_version") {
		if err := w.record(s.PutSecret(ctx, w.id, nil, api.SecretWrite{Value: w.config.text("value_wo"), Binding: secret.Binding})); err != nil {
			return err
		}
	}

	switch {
	case w.creates() || !w.changes("binding"):
		return nil
	case secret.Binding == nil:
		return w.record(s.UnbindSecret(ctx, w.id, nil))
	}
	return w.record(s.BindSecret(ctx, w.id, nil, *secret.Binding))
}

// record keeps the warnings of a call that responds with an api.WriteResult or an api.TSIGKeyMade, and returns its error.
func (w *write) record(res *http.Response, err error) error {
	var result struct {
		api.WriteResult
		Written api.WriteResult `json:"written"`
	}
	err = decode(res, err, &result)
	if r, ok := errors.AsType[*refusal](err); ok {
		r.deletion = w.deletes()
	}

	w.warnings = append(w.warnings, warningTexts(result.Warnings, result.Sentences)...)
	w.warnings = append(w.warnings, warningTexts(result.Written.Warnings, result.Written.Sentences)...)
	return err
}
