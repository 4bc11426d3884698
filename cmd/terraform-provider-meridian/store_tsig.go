package main

import (
	"context"
	"crypto/rand"
	"encoding/base64"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/web/api"
)

// tsigStore is the store for TSIG keys.
type tsigStore struct{}

func (tsigStore) attributes() map[string]schema.Attribute {
	return map[string]schema.Attribute{
		"secret_wo":            schema.StringAttribute{Optional: true, WriteOnly: true, Sensitive: true, Description: "The secret in base64. It is stored in no plan or state. Without it, the provider generates one."},
		"secret_wo_version":    schema.StringAttribute{Optional: true, Description: "Change this, for example from 1 to 2, to give the key a new secret."},
		"keep_previous_secret": schema.BoolAttribute{Optional: true, Description: "Keeps the previous secret valid after a new one is set, until this attribute is removed."},
		"secret":               schema.StringAttribute{Computed: true, Sensitive: true, Description: "The generated secret in base64, which is stored in the state. It is null with secret_wo, and after an import."},
	}
}

// setsSecret reports whether a write gives a TSIG key a new secret. Removing the version keeps the current one.
func setsSecret(w *write) bool {
	return w.creates() || (w.changes("secret_wo_version") && !w.planned["secret_wo_version"].IsNull())
}

// plan refuses a new algorithm under the same name. The API cannot edit it, and a replacement would cut off the peers.
func (tsigStore) plan(w *write) ([]string, error) {
	if setsSecret(w) {
		w.planned.setUnknown("secret")
	}

	algorithm := func(a attributes) tfconfig.Object {
		return tfconfig.Object{"name": w.id, "algorithm": a.text("algorithm")}
	}
	sameName := !w.creates() && w.planned.text("id") == w.id
	if sameName && w.planned["algorithm"].IsKnown() && !tfconfig.Find("tsig_key").Same(algorithm(w.prior), algorithm(w.planned)) {
		return nil, &attributeError{"algorithm", "A key's algorithm cannot change. Use a new key name for the new algorithm, and remove this key once its peers have moved."}
	}
	return nil, nil
}

func (tsigStore) read(ctx context.Context, s *session, id string, _ attributes) (tfconfig.Object, error) {
	var list api.TSIGKeyList
	res, err := s.ListTSIGKeys(ctx)
	err = decode(res, err, &list)
	for _, k := range list.Items {
		if k.Name == id {
			return tfconfig.TSIGKeyOf(k), nil
		}
	}
	return nil, err
}

func (store tsigStore) write(ctx context.Context, s *session, w *write) error {
	current, err := store.read(ctx, s, w.id, nil)
	if err != nil {
		return err
	}
	if err := w.checkDrift(current); err != nil {
		return err
	}

	if w.deletes() {
		return absentIfNotFound(w.record(s.DeleteTSIGKey(ctx, w.id, nil)))
	}

	var key tfconfig.TSIGKey
	if err := tfconfig.Decode(w.object, &key); err != nil {
		return err
	}

	secret := w.config.text("secret_wo")
	if setsSecret(w) {
		w.planned.setText("secret", "")
		if w.config["secret_wo"].IsNull() { // generated here, because the cluster shows its own only once, even to a retry
			random := make([]byte, 64) // the output of the longest hash
			rand.Read(random)          // never fails
			secret = base64.StdEncoding.EncodeToString(random)
			w.planned.setText("secret", secret)
		} else if secret == "" {
			return &attributeError{"secret_wo", "The secret is empty. Give it in base64, or leave secret_wo out to have one generated."}
		}
	}

	if w.creates() {
		if current != nil {
			return errExists
		}
		return w.record(s.CreateTSIGKey(ctx, nil, api.TSIGKeyWrite{
			Name: w.id, Algorithm: key.Algorithm, Secret: secret, Grants: key.Grants, UpdatesPerMinute: key.UpdatesPerMinute, SkipReview: key.SkipReview,
		}))
	}

	grants := append([]string{}, key.Grants...)
	err = w.record(s.EditTSIGKey(ctx, w.id, nil, api.TSIGKeyEdit{Grants: &grants, UpdatesPerMinute: &key.UpdatesPerMinute, SkipReview: &key.SkipReview}))
	retires := !w.planned.flag("keep_previous_secret")
	if err == nil && retires && (setsSecret(w) || w.prior.flag("keep_previous_secret")) { // a key has two secrets at most
		err = w.record(s.RetireTSIGSecret(ctx, w.id, nil))
	}

	if err == nil && setsSecret(w) {
		if err = w.record(s.RollTSIGKey(ctx, w.id, nil, api.TSIGKeyRoll{Secret: secret})); err == nil && retires {
			err = w.record(s.RetireTSIGSecret(ctx, w.id, nil))
		}
	}
	return err
}
