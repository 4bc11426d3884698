package web

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// mockProvider is an OpenID Connect provider that serves real HTTP and signs with RS256.
type mockProvider struct {
	t      *testing.T
	key    *rsa.PrivateKey
	server *httptest.Server

	mu             sync.Mutex
	claims         map[string]any                     // override the ID token's valid claims
	sign           func(header, claims []byte) string // signs the ID token; nil uses key
	info           map[string]any                     // the UserInfo response; nil for no such endpoint
	discovery      map[string]any                     // extra fields of the discovery document
	authStyle      string                             // how the client secret must be sent: "post", "basic", or "" for either
	codes          map[string]url.Values              // the authorization request of each code
	discoveries    int
	wrongAuthStyle int // token requests that sent the secret the wrong way
}

var providerKey = sync.OnceValue(func() *rsa.PrivateKey {
	k, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		panic(err)
	}
	return k
})

func b64(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }

func newMockProvider(t *testing.T) *mockProvider {
	p := &mockProvider{t: t, key: providerKey(), claims: map[string]any{}, codes: map[string]url.Values{}}
	mux := http.NewServeMux()
	p.server = httptest.NewServer(mux)
	t.Cleanup(p.server.Close)

	answer := func(w http.ResponseWriter, v any) {
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(v)
	}
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		p.mu.Lock()
		p.discoveries++
		p.mu.Unlock()

		of := map[string]any{"issuer": p.server.URL, "authorization_endpoint": p.server.URL + "/authorize", "token_endpoint": p.server.URL + "/token", "jwks_uri": p.server.URL + "/keys",
			"id_token_signing_alg_values_supported": []string{"RS256"}}
		if p.info != nil {
			of["userinfo_endpoint"] = p.server.URL + "/userinfo"
		}

		maps.Copy(of, p.discovery)
		answer(w, of)
	})

	mux.HandleFunc("GET /userinfo", func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer x" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		answer(w, p.info)
	})

	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		answer(w, map[string]any{"keys": []any{map[string]any{"kty": "RSA", "alg": "RS256", "use": "sig", "kid": "k1", "n": b64(p.key.N.Bytes()), "e": b64(big.NewInt(int64(p.key.E)).Bytes())}}})
	})

	mux.HandleFunc("GET /authorize", func(w http.ResponseWriter, r *http.Request) {
		p.mu.Lock()
		defer p.mu.Unlock()
		q := r.URL.Query()
		code := fmt.Sprintf("code-%d", len(p.codes)+1)
		p.codes[code] = q
		http.Redirect(w, r, q.Get("redirect_uri")+"?iss="+url.QueryEscape(p.server.URL)+"&code="+code+"&state="+url.QueryEscape(q.Get("state")), http.StatusFound)
	})

	mux.HandleFunc("POST /token", func(w http.ResponseWriter, r *http.Request) {
		p.mu.Lock()
		defer p.mu.Unlock()

		r.ParseForm()
		q, ok := p.codes[r.Form.Get("code")]
		sum := sha256.Sum256([]byte(r.Form.Get("code_verifier")))
		id, secret, _ := r.BasicAuth()
		secret, _ = url.QueryUnescape(secret) // RFC 6749 section 2.3.1
		if (p.authStyle == "post" && secret != "") || (p.authStyle == "basic" && secret == "") {
			p.wrongAuthStyle++
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusUnauthorized)
			answer(w, map[string]string{"error": "invalid_client"})
			return
		}

		if secret == "" {
			id, secret = r.Form.Get("client_id"), r.Form.Get("client_secret")
		}

		if !ok || q.Get("code_challenge_method") != "S256" || q.Get("code_challenge") != b64(sum[:]) || id != "meridian" || secret != "the client's secret" {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusBadRequest)
			answer(w, map[string]string{"error": "invalid_grant", "error_description": "no such code for " + secret})
			return
		}

		delete(p.codes, r.Form.Get("code"))
		claims := map[string]any{"iss": p.server.URL, "aud": "meridian", "sub": "1234", "nonce": q.Get("nonce"), "iat": webtest.Start.Unix(), "exp": webtest.Start.Add(time.Hour).Unix(),
			"email": "anna@example.com", "email_verified": true, "groups": []string{"staff", "dns-team"}}
		maps.Copy(claims, p.claims)

		body, _ := json.Marshal(claims)
		sign := p.sign
		if sign == nil {
			sign = p.signToken
		}
		answer(w, map[string]any{"access_token": "x", "token_type": "Bearer", "id_token": sign([]byte(`{"alg":"RS256","kid":"k1"}`), body)})
	})
	return p
}

func (p *mockProvider) signToken(header, claims []byte) string {
	return signJWT(p.t, p.key, header, claims)
}

// signJWT returns a JWT signed with RS256.
func signJWT(t *testing.T, key *rsa.PrivateKey, header, claims []byte) string {
	text := b64(header) + "." + b64(claims)
	sum := sha256.Sum256([]byte(text))
	sig, err := rsa.SignPKCS1v15(rand.Reader, key, crypto.SHA256, sum[:])
	if err != nil {
		t.Error(err)
	}
	return text + "." + b64(sig)
}

// newServerWithOIDC returns a server that uses p for OIDC logins.
func newServerWithOIDC(t *testing.T, p *mockProvider) *server {
	t.Helper()
	s := newTestServer()
	s.cfg.Registry = nil
	if w := callAs(s, webtest.Token, "PUT", "/secrets/oidc", `{"value":"the client's secret"}`); w.Code != 201 {
		t.Fatalf("PUT /secrets/oidc: status %d, want 201: %s", w.Code, w.Body)
	}
	if w := callAs(s, webtest.Token, "PUT", "/access/oidc", `{"issuer":"`+p.server.URL+`","clientID":"meridian","clientSecret":{"secret":"oidc"},"redirectURL":"http://127.0.0.1:8080/api/v1/auth/oidc/callback",
		"domains":["example.com"],"roles":[{"email":"boss@example.com","role":"admin"},{"group":"dns-team","role":"editor","limits":["zone/example.com"]}]}`); w.Code != 200 {
		t.Fatalf("PUT /access/oidc: status %d, want 200: %s", w.Code, w.Body)
	}

	return s
}

// authorizeAtProvider starts a login, follows the redirect to the provider, and returns the callback's URL without
// basePath.
func (b *browser) authorizeAtProvider() string {
	b.t.Helper()
	to := b.expect(302, "GET", "/auth/oidc/login", "").Header().Get("Location")
	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}

	res, err := client.Get(to)
	if err != nil {
		b.t.Fatal(err)
	}

	res.Body.Close()
	_, path, ok := strings.Cut(res.Header.Get("Location"), basePath)
	if !ok {
		b.t.Fatalf("the provider responds with the headers %v, want a redirect to the API", res.Header)
	}
	return path
}

// crossSiteHeaders are the headers that a browser sends after a redirect from the provider's site.
var crossSiteHeaders = []string{"Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "navigate"}

func TestOIDCLogin(t *testing.T) {
	p := newMockProvider(t)
	s := newServerWithOIDC(t, p)
	b := newBrowser(t, s)
	callback := b.authorizeAtProvider()
	if k := b.cookies["meridian-login"]; k == nil || !k.HttpOnly || k.SameSite != http.SameSiteLaxMode || k.MaxAge != 600 {
		t.Fatalf("the cookies are %v, want an HttpOnly, lax meridian-login that lasts 600 s", b.cookies)
	}
	// Another node, which has not seen the login, completes it.
	other := newBrowser(t, newServer(Config{Node: s.cfg.Node, Log: s.cfg.Log, Now: s.cfg.Now}))
	other.cookies = b.cookies
	flow := *b.cookies["meridian-login"]
	w := other.expect(302, "GET", callback, "", crossSiteHeaders...)
	if k := other.cookies["meridian"]; w.Header().Get("Location") != "/" || k == nil || k.SameSite != http.SameSiteStrictMode || other.cookies["meridian-login"] != nil {
		t.Fatalf("the callback sets headers %v and cookies %v, want a redirect to / and only a strict session cookie",
			w.Header(), other.cookies)
	}
	if w := other.expect(200, "GET", "/session", ""); !strings.Contains(w.Body.String(), `"actor": "oidc/anna@example.com"`) || !strings.Contains(w.Body.String(), "zone/example.com") {
		t.Errorf("the session is %s, want oidc/anna@example.com with the scope zone/example.com", w.Body)
	}
	other.expect(403, "DELETE", "/zones/example.org", "")
	other.expect(403, "GET", "/users", "")
	other.expect(409, "PUT", "/session/password", `{"old":"x","new":"another password"}`)

	other.cookies["meridian-login"] = &flow
	if w := other.expect(401, "GET", callback, "", crossSiteHeaders...); !strings.Contains(w.Body.String(), "already been used") {
		t.Errorf("a state that comes again: %s", w.Body)
	}
	other.expect(200, "GET", "/session", "") // the replay does not affect the session

	var state bytes.Buffer
	if err := change.WriteState(&state, s.cfg.Node.State()); err != nil || strings.Contains(state.String(), "the client's secret") || strings.Contains(state.String(), other.cookies["meridian"].Value) {
		t.Errorf("a credential is in the state (%v)", err)
	}
	if w := callAs(s, webtest.Token, "DELETE", "/secrets/oidc", ""); w.Code != 409 {
		t.Errorf("the secret that is used: %d", w.Code)
	}
	// Changing the OIDC settings ends the sessions created under the old ones.
	if w := callAs(s, webtest.Token, "DELETE", "/access/oidc", ""); w.Code != 200 {
		t.Fatalf("DELETE /access/oidc: status %d, want 200: %s", w.Code, w.Body)
	}
	other.expect(401, "GET", "/session", "")
	b.expect(404, "GET", "/auth/oidc/login", "")
}

// TestOIDCRejectsInvalidLogins introduces one defect at a time into a login.
func TestOIDCRejectsInvalidLogins(t *testing.T) {
	stranger, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}

	overage := map[string]any{
		"groups": nil, "_claim_names": map[string]any{"groups": "src1"}, "_claim_sources": map[string]any{"src1": map[string]any{}},
	}
	for name, c := range map[string]struct {
		claims map[string]any
		sign   func(header, claims []byte) string
		break_ func(s *server, b *browser, callback string) string
		want   int
		says   string
	}{
		"nothing":                        {want: 302},
		"nonce":                          {claims: map[string]any{"nonce": "another"}, want: 401, says: "nonce"},
		"no nonce":                       {claims: map[string]any{"nonce": nil}, want: 401, says: "nonce"},
		"audience":                       {claims: map[string]any{"aud": "another"}, want: 401, says: "audience"},
		"expired":                        {claims: map[string]any{"exp": webtest.Start.Add(-time.Minute).Unix()}, want: 401, says: "expired"},
		"issuer":                         {claims: map[string]any{"iss": "https://evil.example"}, want: 401, says: "different provider"},
		"another's key":                  {sign: func(h, b []byte) string { return signJWT(t, stranger, h, b) }, want: 401, says: "signature"},
		"no signature":                   {sign: func(_, b []byte) string { return b64([]byte(`{"alg":"none"}`)) + "." + b64(b) + "." }, want: 401, says: "not valid"},
		"no token":                       {sign: func(_, _ []byte) string { return "" }, want: 401, says: "not valid"},
		"no group":                       {claims: map[string]any{"groups": []string{"staff"}}, want: 403, says: "none of your groups"},
		"groups that are something else": {claims: map[string]any{"groups": map[string]any{"dns-team": true}}, want: 403, says: "none of your groups"},
		"a domain that is not ours":      {claims: map[string]any{"email": "anna@evil.example"}, want: 403, says: "example.com can log in"},
		"a domain that ends like ours":   {claims: map[string]any{"email": "anna@evil.example.com"}, want: 403, says: "example.com can log in"},
		"an address nobody has verified": {claims: map[string]any{"email": "boss@example.com", "email_verified": false}, want: 403, says: "verified"},
		"verified, as text":              {claims: map[string]any{"email_verified": "true"}, want: 302},
		"unverified, as text":            {claims: map[string]any{"email_verified": "false"}, want: 403, says: "has not verified"},
		"a group with a path":            {claims: map[string]any{"groups": []string{"/dns-team"}}, want: 403, says: "/dns-team"},
		"too many groups":                {claims: overage, want: 403, says: "too many"},
		"groups in another claim":        {claims: map[string]any{"groups": nil, "realm": map[string]any{"roles": []string{"a"}}}, want: 403, says: "realm.roles"},
		"the provider explains":          {break_: func(_ *server, _ *browser, u string) string { return u + "&error=x&error_description=no+such+scope" }, want: 401, says: "no such scope"},
		"state":                          {break_: func(_ *server, _ *browser, u string) string { return strings.Replace(u, "state=", "state=x", 1) }, want: 401, says: "state"},
		"no state":                       {break_: func(_ *server, _ *browser, u string) string { return "/auth/oidc/callback?code=code-1" }, want: 401, says: "state"},
		"another code":                   {break_: func(_ *server, _ *browser, u string) string { return strings.Replace(u, "code=", "code=x", 1) }, want: 401, says: "no such code for (secret)"},
		"the provider says no":           {break_: func(_ *server, _ *browser, u string) string { return u + "&error=access_denied" }, want: 401, says: "access_denied"},
		"no cookie": {break_: func(_ *server, b *browser, u string) string {
			clear(b.cookies)
			return u
		}, want: 401, says: "no log-in in progress"},
		"another browser's code and state": {break_: func(s *server, b *browser, u string) string {
			o := newBrowser(t, s)
			o.authorizeAtProvider()
			b.cookies = o.cookies
			return u
		}, want: 401, says: "another log-in"},
		"a cookie that is not sealed": {break_: func(_ *server, b *browser, u string) string {
			b.cookies["meridian-login"].Value = b64([]byte(`{"State":""}`))
			return u
		}, want: 401, says: "not started on this cluster"},
		"too late": {break_: func(s *server, _ *browser, u string) string {
			s.cfg.Now = func() time.Time { return webtest.Start.Add(11 * time.Minute) }
			return u
		}, want: 401, says: "more than 10m"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newMockProvider(t)
			p.claims, p.sign = c.claims, c.sign
			s := newServerWithOIDC(t, p)
			b := newBrowser(t, s)
			callback := b.authorizeAtProvider()
			if c.break_ != nil {
				callback = c.break_(s, b, callback)
			}

			w := b.do("GET", callback, "", crossSiteHeaders...)
			if w.Code != c.want || !strings.Contains(w.Body.String(), c.says) {
				t.Errorf("%d %s, want %d with %q", w.Code, w.Body, c.want, c.says)
			}
			if _, in := b.cookies["meridian"]; in != (c.want == 302) || s.cfg.Node.State().Sessions.Len() > 0 != in {
				t.Errorf("a session: %v", in)
			}
		})
	}
}

// TestOIDCUserInfoClaims uses a mock provider whose ID tokens lack the email address or the groups.
func TestOIDCUserInfoClaims(t *testing.T) {
	bare := map[string]any{"email": nil, "email_verified": nil, "groups": nil}
	okta := map[string]any{"email_verified": nil}
	anna := func(change map[string]any) map[string]any {
		of := map[string]any{"sub": "1234", "email": "anna@example.com", "email_verified": true, "groups": []string{"dns-team"}}
		maps.Copy(of, change)
		maps.DeleteFunc(of, func(_ string, v any) bool { return v == nil })
		return of
	}

	for name, c := range map[string]struct {
		claims, info map[string]any
		trust        bool
		groupsClaim  string
		want         int
		says         string
	}{
		"all is there":          {claims: bare, info: anna(nil), want: 302},
		"groups only":           {claims: map[string]any{"groups": nil}, info: map[string]any{"sub": "1234", "groups": "dns-team"}, want: 302},
		"verified, in a string": {claims: bare, info: anna(map[string]any{"email_verified": "true"}), want: 302},
		"unverified":            {claims: bare, info: anna(map[string]any{"email_verified": false}), trust: true, want: 403, says: "only verified"},
		"verified is absent":    {claims: bare, info: anna(map[string]any{"email_verified": nil}), want: 403, says: "trustEmail: true"},
		"verified is absent, and the email is trusted": {claims: bare, info: anna(map[string]any{"email_verified": nil}), trust: true, want: 302},
		"somebody else's":             {claims: bare, info: anna(map[string]any{"sub": "5"}), want: 403, says: "a different user"},
		"the ID token knows better":   {claims: map[string]any{"email": "anna@evil.example", "groups": nil}, info: anna(nil), want: 403, says: "example.com can log in"},
		"it fails, and is not needed": {claims: map[string]any{"email": "boss@example.com", "groups": nil}, info: map[string]any{"sub": 5}, want: 302},
		"it fails, and is":            {claims: bare, info: map[string]any{"sub": 5}, want: 403, says: "for more claims failed"},

		"only UserInfo says verified":    {claims: okta, info: anna(nil), want: 302},
		"only UserInfo says unverified":  {claims: okta, info: anna(map[string]any{"email_verified": false}), trust: true, want: 403, says: "has not verified"},
		"unverified, without an address": {claims: okta, info: anna(map[string]any{"email": nil, "email_verified": false}), trust: true, want: 403},
		"another address is verified":    {claims: okta, info: anna(map[string]any{"email": "other@example.com"}), want: 403},
		"a failure is not trusted":       {claims: okta, info: map[string]any{"sub": 5}, trust: true, want: 403, says: "try again"},
		"a claim with dots in its name":  {claims: map[string]any{"example.com/groups": "dns-team"}, groupsClaim: "example.com/groups", want: 302},
		"a nested claim": {
			claims: map[string]any{"realm": map[string]any{"id": 1}}, info: anna(map[string]any{"realm": map[string]any{"roles": "dns-team"}}),
			groupsClaim: "realm.roles", want: 302,
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newMockProvider(t)
			p.claims, p.info = c.claims, c.info
			s := newServerWithOIDC(t, p)
			if c.trust || c.groupsClaim != "" {
				settings := fmt.Sprintf(`{"trustEmail": %v, "groupsClaim": %q,`, c.trust, c.groupsClaim)
				text := callAs(s, webtest.Token, "GET", "/access/oidc", "").Body.String()
				if w := callAs(s, webtest.Token, "PUT", "/access/oidc", strings.Replace(text, "{", settings, 1)); w.Code != 200 {
					t.Fatalf("PUT /access/oidc: status %d, want 200: %s", w.Code, w.Body)
				}
			}

			b := newBrowser(t, s)
			if w := b.do("GET", b.authorizeAtProvider(), "", crossSiteHeaders...); w.Code != c.want || !strings.Contains(w.Body.String(), c.says) {
				t.Errorf("%d %s, want %d with %q", w.Code, w.Body, c.want, c.says)
			}
		})
	}
}

// AD FS sends no email_verified, and its UserInfo fails.
func TestOIDCWithoutUserInfo(t *testing.T) {
	const (
		byGroup = `"roles":[{"group":"dns-team","role":"editor"}]`
		byEmail = `"roles":[{"email":"anna@example.com","role":"editor"}]`
		demoted = `"roles":[{"email":"anna@example.com","role":"viewer"},{"group":"dns-team","role":"admin"}]`
		trusted = `"trustEmailWithoutUserInfo":true,` + byEmail
	)

	for name, c := range map[string]struct {
		settings      string
		verified, sub any
		want          int
		says          string
	}{
		"no address is needed":        {byGroup, nil, 5, 302, ""},
		"the role needs it":           {byEmail, nil, 5, 403, "trustEmailWithoutUserInfo"},
		"the domain needs it":         {`"domains":["example.com"],` + byGroup, nil, 5, 403, "trustEmailWithoutUserInfo"},
		"it would lower the role":     {demoted, nil, 5, 403, "trustEmailWithoutUserInfo"},
		"it is trusted":               {trusted, nil, 5, 302, ""},
		"the token says unverified":   {trusted, false, 5, 403, "has not verified"},
		"UserInfo names another user": {trusted, nil, "5", 403, "a different user"},
	} {
		p := newMockProvider(t)
		p.claims, p.info = map[string]any{"email_verified": c.verified}, map[string]any{"sub": c.sub}
		s := newServerWithOIDC(t, p)

		settings := fmt.Sprintf(`{"issuer":%q,"clientID":"meridian","clientSecret":{"secret":"oidc"},"trustEmail":true,%s,
			"redirectURL":"http://127.0.0.1:8080/api/v1/auth/oidc/callback"}`, p.server.URL, c.settings)
		if w := callAs(s, webtest.Token, "PUT", "/access/oidc", settings); w.Code != 200 {
			t.Fatalf("PUT /access/oidc: status %d, want 200: %s", w.Code, w.Body)
		}

		b := newBrowser(t, s)
		if w := b.do("GET", b.authorizeAtProvider(), "", crossSiteHeaders...); w.Code != c.want || !strings.Contains(w.Body.String(), c.says) {
			t.Errorf("%s: %d %s, want %d with %q", name, w.Code, w.Body, c.want, c.says)
		}
	}
}

// TestOIDCClientAuthStyleIsCached checks that the way to send the client secret is detected only once.
func TestOIDCClientAuthStyleIsCached(t *testing.T) {
	for name, c := range map[string]struct {
		says  map[string]any
		wants string
		wrong int
	}{
		"in the header":           {nil, "basic", 0},
		"in the body":             {nil, "post", 1},
		"in the body, as it says": {map[string]any{"token_endpoint_auth_methods_supported": []string{"client_secret_post"}}, "post", 0},
	} {
		t.Run(name, func(t *testing.T) {
			p := newMockProvider(t)
			p.discovery, p.authStyle = c.says, c.wants
			s := newServerWithOIDC(t, p)
			for range 3 {
				b := newBrowser(t, s)
				b.expect(302, "GET", b.authorizeAtProvider(), "", crossSiteHeaders...)
			}

			if p.wrongAuthStyle != c.wrong {
				t.Errorf("%d tries were wrong, want %d", p.wrongAuthStyle, c.wrong)
			}
		})
	}
}

// A provider that is down, redirects or sends too much only fails the login.
func TestOIDCProviderFailures(t *testing.T) {
	p := newMockProvider(t)
	s := newServerWithOIDC(t, p)
	p.server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"issuer":"`)
		for range 3 << 10 {
			if _, err := w.Write(bytes.Repeat([]byte("x"), 1<<10)); err != nil {
				return
			}
		}
	})

	now := webtest.Start
	s.cfg.Now = func() time.Time { return now }
	fails := func() {
		t.Helper()
		newBrowser(t, s).expect(503, "GET", "/auth/oidc/login", "")
		now = now.Add(providerFailureTTL)
	}

	fails()
	p.server.Config.Handler = http.RedirectHandler(p.server.URL+"/elsewhere", http.StatusFound)
	fails()
	p.server.Close()
	fails()
}

func TestOIDCLoginsShareASlowProvider(t *testing.T) {
	p := newMockProvider(t)
	s := newServerWithOIDC(t, p)
	now := webtest.Start
	s.cfg.Now = func() time.Time { return now }

	var requests atomic.Int32
	arrived, release := make(chan struct{}), make(chan struct{})
	working := p.server.Config.Handler
	p.server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) > 1 {
			working.ServeHTTP(w, r)
			return
		}

		close(arrived)
		<-release
		w.WriteHeader(http.StatusBadGateway)
	})

	// The log-in that began the request gives up, and so does one that joins it.
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		<-arrived
		cancel()
	}()
	for range 2 {
		if _, _, _, err := s.oidcClient(ctx); err == nil || !strings.Contains(err.Error(), context.Canceled.Error()) {
			t.Errorf("a canceled log-in gets the error %v, want its cancellation", err)
		}
	}

	close(release)
	for range 2 {
		newBrowser(t, s).expect(503, "GET", "/auth/oidc/login", "")
	}
	if n := requests.Load(); n != 1 {
		t.Errorf("the provider got %d requests, want 1", n)
	}

	now = now.Add(providerFailureTTL)
	newBrowser(t, s).expect(302, "GET", "/auth/oidc/login", "")
}

func TestOIDCSettingsAreValidated(t *testing.T) {
	p := newMockProvider(t)
	s := newServerWithOIDC(t, p)
	good := callAs(s, webtest.Token, "GET", "/access/oidc", "").Body.String()
	for old, new := range map[string]string{
		p.server.URL:             "http://id.example.com",
		"/auth/oidc/callback":    "/elsewhere",
		`"secret": "oidc"`:       `"secret": "none"`,
		`"role": "admin"`:        `"role": "node"`,
		"boss@example.com":       "boss",
		`"zone/example.com"`:     `"template/web"`,
		`"clientID": "meridian"`: `"clientID": ""`,
	} {
		if !strings.Contains(good, old) {
			t.Fatalf("%s is not in %s", old, good)
		}
		if w := callAs(s, webtest.Token, "PUT", "/access/oidc", strings.Replace(good, old, new, 1)); w.Code != 422 {
			t.Errorf("%s for %s: %d %s", new, old, w.Code, w.Body)
		}
	}

	grantToken(t, s, "editors", "editor", 0)
	if w := callAs(s, "editors", "PUT", "/access/oidc", good); w.Code != 403 {
		t.Errorf("an editor says who is an admin: %d", w.Code)
	}
}

func TestOIDCSubjectIsOnePerson(t *testing.T) {
	p := newMockProvider(t)
	s := newServerWithOIDC(t, p)
	settings := `{"issuer":"` + p.server.URL + `","clientID":"meridian","clientSecret":{"secret":"oidc"},
		"redirectURL":"http://127.0.0.1:8080/api/v1/auth/oidc/callback","roles":[{"group":"dns-team","role":"admin"}]}`
	if w := callAs(s, webtest.Token, "PUT", "/access/oidc", settings); w.Code != 200 {
		t.Fatalf("PUT /access/oidc: status %d, want 200: %s", w.Code, w.Body)
	}

	logIn := func(subject, email string) *browser {
		p.mu.Lock()
		p.claims = map[string]any{"sub": subject, "email": email}
		p.mu.Unlock()

		b := newBrowser(t, s)
		b.expect(302, "GET", b.authorizeAtProvider(), "", crossSiteHeaders...)
		return b
	}

	anna := logIn("1", "anna@example.com")
	var draft struct{ ID string }
	w := anna.expect(201, "POST", "/drafts", `{"title":"x","changes":[{"putObject":{"region":{"name":"sa"}}}]}`)
	if err := json.Unmarshal(w.Body.Bytes(), &draft); err != nil {
		t.Fatal(err)
	}

	reviews, approve := "/drafts/"+draft.ID+"/reviews", `{"verdict":"approve"}`
	logIn("1", "Anna@example.com").expect(409, "POST", reviews, approve)
	logIn("1", "").expect(409, "POST", reviews, approve)
	logIn("2", "ben@example.com").expect(200, "POST", reviews, approve)

	anna.expect(200, "PUT", "/switches/g", `{"on":true,"reason":"x"}`)
	anna.expect(200, "DELETE", "/access/oidc", "") // audits the sessions that it ends
	for _, path := range []string{"/audit", "/drafts/" + draft.ID, "/switches"} {
		body := callAs(s, webtest.Token, "GET", path, "").Body.String()
		if !strings.Contains(body, "oidc/anna@example.com") || strings.Contains(body, "person") {
			t.Errorf("GET %s: want the name and no person, got %s", path, body)
		}
	}
}

func TestOIDCUsesTheProxy(t *testing.T) {
	paths := make(chan string, 10)
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { paths <- r.In.URL.Path }})
	defer proxy.Close()

	s := newServerWithOIDC(t, newMockProvider(t))
	s.cfg.ProviderProxy = func(*http.Request) (*url.URL, error) { return url.Parse(proxy.URL) }

	b := newBrowser(t, s)
	b.expect(302, "GET", b.authorizeAtProvider(), "", crossSiteHeaders...)
	if len(paths) != 3 {
		t.Errorf("the proxy got %d requests, want 3: for discovery, the token and the keys", len(paths))
	}
}
