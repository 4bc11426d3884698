package web

import (
	"net/http"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxSecret limits the length of a secret's value, in bytes.
const maxSecret = 32 << 10

func (s *server) ListSecrets(c *gin.Context) {
	state := s.cfg.Node.State()
	list := api.SecretList{Items: []api.SecretName{}}
	for name, secret := range state.Secrets.All {
		list.Items = append(list.Items, api.SecretName{Name: name, Binding: renderBinding(secret.Binding)})
	}
	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

// PutSecret stores a secret. It encrypts the value on this node, so that the plaintext never reaches the log or the
// state.
func (s *server) PutSecret(c *gin.Context, _ string, params api.PutSecretParams) {
	name := c.Param("name")
	var in struct {
		Value   string           `json:"value"`
		Binding *secrets.Binding `json:"binding"`
	}
	_, err := readJSON(c, maxSmallBody, &in)
	switch {
	case err != nil:
	case apierr.CheckLabel(name) != nil:
		err = apierr.Errorf(apierr.Invalid, "%v", apierr.CheckLabel(name))
	case in.Value == "" || len(in.Value) > maxSecret:
		err = apierr.Errorf(apierr.Invalid, "the secret's value is %d bytes long; it must be 1 to %d bytes", len(in.Value), maxSecret)
	}

	var ch change.Change
	if err == nil {
		ch, err = s.newChange(c, params.IfMatch, params.IdempotencyKey, nil)
	}

	var sealed []byte
	if err == nil {
		sealed, err = s.cfg.Node.Seal(name, []byte(in.Value))
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	status := http.StatusOK
	if !s.cfg.Node.State().Secrets.Has(name) {
		status = http.StatusCreated
	}

	ch.Body = change.PutSecret{Name: name, Sealed: sealed, Binding: in.Binding}
	s.proposeAndRespond(c, status, ch)
}

func (s *server) DeleteSecret(c *gin.Context, _ string, params api.DeleteSecretParams) {
	s.proposeBody(c, params.IfMatch, params.IdempotencyKey, nil, change.DeleteSecret{Name: c.Param("name")})
}
