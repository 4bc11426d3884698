package tfconfig

import (
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// TSIGKey holds the attributes of a tsig_key resource.
type TSIGKey struct {
	Name             dnszone.Name `json:"name"`
	Algorithm        string       `json:"algorithm,omitempty"`
	Grants           []string     `json:"grants,omitempty"`
	UpdatesPerMinute int          `json:"updatesPerMinute,omitempty"`
	SkipReview       bool         `json:"skipReview,omitempty"`
}

// TSIGKeyOf returns the attributes of a key that the API lists.
func TSIGKeyOf(k api.TSIGKey) Object {
	return ObjectOf(Object{"name": k.Name, "algorithm": k.Algorithm, "grants": k.Grants, "updatesPerMinute": k.UpdatesPerMinute, "skipReview": k.SkipReview})
}

func canonicalTSIGKey(o Object) (Object, error) {
	var k TSIGKey
	if err := Decode(o, &k); err != nil {
		return nil, err
	}

	k.Algorithm = strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(k.Algorithm), "."), ".sig-alg.reg.int")
	if k.Algorithm == tsigkey.DefaultAlgorithm {
		k.Algorithm = ""
	}
	if k.UpdatesPerMinute == tsigkey.DefaultUpdateRate {
		k.UpdatesPerMinute = 0
	}

	var grants []tsigkey.Grant
	for i, text := range k.Grants {
		g, err := zonefile.ParseGrant(text)
		if err != nil {
			return nil, invalid(fmt.Sprint("/grants/", i), "%v", err)
		}
		grants = append(grants, g)
	}

	k.Grants = zonefile.FormatGrants(grants)
	return ObjectOf(k), nil
}

// Token holds the attributes of a token resource.
type Token struct {
	Name      string         `json:"name"`
	Role      string         `json:"role"`
	Scopes    []string       `json:"scopes,omitzero"` // an empty list is a mistake, and does not mean "no limit"
	ExpiresIn units.Duration `json:"expiresIn,omitempty"`
}

func canonicalToken(o Object) (Object, error) {
	var t Token
	if err := Decode(o, &t); err != nil {
		return nil, err
	}
	if t.Scopes != nil && len(t.Scopes) == 0 {
		return nil, invalid("/scopes", "the list is empty; add at least one scope, or omit scopes for no limit")
	}
	return ObjectOf(t), nil
}

func canonicalSecret(o Object) (Object, error) {
	var s struct {
		Name    string           `json:"name"`
		Binding *secrets.Binding `json:"binding,omitempty"`
	}
	err := Decode(o, &s)
	return ObjectOf(s), err
}
