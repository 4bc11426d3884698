package change

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// withIngress returns a cluster whose pool shop is probed as shop.example.com, with the secret key.
func withIngress(t *testing.T, level int) *testCluster {
	cl := startCluster(t).withLevel(level)
	cl.accept(PutSecret{secrets.Secret{Name: "key", Sealed: []byte{1}}})
	cl.accept(mergeYAML(t, `
monitors:
  - {name: named, http: {host: "{service}", secretHeaders: {X-Key: {secret: key}}}}
  - {name: literal, http: {host: shop.example.com, path: "/{service}", secretHeaders: {X-Key: {secret: key}}}}
  - {name: sni, tls: {sni: "{service}"}}
pools:
  - {name: shop, monitor: named, endpoints: [{name: a, address: 192.0.2.10}]}
  - {name: idle, monitor: named, endpoints: [{name: a, address: 192.0.2.11}]}
  - {name: fixed, monitor: literal, endpoints: [{name: a, address: 192.0.2.12}]}
  - {name: single, endpoints: [{name: a, address: 192.0.2.13, monitor: sni}]}
templates:
  - {name: shared, steer: {pool: shop}}
services:
  - {name: shop.example.com, steer: {failover: [{pool: shop}, {pool: fixed}, {pool: single}]}}`))
	return cl
}

func TestProbedNameNeedsScopes(t *testing.T) {
	service := func(fields string) Body { return mergeYAML(t, "services: [{"+fields+"}]") }
	blog, zoo := service("name: blog.example.com, steer: {pool: shop}"), service("name: zoo.example.com, steer: {pool: shop}")
	batch := func(a, b Body) Body { return Batch{Parts: []Part{{Body: a}, {Body: b}}} }
	dropBlog, dropZoo := DeleteObject{Object: "service/blog.example.com"}, DeleteObject{Object: "service/zoo.example.com"}
	cat := service("name: cat.example.com, steer: {pool: shop}")
	elsewhere := service("name: blog.example.com, steer: {pool: us}")

	const both = "pool/shop, secret/key"
	for what, c := range map[string]struct {
		earlier []Body // by an admin
		change  Body
		scopes  string // beside those for the team's services
		missing string
	}{
		"create":            {nil, blog, "", both},
		"only the pool":     {nil, blog, "pool/shop", "secret/key"},
		"only the secret":   {nil, blog, "secret/key", "pool/shop"},
		"all scopes":        {nil, blog, "pool/shop secret/key", ""},
		"edit":              {[]Body{elsewhere}, blog, "", both},
		"rename":            {[]Body{zoo}, batch(dropZoo, blog), "", both},
		"rename the first":  {[]Body{blog}, batch(dropBlog, cat), "", both},
		"inside":            {nil, service("name: blog.example.com, inside: {sources: [10.0.0.0/8], steer: {pool: shop}}"), "", both},
		"template":          {nil, service("name: blog.example.com, steer: {template: shared}"), "", both},
		"last resort":       {nil, service("name: blog.example.com, steer: {pool: us}, lastResort: {pool: shop}"), "", both},
		"wildcard":          {nil, service("name: '*.blog.example.com', steer: {pool: shop}"), "", both},
		"unused pool":       {nil, service("name: zoo.example.com, steer: {pool: idle}"), "", "pool/idle, secret/key"},
		"endpoint's sni":    {nil, service("name: blog.example.com, steer: {pool: single}"), "", "pool/single"},
		"leave for its own": {[]Body{blog, cat}, elsewhere, "", both},
		"another monitor": {
			[]Body{service("name: blog.example.com, steer: {pool: fixed}")},
			mergeYAML(t, "pools: [{name: fixed, monitor: named, endpoints: [{name: a, address: 192.0.2.12}]}]"), "pool/fixed", "secret/key",
		},

		"later name":         {nil, zoo, "", ""},
		"literal host":       {nil, service("name: blog.example.com, steer: {pool: fixed}"), "", ""},
		"same name":          {[]Body{blog}, service("name: blog.example.com, ttl: 31, steer: {pool: shop}"), "", ""},
		"leave":              {[]Body{blog}, elsewhere, "", ""},
		"delete":             {[]Body{blog}, dropBlog, "", ""},
		"delete for its own": {[]Body{blog, cat}, dropBlog, "", ""},
		"edit the pool": {
			[]Body{blog}, mergeYAML(t, "pools: [{name: shop, monitor: named, endpoints: [{name: a, address: 192.0.2.10, weight: 2}]}]"), "pool/shop", "",
		},
	} {
		t.Run(what, func(t *testing.T) {
			scopes := strings.Fields("service/blog.example.com service/*.blog.example.com service/cat.example.com service/zoo.example.com " + c.scopes)
			for _, level := range []int{feature.ProbedNames - 1, feature.ProbedNames} {
				cl := withIngress(t, level)
				for _, b := range c.earlier {
					cl.accept(b)
				}

				if c.missing == "" || level < feature.ProbedNames {
					cl.acceptChange(scopedChange(c.change, scopes...))
				} else {
					cl.rejectChange(apierr.Forbidden, "also needs "+c.missing+" in", scopedChange(c.change, scopes...))
				}
			}
		})
	}
}

func TestRollbackToProbedNameNeedsScopes(t *testing.T) {
	cl := withIngress(t, feature.Latest)
	created := cl.accept(mergeYAML(t, "services: [{name: blog.example.com, steer: {pool: shop}}]"))
	cl.accept(DeleteObject{Object: "service/blog.example.com"})

	cl.rejectChange(apierr.Forbidden, "probed as blog.example.com", scopedChange(Rollback{Revision: created.Revision}, "service/blog.example.com"))
}

// The next server to register would be probed under the name that was chosen while the pool was empty.
func TestProbedNameOfEmptyPoolNeedsScopes(t *testing.T) {
	for _, monitors := range []string{"monitor: named", "monitors: {all: [sni, named]}"} {
		cl := withIngress(t, feature.Latest)
		cl.accept(PutSecret{secrets.Secret{Name: "roots", Sealed: []byte{1}}})
		cl.accept(mergeYAML(t, `
monitors: [{name: sni, tls: {sni: "{service}", ca: {secret: roots}}}]
pools: [{name: empty, owner: scaler, `+monitors+`}]`))

		blog := mergeYAML(t, "services: [{name: blog.example.com, steer: {failover: [{pool: empty}, {pool: us}]}}]")
		cl.rejectChange(apierr.Forbidden, "also needs pool/empty, secret/key in", scopedChange(blog, "service/blog.example.com"))
		cl.acceptChange(scopedChange(blog, "service/blog.example.com", "pool/empty", "secret/key"))
	}
}
