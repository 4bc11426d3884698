package change

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
)

// mergeYAML returns the change that merges a YAML document.
func mergeYAML(t *testing.T, text string) PutConfig {
	t.Helper()
	var c policy.Config
	if err := document.DecodeInto([]byte(text), "", &c); err != nil {
		t.Fatal(err)
	}
	return PutConfig{Config: c, Merge: true}
}

// withSecrets returns a cluster with the pools web-a and web-named, whose monitors send the secret db.
func withSecrets(t *testing.T, level int) *testCluster {
	cl := startCluster(t).withLevel(level)
	for _, secret := range []string{"db", "hook", "ca", "key", "oidc"} {
		cl.accept(PutSecret{secrets.Secret{Name: secret, Sealed: []byte{1}}})
	}

	cl.accept(mergeYAML(t, `
monitors:
  - {name: login, http: {port: 8008, authorization: {secret: db}, roles: {primary: /p, replica: /r}}}
  - {name: roles, http: {roles: {primary: /p, replica: /r}}}
  - {name: trusting, https: {ca: {secret: ca}}}
  - {name: mutual, tls: {clientCertificate: {secret: key}}}
pools:
  - {name: web-a, monitor: login, endpoints: [{name: a, address: 192.0.2.10}]}
  - {name: web-named, monitor: login, endpoints: [{name: a, hostname: static.example.com}]}`))
	return cl
}

// fork returns an independent copy of the cluster.
func (cl *testCluster) fork() *testCluster {
	return &testCluster{t: cl.t, s: cl.s, index: cl.index, validated: cl.validated}
}

// scopedChange returns a change by a caller with the given scopes.
func scopedChange(b Body, scopes ...string) Change {
	return Change{Actor: "ci", Scopes: scopes, Body: b}
}

// replaceRRset returns an edit that replaces an RRset in example.com with one record.
func replaceRRset(owner string, typ uint16, data []byte) EditZone {
	return EditZone{Zone: name("example.com"), Updates: []Update{{Replace, name(owner), typ, 60, [][]byte{data}}}}
}

func oidcWith(secret string, roles ...policy.OIDCRole) PutOIDC {
	return PutOIDC{&policy.OIDC{
		Issuer: "https://id.example.com", ClientID: "m", ClientSecret: &secrets.Ref{Secret: secret}, RedirectURL: "https://gtm.example.com/auth/oidc/callback",
		Roles: append(roles, policy.OIDCRole{Group: "admins", Role: policy.RoleAdmin}),
	}}
}

func TestScopedCallersNeedAGrantToSendASecret(t *testing.T) {
	const endpoint = "endpoints: [{name: a, address: 192.0.2.10}]"
	for _, test := range []struct{ secret, pool string }{
		{"db", "name: web-b, monitor: login, " + endpoint},
		{"db", "name: web-b, endpoints: [{name: a, address: 192.0.2.10, monitor: login}]"},
		{"db", "name: web-b, monitors: {all: [web, login]}, " + endpoint},
		{"db", "name: web-a, monitor: login, endpoints: [{name: a, address: 192.0.2.66}]"},
		{"db", "name: web-a, monitor: login, endpoints: [{name: a, hostname: evil.example.net}]"},
		{"db", "name: web-a, monitor: login, endpoints: [{name: a, address: 192.0.2.10, probe: {port: 9}}]"},
		{"db", "name: web-a, monitor: login, endpoints: [{name: a, address: 192.0.2.10, probe: {address: 192.0.2.66}}]"},
		{"db", "name: web-a, monitor: login, onDrain: switchover, switchover: {patroni: {port: 9}}, " + endpoint},
		{"key", "name: web-b, monitor: mutual, " + endpoint},
		{"hook", "name: web-b, monitor: roles, onDrain: switchover, switchover: {patroni: {authorization: {secret: hook}}}, " + endpoint},
		{"hook", "name: web-b, monitor: roles, onDrain: switchover, switchover: {webhook: {url: 'https://x.example', secret: {secret: hook}}}, " + endpoint},
		{"", "name: web-a, monitor: login, endpoints: [{name: renamed, address: 192.0.2.10, weight: 5}]"},
		{"", "name: web-a, monitor: web, endpoints: [{name: a, address: 192.0.2.66}]"},
		{"", "name: web-b, monitor: trusting, " + endpoint},
	} {
		t.Run(test.pool, func(t *testing.T) {
			cl, put := withSecrets(t, feature.Grants), mergeYAML(t, "pools: [{"+test.pool+"}]")
			for _, b := range []Body{put, PutObject{Config: put.Config}, Batch{[]Part{{Body: put}}}} {
				if test.secret == "" {
					cl.fork().acceptChange(scopedChange(b, "pool/web-*"))
					continue
				}
				cl.rejectChange(apierr.Forbidden, "needs the scope secret/"+test.secret, scopedChange(b, "pool/web-*", "secret/other"))
				cl.fork().acceptChange(scopedChange(b, "pool/web-*", "secret/"+test.secret))
				withSecrets(t, feature.Guards).acceptChange(scopedChange(b, "pool/web-*"))
			}
		})
	}
}

func TestPinnedCertificatesNeedNoGrant(t *testing.T) {
	cl := withSecrets(t, feature.Grants)
	cl.accept(mergeYAML(t, "monitors: [{name: pinned, mysql: {user: u, pin: {secret: ca}}}]"))
	cl.acceptChange(scopedChange(mergeYAML(t, "pools: [{name: web-b, monitor: pinned, endpoints: [{name: a, address: 192.0.2.10}]}]"), "pool/web-*"))
}

func TestTheBodyOfASignedHookNeedsAGrant(t *testing.T) {
	cl := withSecrets(t, feature.Grants)
	hook := func(body string) Body {
		return mergeYAML(t, `pools: [{name: web-b, monitor: roles, endpoints: [{name: a, address: 192.0.2.10}], onDrain: switchover,
  switchover: {webhook: {url: 'https://x.example', secret: {secret: hook}, body: '`+body+`'}}}]`)
	}
	cl.accept(hook(`{"pool":"web-b"}`))
	cl.rejectChange(apierr.Forbidden, "secret/hook", scopedChange(hook(`{"pool":"orders"}`), "pool/web-*"))
}

func TestRecordsAndServicesCannotRedirectASecret(t *testing.T) {
	cl := withSecrets(t, feature.Grants)
	elsewhere := []byte(name("elsewhere.example"))
	for _, b := range []Body{
		replaceRRset("static.example.com", dnszone.TypeA, []byte{192, 0, 2, 66}),
		replaceRRset("static.example.com", dnszone.TypeNS, elsewhere),
		PutZone{zone(t, "example.com", "*.example.com CNAME")},
		PutZone{zone(t, "static.example.com", "static.example.com AAAA")},
		Batch{[]Part{{Body: PutZone{zone(t, "example.com")}}, {Body: serviceAt("*.example.com")}}},
	} {
		cl.rejectChange(apierr.Forbidden, "needs the scope secret/db", scopedChange(b, "zone/*", "service/*"))
	}
	cl.acceptChange(scopedChange(replaceRRset("other.example.com", dnszone.TypeA, []byte{192, 0, 2, 66}), "zone/*"))
}

func TestBindingsHoldOnEveryPath(t *testing.T) {
	cl := withSecrets(t, feature.Grants).withEditors()
	moved := mergeYAML(t, "pools: [{name: web-a, monitor: login, endpoints: [{name: a, address: 203.0.113.66}]}]")
	draft := cl.createDraft("anna", moved)
	outside := cl.fork()
	revision := outside.accept(moved).Revision
	outside.accept(mergeYAML(t, "pools: [{name: web-a, monitor: login, endpoints: [{name: a, address: 192.0.2.10}]}]"))

	binding := &secrets.Binding{Uses: []string{"probe"}, Destinations: []string{"192.0.2.0/24:8008"}}
	cl.reject(apierr.Conflict, "pool/web-named (probe to static.example.com:8008)", BindSecret{"db", binding})
	binding.Destinations = append(binding.Destinations, "*.example.com")
	cl.accept(BindSecret{"db", binding})
	cl.accept(PutSecret{secrets.Secret{Name: "db", Sealed: []byte{2}}}) // a new value keeps the binding
	cl.s = roundTrip(t, cl.s)

	for _, b := range []Body{
		moved, PublishDraft{draft}, StartCanary{ID: draft, Nodes: []string{"ns1"}, For: policy.MinCanary}.withSpareNode(cl),
		PutDraft{Title: "again", Body: mustEncodeBody(t, Batch{[]Part{{Body: moved}}})},
		mergeYAML(t, "monitors: [{name: login, http: {port: 8008, authorization: {secret: db}}, target: {address: 203.0.113.66}}]"),
		mergeYAML(t, "monitors: [{name: login, http: {port: 80, authorization: {secret: db}}}]"),
		mergeYAML(t, "monitors: [{name: web, redis: {role: observe, sentinels: {master: m, addresses: [203.0.113.66], password: {secret: db}}}}]"),
		mergeYAML(t, "notifications: [{name: n, alertmanager: {url: 'https://a.example.com', authorization: {secret: db}}}]"),
		mergeYAML(t, "drillPlans: [{name: p, steps: [{name: s, parallel: [{name: w, wait: 1s}, {name: h, webhook: {url: 'https://a.example.com', secret: {secret: db}}}]}]}]"),
		mergeYAML(t, "secondaryZones: [{name: example.org, primaries: [192.0.2.1], tls: {clientCertificate: {secret: db}}}]"),
		mergeYAML(t, "secondaryZones: [{name: static.example.com, primaries: [203.0.113.66]}]"),
		replaceRRset("static.example.com", dnszone.TypeA, []byte{203, 0, 113, 66}),
	} {
		cl.reject(apierr.Forbidden, "the binding of secret db does not allow", b)
	}
	outside.accept(BindSecret{"db", binding})
	outside.reject(apierr.Forbidden, "the binding of secret db", Rollback{Revision: revision})

	cl.accept(replaceRRset("static.example.com", dnszone.TypeA, []byte{192, 0, 2, 7}))
	cl.rejectChange(apierr.Forbidden, "", scopedChange(BindSecret{Name: "db"}, "secret/db"))
	cl.accept(BindSecret{Name: "db"})
	cl.accept(moved)
}

func TestOIDCSecretServesOnlyOIDC(t *testing.T) {
	receiver := func(url string) Body {
		return mergeYAML(t, "notifications: [{name: n, alertmanager: {url: '"+url+"', authorization: {secret: oidc}}}]")
	}
	cl := withSecrets(t, feature.Grants)
	cl.reject(apierr.Conflict, "must serve nothing else", oidcWith("db"))
	cl.accept(oidcWith("oidc"))
	cl.reject(apierr.Forbidden, "is the OIDC client secret", receiver("https://a.example"))

	old := withSecrets(t, feature.Guards)
	old.accept(oidcWith("oidc"))
	old.accept(receiver("https://a.example"))
	old.withLevel(feature.Grants).accept(putRegion("new", 1)) // the existing configuration stays valid
	old.accept(oidcWith("oidc", policy.OIDCRole{Group: "all", Role: policy.RoleViewer}))
	old.reject(apierr.Forbidden, "is the OIDC client secret", receiver("https://b.example"))
}

func TestUpgradeGrantsTheSecretsInUse(t *testing.T) {
	cl := withSecrets(t, feature.Guards)
	token := func(id, role string, scopes ...string) PutToken {
		return PutToken{ID: id, Name: id, Hash: make([]byte, 32), Role: role, Scopes: scopes}
	}
	full := []string{"pool/web-a"}
	for i := 1; i < policy.MaxScopes; i++ {
		full = append(full, fmt.Sprint("pool/p", i))
	}
	web := policy.Scopes{"pool/web-*"}
	session := policy.Session{ID: strings.Repeat("a", 64), Subject: "anna@example.com", Role: policy.RoleEditor, Scopes: web}
	for _, b := range []Body{
		token("web", "editor", web...), token("other", "editor", "pool/us"), token("operator", "operator", web...), token("all", "editor"), token("full", "editor", full...),
		PutUser{policy.User{Name: "anna", Password: []byte{1}, Role: policy.RoleEditor, Scopes: web}},
		oidcWith("oidc", policy.OIDCRole{Group: "web", Role: policy.RoleEditor, Limits: web}), PutSession{session},
	} {
		cl.accept(b)
	}
	early := token("early", "editor", "secret/db")
	cl.reject(apierr.Invalid, `"secret/db"`, early)
	if err := CheckProposal(cl.s, early); err == nil {
		t.Error("a secret scope can be proposed below its feature level")
	}
	backup := restoreOf(t, cl.s, Backup{})
	restored := freshCluster(t)
	restored.accept(backup)

	cl.withLevel(feature.Grants)
	for _, s := range []*policy.State{cl.s, restored.s} {
		mustList(t, "token", s.Tokens.Ref("web").Scopes, "pool/web-*", "secret/db")
		mustList(t, "user", s.Users.Ref("anna").Scopes, "pool/web-*", "secret/db")
		mustList(t, "OIDC role", s.Cluster.OIDC.Roles[0].Limits, "pool/web-*", "secret/db")
		mustList(t, "another team", s.Tokens.Ref("other").Scopes, "pool/us")
		mustList(t, "operator", s.Tokens.Ref("operator").Scopes, "pool/web-*")
		mustList(t, "unscoped", s.Tokens.Ref("all").Scopes)
	}
	mustList(t, "session", cl.s.Sessions.Ref(session.ID).Scopes, "pool/web-*", "secret/db")
	restoreOf(t, cl.s, Backup{}) // the token with 101 scopes is still valid

	holders := func(secret string) (names []string) {
		for _, h := range impact.Holders(cl.s, *cl.s.Secrets.Ref(secret), nil, cl.s.Clock) {
			names = append(names, h.Kind+"/"+h.Name)
		}
		return names
	}
	mustList(t, "holders of db", holders("db"), "token/", "token/all", "token/full", "token/web", "user/anna", "oidc/web", "oidc/admins")
	mustList(t, "holders of hook", holders("hook"), "token/", "token/all", "oidc/admins")
	mustList(t, "holders of the OIDC secret", holders("oidc"), "token/", "oidc/admins")
}

func TestRestoreKeepsBindings(t *testing.T) {
	cl := withSecrets(t, feature.Grants)
	unbound := restoreOf(t, cl.s, Backup{})
	cl.accept(PutSecret{secrets.Secret{Name: "hook", Sealed: []byte{2}, Binding: &secrets.Binding{Uses: []string{"drill"}}}})
	resealed := cl.s.Clone()
	Reseal(resealed, Credentials(resealed))
	fresh := freshCluster(t)
	fresh.accept(restoreOf(t, resealed, Backup{}))
	cl.accept(unbound)

	if fresh.s.Secrets.Ref("hook").Binding == nil || cl.s.Secrets.Ref("hook").Binding == nil {
		t.Error("a restore lost the binding")
	}
}

func TestSecretOfAHookCannotBeDeleted(t *testing.T) {
	cl := withSecrets(t, feature.Grants)
	cl.accept(mergeYAML(t, "drillPlans: [{name: p, steps: [{name: h, webhook: {url: 'https://a.example', secret: {secret: hook}}}]}]"))
	cl.reject(apierr.Conflict, "drill-plan/p", DeleteSecret{"hook"})
}

func TestReviewRulesCoverEveryKind(t *testing.T) {
	rule := func(kind string) Body { return mergeYAML(t, "reviewRules: [{name: r, kinds: ["+kind+"]}]") }
	signed := securedCluster(t, "example.org").withEditors()
	signed.reject(apierr.Invalid, `"notification"`, rule("notification"))
	signed.withLevel(feature.Grants)
	for _, k := range policy.ObjectKinds {
		signed.fork().accept(rule(k.ID))
	}

	for _, test := range []struct {
		kind string
		body Body
	}{
		{"notification", mergeYAML(t, "notifications: [{name: n, webhook: {url: 'https://a.example'}}]")},
		{"drill-plan", mergeYAML(t, "drillPlans: [{name: p, evacuate: [region/us]}]")},
		{"review-rule", mergeYAML(t, "reviewRules: [{name: other, kinds: [pool]}]")},
		{"secondary-zone", secondaryOf("example.net", false)},
		{"zone-transfer", mergeYAML(t, "zoneTransfers: [{name: x, zones: [example.com], allow: [192.0.2.1]}]")},
		{"signing-policy", mergeYAML(t, "signingPolicies: [{name: example.com}]")},
		{"key-rollover", RollKeys{Zone: name("example.org"), Keys: zoneKeys(2)}},
		{"key-rollover", UnsignZone{Zone: name("example.org")}},
	} {
		cl := signed.fork()
		cl.accept(rule(test.kind))
		cl.reject(apierr.Unsafe, "review rule", test.body)
		cl.accept(putRegion("free", 1))
		if kindOf(test.body).has(batchable) {
			test.body = Batch{[]Part{{Body: test.body}}}
		}

		id := cl.acceptChange(Change{Actor: "anna", Body: PutDraft{Title: "a change", Body: mustEncodeBody(t, test.body)}}).Made
		cl.acceptChange(Change{Actor: "bert", Body: ReviewDraft{ID: id, Approve: true}})
		cl.accept(PublishDraft{id})
	}
}

func wantWarning(t *testing.T, o policy.Outcome, fragment string) {
	t.Helper()
	if !slices.ContainsFunc(o.Warnings, func(w string) bool { return strings.Contains(w, fragment) }) {
		t.Errorf("no warning has %q: %q", fragment, o.Warnings)
	}
}

func TestOverridingAServiceNeedsItsScope(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Grants)
	cl.accept(mergeYAML(t, "{pools: [{name: pay, endpoints: [{name: a, address: 192.0.2.10}]}], services: [{name: pay.example.com, names: [pay.shop.example.com], steer: {pool: pay}}]}"))
	elsewhere := []byte(name("elsewhere.example"))
	delegation := replaceRRset("shop.example.com", dnszone.TypeNS, elsewhere)
	for _, b := range []Body{
		delegation, Batch{[]Part{{Body: delegation}}},
		replaceRRset("pay.shop.example.com", dnszone.TypeNS, elsewhere),
		replaceRRset("shop.example.com", dnszone.TypeDNAME, elsewhere),
		replaceRRset("pay.shop.example.com", dnszone.TypeAAAA, netip.MustParseAddr("2001:db8::66").AsSlice()),
		PutZone{zone(t, "example.com", "shop.example.com NS")},
		PutZone{zone(t, "shop.example.com", "pay.shop.example.com NS")},
	} {
		cl.rejectChange(apierr.Forbidden, "needs the scope service/pay.shop.example.com", scopedChange(b, "zone/*"))
		wantWarning(t, cl.fork().acceptChange(scopedChange(b, "zone/*", "service/*.shop.example.com")), "service pay.example.com")
		wantWarning(t, cl.fork().accept(b), "service pay.example.com")
	}
	for _, b := range []Body{
		replaceRRset("other.example.com", dnszone.TypeNS, elsewhere),
		replaceRRset("below.pay.shop.example.com", dnszone.TypeNS, elsewhere),
		replaceRRset("pay.shop.example.com", dnszone.TypeTXT, []byte("\x01x")),
		PutZone{zone(t, "shop.example.com")},
	} {
		mustList(t, "warnings", cl.fork().acceptChange(scopedChange(b, "zone/*")).Warnings)
	}
	wantWarning(t, cl.fork().accept(secondaryOf("shop.example.com", false)), "whose primary can hide it")

	// Deleting a child zone uncovers its delegation.
	cl.accept(PutZone{zone(t, "shop.example.com")})
	cl.acceptChange(scopedChange(delegation, "zone/*"))
	cl.rejectChange(apierr.Forbidden, "needs the scope", scopedChange(DeleteZone{name("shop.example.com")}, "zone/*"))
	cl.accept(DeleteZone{name("shop.example.com")})
	cl.rejectChange(apierr.Forbidden, "needs the scope", scopedChange(replaceRRset("shop.example.com", dnszone.TypeNS, []byte(name("evil.example"))), "zone/*"))
	wantWarning(t, cl.accept(serviceAt("new.shop.example.com")), "hide service new.shop.example.com")
}

func TestUpdateCannotHideAService(t *testing.T) {
	for _, script := range []string{"add pay.shop NS", "add shop NS", "add shop DNAME"} {
		cl := clusterWithGrant(t, "subtree:example.com")
		cl.accept(serviceAt("pay.shop.example.com"))
		cl.fork().accept(cl.dynamicUpdate(script))
		cl.withLevel(feature.Grants).accept(cl.dynamicUpdate("add other NS"))
		mustEqual(t, script, AnswerTo(cl.apply(Change{Body: cl.dynamicUpdate(script)})).Rcode, 5)
	}
}

func TestCatalogMembersBelowOwnZonesAreHeld(t *testing.T) {
	members := []string{"customer.example", "mail.example.com", "shop.example.com", "away.example.com", "deep.away.example.com"}
	start := func(level int) *testCluster {
		cl := startCluster(t).withLevel(level).withEditors()
		cl.accept(PutZone{zone(t, "example.com", "away.example.com NS")})
		cl.accept(secondaryOf("catalog.example", true))
		cl.catalogChange(members)
		return cl
	}
	awaiting := func(cl *testCluster) (zones []string) {
		for _, a := range cl.fetchedZone("catalog.example").Awaiting {
			zones = append(zones, a.Zone.String())
			mustEqual(t, "a held member is fetched", cl.s.Fetched.Has(a.Zone.Key()), false)
		}
		return zones
	}
	old := start(feature.Guards)
	old.withLevel(feature.Grants).catalogChange(members)
	mustList(t, "held among existing members", awaiting(old))

	cl := start(feature.Grants)
	mustList(t, "held", awaiting(cl), "mail.example.com", "shop.example.com")
	admit := AdmitMember{name("catalog.example"), name("mail.example.com")}
	reviewed := cl.fork()
	reviewed.accept(mergeYAML(t, "reviewRules: [{name: r, kinds: [zone]}]"))
	reviewed.reject(apierr.Unsafe, "review rule r", admit)
	cl.accept(admit)
	cl.reject(apierr.NotFound, "not waiting", admit)
	cl.catalogChange(members)
	mustList(t, "held after an approval", awaiting(cl), "shop.example.com")

	cl.accept(replaceRRset("shop.example.com", dnszone.TypeNS, []byte(name("ns.example"))))
	mustEqual(t, "reread after a delegation", cl.fetchedZone("catalog.example").Pending, true)
	cl.catalogChange(members)
	mustEqual(t, "fetched zones", cl.s.Fetched.Len(), 1+len(members))
}

func TestOIDCEditsAreNotAuditedAtOlderLevels(t *testing.T) {
	cl := withSecrets(t, feature.Guards)
	cl.accept(oidcWith("oidc"))
	e, err := cl.s.Audit.Ref(auditlog.Key(cl.s.AuditHead.Seq)).Decode()
	if err != nil || e.Kind != "oidc.put" || e.Object != "" || len(e.Edits) > 0 {
		t.Errorf("the entry is %+v (%v)", e, err)
	}
}
