package web

import (
	"net/http"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/web/api"
)

// BindSecret limits a secret to some uses and destinations.
func (s *server) BindSecret(c *gin.Context, _ string, params api.BindSecretParams) {
	var binding secrets.Binding
	data, err := readJSON(c, maxSmallBody, &binding)
	if err != nil {
		s.writeError(c, err)
		return
	}

	s.proposeBody(c, params.IfMatch, params.IdempotencyKey, sha256Sum(data), change.BindSecret{Name: c.Param("name"), Binding: &binding})
}

// UnbindSecret removes a secret's binding.
func (s *server) UnbindSecret(c *gin.Context, _ string, params api.UnbindSecretParams) {
	s.proposeBody(c, params.IfMatch, params.IdempotencyKey, nil, change.BindSecret{Name: c.Param("name")})
}

// ListSecretAccess responds with each secret's uses, and the callers who could redirect it.
func (s *server) ListSecretAccess(c *gin.Context) {
	state := s.cfg.Node.State()
	uses := map[string][]impact.Use{}
	for _, u := range impact.Uses(state) {
		uses[u.Secret] = append(uses[u.Secret], u)
	}

	list := api.SecretAccessList{Items: []api.SecretAccess{}, Enforced: state.Feature >= feature.Grants}
	for name, secret := range state.Secrets.All {
		item := api.SecretAccess{Name: name, Binding: renderBinding(secret.Binding), Uses: []api.SecretUse{}, Holders: []api.SecretHolder{}}
		seen := map[api.SecretUse]bool{} // hooks that differ only in their body look alike
		for _, u := range uses[name] {
			if use := (api.SecretUse{Object: u.Object, Use: u.Purpose, Destination: u.Destination(), Via: u.Via}); !seen[use] {
				seen[use] = true
				item.Uses = append(item.Uses, use)
			}
		}

		for _, h := range impact.Holders(state, secret, uses[name], s.stateClock()) {
			item.Holders = append(item.Holders, api.SecretHolder{Kind: h.Kind, Name: h.Name, Id: h.ID, Why: h.Why, Confined: h.Confined})
		}
		list.Items = append(list.Items, item)
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

func renderBinding(b *secrets.Binding) *api.SecretBinding {
	if b == nil {
		return nil
	}
	return &api.SecretBinding{Uses: b.Uses, Destinations: b.Destinations}
}
