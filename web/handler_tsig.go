package web

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/suggest"
)

// The sizes of a TSIG secret, in bytes.
const (
	minTSIGSecret = 16
	newTSIGSecret = 32
	maxTSIGSecret = 1024
)

// longTSIGSecrets holds the size of a generated secret for the algorithms whose output is longer than newTSIGSecret.
var longTSIGSecrets = map[string]int{"hmac-sha384": 48, "hmac-sha512": 64}

// tsigNamePattern restricts key names to those that every peer's configuration file can hold.
var tsigNamePattern = regexp.MustCompile(`^\w[\w.-]*$`)

// ListTSIGKeys responds with all TSIG keys, without their secrets.
func (s *server) ListTSIGKeys(c *gin.Context) {
	state := s.cfg.Node.State()
	users, list := change.TSIGUsers(state), api.TSIGKeyList{Items: []api.TSIGKey{}}
	for _, k := range state.TSIGKeys.Refs {
		item := api.TSIGKey{
			Name: k.Name.String(), Algorithm: k.Algorithm, Grants: zonefile.FormatGrants(k.Grants), UpdatesPerMinute: k.UpdateRate(),
			SkipReview: k.SkipReview, Rolling: len(k.Previous) > 0, UsedBy: users[k.Name], CreatedAt: time.Unix(0, k.CreatedAt).UTC(),
		}
		if state.Feature >= feature.NarrowGrants {
			item.WideGrants = zonefile.FormatGrants(slices.DeleteFunc(slices.Clone(k.Grants), func(g tsigkey.Grant) bool { return !g.Wide() }))
		}
		if k.RolledAt != 0 {
			item.RolledAt = time.Unix(0, k.RolledAt).UTC()
		}
		list.Items = append(list.Items, item)
	}

	slices.SortFunc(list.Items, func(a, b api.TSIGKey) int { return strings.Compare(a.Name, b.Name) })
	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

// CreateTSIGKey creates or imports a TSIG key.
func (s *server) CreateTSIGKey(c *gin.Context, params api.CreateTSIGKeyParams) {
	var in api.TSIGKeyWrite
	if _, err := readJSON(c, maxObjectBody, &in); err != nil {
		s.writeError(c, err)
		return
	}

	var p apierr.Problems
	name, err := dnszone.ParseName(in.Name)
	if err != nil || !tsigNamePattern.MatchString(in.Name) {
		p.Add("/name", "%.80q is not a key name; write it like a host name, such as certbot or transfer.example.com", in.Name)
	}

	algorithm := strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(in.Algorithm), "."), ".sig-alg.reg.int")
	key := tsigkey.Key{
		Name: name, Algorithm: cmp.Or(algorithm, tsigkey.DefaultAlgorithm),
		Grants: parseGrants(&p, in.Grants), Rate: in.UpdatesPerMinute, SkipReview: in.SkipReview,
	}

	if err := p.Err("the TSIG key is not valid"); err != nil {
		s.writeError(c, err)
		return
	}

	s.putTSIGSecret(c, http.StatusCreated, params.IdempotencyKey, key, in.Secret, func(sealed []byte) change.Body {
		key.Sealed = sealed
		return change.PutTSIGKey{Key: key}
	})
}

// RollTSIGKey gives a TSIG key a new secret. The previous one stays valid until it is retired.
func (s *server) RollTSIGKey(c *gin.Context, _ string, params api.RollTSIGKeyParams) {
	var in api.TSIGKeyRoll
	var key tsigkey.Key
	name, err := tsigNameFromPath(c)
	if err == nil {
		key, err = change.FindTSIGKey(s.cfg.Node.State(), name)
	}
	if err == nil && c.Request.ContentLength != 0 {
		_, err = readJSON(c, maxSmallBody, &in)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	key = tsigkey.Key{Name: name, Algorithm: key.Algorithm} // only fields that stay the same for a retry
	s.putTSIGSecret(c, http.StatusOK, params.IdempotencyKey, key, in.Secret, func(sealed []byte) change.Body {
		return change.EditTSIGKey{Name: name, Roll: sealed}
	})
}

// putTSIGSecret encrypts the given secret, or a generated one, and proposes the change that body returns. The response
// includes the secret only if it was generated.
func (s *server) putTSIGSecret(c *gin.Context, status int, idempotency string, key tsigkey.Key, given string, body func(sealed []byte) change.Body) {
	var secret, sealed []byte
	ch, err := s.newChange(c, "", idempotency, sha256Sum(encodeJSON(key)))
	if err == nil {
		secret, err = tsigSecret(given, key.Algorithm)
	}
	if err == nil {
		sealed, err = s.cfg.Node.Seal(key.SealName(), secret)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	ch.Body = body(sealed)
	out, ok := s.proposeOrAbort(c, ch)
	if !ok {
		return
	}

	made := api.TSIGKeyMade{Name: key.Name.String(), Algorithm: key.Algorithm, Written: s.awaitPublication(c, out)}
	made.Written.Warnings = append(made.Written.Warnings, suggest.GrantWarnings(s.cfg.Node.State(), key.Grants)...)

	if given == "" {
		if stored, _ := s.cfg.Node.State().TSIGKeys.Get(key.Name.Key()); out.Replayed && !slices.Equal(stored.Sealed, sealed) {
			s.writeError(c, apierr.Errorf(apierr.Conflict,
				"an earlier request with this Idempotency-Key made the secret, which is shown only once; if you lost it, generate a new TSIG secret with meridian tsig roll %s", key.Name))
			return
		}
		made.Secret = base64.StdEncoding.EncodeToString(secret)
	}
	s.writeJSON(c, status, made)
}

// tsigSecret decodes a base64 secret, or generates one if given is empty.
func tsigSecret(given, algorithm string) ([]byte, error) {
	if given == "" {
		secret := make([]byte, cmp.Or(longTSIGSecrets[algorithm], newTSIGSecret))
		rand.Read(secret) // never fails
		return secret, nil
	}

	secret, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(given), ""))
	if err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "the secret is not base64; copy it from the peer's configuration, without quotes")
	}
	if len(secret) < minTSIGSecret || len(secret) > maxTSIGSecret {
		return nil, apierr.Errorf(apierr.Invalid, "the secret has %d bytes; it must have %d to %d", len(secret), minTSIGSecret, maxTSIGSecret)
	}
	return secret, nil
}

// EditTSIGKey changes a TSIG key's grants, rate limit or exemption from review.
func (s *server) EditTSIGKey(c *gin.Context, _ string, params api.EditTSIGKeyParams) {
	var in api.TSIGKeyEdit
	data, err := readJSON(c, maxObjectBody, &in)
	body := change.EditTSIGKey{Rate: in.UpdatesPerMinute, SkipReview: in.SkipReview}
	if err == nil && in.Grants != nil {
		var p apierr.Problems
		body.Grants = new(parseGrants(&p, *in.Grants))
		err = p.Err("the grants (the names and record types that the TSIG key may update) are not valid")
	}

	if err != nil {
		s.writeError(c, err)
		return
	}

	s.proposeTSIGChange(c, params.IdempotencyKey, data, func(name dnszone.Name) change.Body {
		body.Name = name
		return body
	})
}

// RetireTSIGSecret completes a roll by deleting the key's previous secret.
func (s *server) RetireTSIGSecret(c *gin.Context, _ string, params api.RetireTSIGSecretParams) {
	s.proposeTSIGChange(c, params.IdempotencyKey, nil, func(name dnszone.Name) change.Body { return change.EditTSIGKey{Name: name, Retire: true} })
}

// DeleteTSIGKey deletes a TSIG key that no transfer uses.
func (s *server) DeleteTSIGKey(c *gin.Context, _ string, params api.DeleteTSIGKeyParams) {
	s.proposeTSIGChange(c, params.IdempotencyKey, nil, func(name dnszone.Name) change.Body { return change.DeleteTSIGKey{Name: name} })
}

// proposeTSIGChange proposes the change that body returns for the key in the path, and responds.
func (s *server) proposeTSIGChange(c *gin.Context, idempotency string, content []byte, body func(dnszone.Name) change.Body) {
	var ch change.Change
	name, err := tsigNameFromPath(c)
	if err == nil {
		ch, err = s.newChange(c, "", idempotency, sha256Sum(content))
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	ch.Body = body(name)
	out, ok := s.proposeOrAbort(c, ch)
	if !ok {
		return
	}

	written := s.awaitPublication(c, out)
	if edit, ok := ch.Body.(change.EditTSIGKey); ok && edit.Grants != nil {
		written.Warnings = append(written.Warnings, suggest.GrantWarnings(s.cfg.Node.State(), *edit.Grants)...)
	}
	s.writeJSON(c, http.StatusOK, written)
}

func tsigNameFromPath(c *gin.Context) (dnszone.Name, error) {
	name, err := dnszone.ParseName(c.Param("name"))
	if err != nil {
		return "", apierr.Errorf(apierr.Invalid, "%v", err)
	}
	return name, nil
}

// parseGrants parses the update grants of a TSIG key, and adds any errors to p.
func parseGrants(p *apierr.Problems, texts []string) []tsigkey.Grant {
	grants := []tsigkey.Grant{}
	if len(texts) > tsigkey.MaxGrants {
		p.Add("/grants", "there are %d grants (rules for what the TSIG key may update); the limit is %d", len(texts), tsigkey.MaxGrants)
		return grants
	}

	for i, text := range texts {
		g, err := zonefile.ParseGrant(text)
		if err != nil {
			p.Add(fmt.Sprintf("/grants/%d", i), "%v", err)
		}
		grants = append(grants, g)
	}
	return grants
}
