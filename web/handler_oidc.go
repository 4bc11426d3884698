package web

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/gin-gonic/gin"
	"golang.org/x/oauth2"
	"golang.org/x/sync/singleflight"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/login"
	"github.com/meridian-gtm/meridian/web/internal/origin"
)

const (
	flowTimeout         = 10 * time.Minute // from the redirect to the provider until the callback
	flowSealName        = "oidc-flow"      // the name under which flows are sealed
	providerCacheTTL    = time.Hour        // how long the provider's discovery document is cached
	providerFailureTTL  = 5 * time.Second  // how long a failure to fetch it is
	maxProviderResponse = 1 << 20          // bytes in a response from the provider
	maxUsedStates       = 10_000
)

// oidcFlow is an OIDC login in progress. The browser keeps it in a cookie, encrypted with the cluster's key, so that
// any node can complete it.
type oidcFlow struct {
	State, Nonce, Verifier string
	Expires                int64
}

// replayGuard remembers used OIDC state values until they expire.
type replayGuard struct {
	mu   sync.Mutex
	used map[string]int64
}

// use marks state as used and reports whether this is its first use on this node. It also fails if too many states are
// stored.
func (r *replayGuard) use(state string, expires, now int64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.used == nil {
		r.used = map[string]int64{}
	}

	for k, until := range r.used {
		if until <= now {
			delete(r.used, k)
		}
	}

	if _, again := r.used[state]; again || len(r.used) >= maxUsedStates {
		return false
	}

	r.used[state] = expires
	return true
}

// oidcCache caches the provider's discovery document and the OAuth 2 client.
type oidcCache struct {
	fetches singleflight.Group // by issuer

	mu     sync.Mutex // never held during a request
	last   discovery
	client *oauth2.Config // remembers how the provider expects the client secret
}

// discovery is the result of fetching a provider's discovery document.
type discovery struct {
	cfg      *policy.OIDC
	provider *oidc.Provider
	err      error
	expires  time.Time
}

// limitedTransport fails responses that exceed maxProviderResponse after decompression.
type limitedTransport struct{ http.RoundTripper }

// RoundTrip reads the whole response into memory, and fails if the body exceeds maxProviderResponse.
func (t limitedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	res, err := t.RoundTripper.RoundTrip(r)
	if err == nil {
		defer res.Body.Close()
		var body []byte
		if body, err = io.ReadAll(io.LimitReader(res.Body, maxProviderResponse+1)); len(body) > maxProviderResponse {
			err = errResponseTooLarge
		}
		res.Body = io.NopCloser(bytes.NewReader(body))
	}

	if err != nil {
		return nil, err
	}
	return res, nil
}

var errResponseTooLarge = errors.New("its response is over the limit of " + formatSize(maxProviderResponse))

// withProviderClient returns a context with the client for requests to the OIDC provider. That times out after 10 seconds,
// and follows no redirects.
func (s *server) withProviderClient(ctx context.Context) context.Context {
	transport := &http.Transport{
		Proxy: s.cfg.ProviderProxy, TLSHandshakeTimeout: 5 * time.Second, ResponseHeaderTimeout: 10 * time.Second,
		MaxResponseHeaderBytes: 64 << 10, ForceAttemptHTTP2: true, DisableKeepAlives: true,
	}

	return oidc.ClientContext(ctx, &http.Client{
		Timeout:       10 * time.Second,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport:     limitedTransport{transport},
	})
}

// oidcProvider returns the provider for cfg. Log-ins share one request for its discovery document, and each waits for
// that only until its own ctx is done.
func (s *server) oidcProvider(ctx context.Context, cfg *policy.OIDC) (*oidc.Provider, error) {
	fetched := s.logins.oidc.fetches.DoChan(cfg.Issuer, func() (_ any, err error) {
		defer func() { // DoChan would panic again, where nothing can recover
			if r := recover(); r != nil {
				err = fmt.Errorf("panic: %v", r)
			}
		}()

		d := s.logins.oidc.discover(s.withProviderClient(context.Background()), cfg, s.cfg.Now)
		return d.provider, d.err
	})

	var err error
	select {
	case <-ctx.Done():
		err = ctx.Err()
	case r := <-fetched:
		if err = r.Err; err == nil {
			return r.Val.(*oidc.Provider), nil
		}
	}

	return nil, apierr.Errorf(apierr.Unavailable,
		"cannot reach the OIDC provider %s: %.500v; log in with a password or a token instead", cfg.Issuer, err)
}

// discover returns the cached discovery for cfg, which may be a failure, or fetches the document.
func (p *oidcCache) discover(ctx context.Context, cfg *policy.OIDC, now func() time.Time) discovery {
	p.mu.Lock()
	d := p.last
	p.mu.Unlock()

	if d.cfg == cfg && now().Before(d.expires) {
		return d
	}

	provider, err := oidc.NewProvider(ctx, cfg.Issuer)
	d = discovery{cfg: cfg, provider: provider, err: err, expires: now().Add(providerCacheTTL)}
	if err != nil {
		d.expires = now().Add(providerFailureTTL)
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	p.last = d
	return d
}

// getClient returns the OAuth 2 client, reusing it while its settings are unchanged. If the provider does not advertise
// how to send the secret, a new client tries both ways, and the first try may use up an authorization code.
func (p *oidcCache) getClient(cfg *policy.OIDC, provider *oidc.Provider, secret string) *oauth2.Config {
	scopes := cfg.Scopes
	if len(scopes) == 0 {
		scopes = []string{oidc.ScopeOpenID, "email", "profile"}
	} else if !slices.Contains(scopes, oidc.ScopeOpenID) {
		scopes = append([]string{oidc.ScopeOpenID}, scopes...)
	}

	endpoint := provider.Endpoint()
	var metadata struct {
		Methods []string `json:"token_endpoint_auth_methods_supported"`
	}
	if err := provider.Claims(&metadata); err == nil && slices.Contains(metadata.Methods, "client_secret_post") && !slices.Contains(metadata.Methods, "client_secret_basic") {
		endpoint.AuthStyle = oauth2.AuthStyleInParams
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	if c := p.client; c == nil || c.ClientID != cfg.ClientID || c.ClientSecret != secret || c.Endpoint != endpoint || c.RedirectURL != cfg.RedirectURL || !slices.Equal(c.Scopes, scopes) {
		p.client = &oauth2.Config{ClientID: cfg.ClientID, ClientSecret: secret, Endpoint: endpoint, RedirectURL: cfg.RedirectURL, Scopes: scopes}
	}
	return p.client
}

// oidcClient returns the OIDC settings, provider and client. It fails if OIDC is not configured.
func (s *server) oidcClient(ctx context.Context) (*policy.OIDC, *oidc.Provider, *oauth2.Config, error) {
	state := s.cfg.Node.State()
	cfg := state.Cluster.OIDC
	if cfg == nil {
		return nil, nil, nil, apierr.Errorf(apierr.NotFound, "OIDC log-in is not configured; an admin can set it up (PUT %s/access/oidc)", basePath)
	}

	secret := ""
	if ref := cfg.ClientSecret; ref != nil {
		sealed, _ := state.Secrets.Get(ref.Secret)
		clear, err := s.cfg.Node.Open(ref.Secret, sealed.Sealed)
		if err != nil {
			return nil, nil, nil, err
		}
		secret = string(clear)
	}

	provider, err := s.oidcProvider(ctx, cfg)
	if err != nil {
		return nil, nil, nil, err
	}
	return cfg, provider, s.logins.oidc.getClient(cfg, provider, secret), nil
}

// setFlowCookie stores a login in progress in the browser, or deletes it if value is empty. The cookie must accompany a
// redirect from the provider's site, so it is SameSite=Lax, unlike the session cookie.
func setFlowCookie(c *gin.Context, value string, age time.Duration) {
	name, secure := sessionCookieName(c.Request)
	k := &http.Cookie{Name: name + "-login", Value: value, Path: "/", Secure: secure, HttpOnly: true, SameSite: http.SameSiteLaxMode, MaxAge: int(age / time.Second)}
	if value == "" {
		k.MaxAge = -1
	}
	http.SetCookie(c.Writer, k)
}

// BeginOIDC starts an OIDC login by redirecting the browser to the provider.
func (s *server) BeginOIDC(c *gin.Context) {
	if !s.logins.account.Allow("oidc\x00" + origin.LimitKey(c.Request)) {
		s.writeError(c, apierr.Errorf(apierr.TooMany, "too many log-ins from this address; retry shortly"))
		return
	}

	_, _, client, err := s.oidcClient(c.Request.Context())
	if err != nil {
		s.writeError(c, err)
		return
	}

	f := oidcFlow{State: rand.Text(), Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier(), Expires: s.cfg.Now().Add(flowTimeout).UnixNano()}
	data, err := json.Marshal(f)
	var sealed []byte
	if err == nil {
		sealed, err = s.cfg.Node.Seal(flowSealName, data)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	setFlowCookie(c, base64.RawURLEncoding.EncodeToString(sealed), flowTimeout)
	c.Redirect(http.StatusFound, client.AuthCodeURL(f.State, oidc.Nonce(f.Nonce), oauth2.S256ChallengeOption(f.Verifier)))
}

// consumeFlow reads and verifies the login in progress that a callback belongs to. It succeeds only once for each
// login.
func (s *server) consumeFlow(c *gin.Context, state string) (f oidcFlow, err error) {
	const again = "start again at " + basePath + "/auth/oidc/login"
	name, _ := sessionCookieName(c.Request)
	k, err := c.Request.Cookie(name + "-login")
	if err != nil {
		return f, apierr.Errorf(unauthenticated, "this browser has no log-in in progress: %s", again)
	}

	setFlowCookie(c, "", 0)
	sealed, err := base64.RawURLEncoding.DecodeString(k.Value)
	var data []byte
	if err == nil {
		data, err = s.cfg.Node.Open(flowSealName, sealed)
	}
	if err == nil {
		err = json.Unmarshal(data, &f)
	}

	now := s.cfg.Now().UnixNano()
	switch {
	case err != nil:
		return f, apierr.Errorf(unauthenticated, "this log-in was not started on this cluster: %s", again)
	case f.Expires <= now:
		return f, apierr.Errorf(unauthenticated, "the log-in took more than %v: %s", flowTimeout, again)
	case subtle.ConstantTimeCompare([]byte(f.State), []byte(state)) != 1:
		return f, apierr.Errorf(unauthenticated, `the provider's response belongs to another log-in (its OIDC "state" parameter does not match): %s`, again)
	case !s.logins.replay.use(f.State, f.Expires, now):
		return f, apierr.Errorf(unauthenticated, `the provider's response has already been used (its OIDC "state" parameter is valid only once): %s`, again)
	}

	return f, nil
}

// EndOIDC handles the provider's callback and creates a session.
func (s *server) EndOIDC(c *gin.Context, params api.EndOIDCParams) {
	defer s.logins.countOutcome(c, "oidc")

	f, err := s.consumeFlow(c, params.State)
	if err == nil && (params.Error != "" || params.Code == "") {
		err = apierr.Errorf(unauthenticated, "the provider rejected the log-in: %s", providerError(params.Error, params.ErrorDescription))
	}

	var session policy.Session
	if err == nil {
		session, err = s.exchangeCode(c.Request.Context(), f, params.Code)
		c.Set(claimedKey, session.Actor())
	}

	var refusal *apierr.Error
	switch {
	case errors.As(err, &refusal) && (refusal.Kind == unauthenticated || refusal.Kind == forbidden):
		s.denyAccess(c, refusal)
	case err != nil:
		s.writeError(c, err)
	default:
		if _, ok := s.createSession(c, session); ok {
			c.Redirect(http.StatusFound, "/")
		}
	}
}

// providerError quotes an OAuth 2 error with its description, which is often the only hint at the cause.
func providerError(code, description string) string {
	if description == "" {
		return fmt.Sprintf("%.200q", code)
	}
	return fmt.Sprintf("%.200q (%.500q)", code, description)
}

// exchangeCode exchanges an authorization code, verifies the ID token, and returns a session with the role that its
// claims map to. If it refuses a person, the session has only their name.
func (s *server) exchangeCode(ctx context.Context, f oidcFlow, code string) (session policy.Session, err error) {
	cfg, provider, client, err := s.oidcClient(ctx)
	if err != nil {
		return session, err
	}

	ctx = s.withProviderClient(ctx)
	got, err := client.Exchange(ctx, code, oauth2.VerifierOption(f.Verifier))
	var refused *oauth2.RetrieveError
	switch {
	case errors.As(err, &refused):
		description := refused.ErrorDescription
		if client.ClientSecret != "" { // the provider may quote the request
			description = strings.NewReplacer(client.ClientSecret, "(secret)", url.QueryEscape(client.ClientSecret), "(secret)").Replace(description)
		}
		return session, apierr.Errorf(unauthenticated, "the provider rejected the authorization code: %s", providerError(refused.ErrorCode, description))
	case errors.Is(err, errResponseTooLarge):
		return session, apierr.Errorf(apierr.Unavailable, "cannot use the OIDC provider %s: %v; log in with a password or a token instead", cfg.Issuer, errResponseTooLarge)
	case err != nil:
		return session, apierr.Errorf(apierr.Unavailable, "cannot reach the OIDC provider %s; log in with a password or a token instead", cfg.Issuer)
	}

	raw, _ := got.Extra("id_token").(string)
	id, err := provider.Verifier(&oidc.Config{ClientID: cfg.ClientID, Now: s.cfg.Now}).Verify(ctx, raw)
	if err != nil {
		return session, apierr.Errorf(unauthenticated, "the provider's ID token is not valid: %.500v", err)
	}
	if subtle.ConstantTimeCompare([]byte(id.Nonce), []byte(f.Nonce)) != 1 {
		return session, apierr.Errorf(unauthenticated, "the provider's ID token belongs to another log-in (its nonce does not match); log in again")
	}

	claims := login.Claims{}
	if err := id.Claims(&claims); err != nil {
		return session, apierr.Errorf(unauthenticated, "the provider's ID token cannot be read")
	}

	claim := cmp.Or(cfg.GroupsClaim, "groups")
	missing := s.addUserInfoClaims(ctx, provider, got, id.Subject, claims, "email", "email_verified", claim)
	email, advice := claims.VerifiedEmail(cfg, missing)
	session.Subject = cmp.Or(email, "sub/"+id.Subject)
	_, domain, _ := strings.Cut(email, "@")
	if len(cfg.Domains) > 0 && !slices.ContainsFunc(cfg.Domains, func(d string) bool { return email != "" && strings.EqualFold(d, domain) }) {
		return session, apierr.Errorf(forbidden, "only verified email addresses at %s can log in%s%s", strings.Join(cfg.Domains, ", "), advice, missing)
	}

	role, ok := cfg.Match(email, claims.Values(claim))
	if !ok {
		return session, apierr.Errorf(forbidden, "none of your groups (claim %s) has a role in Meridian; %s%s%s", claim, claims.GroupsAdvice(claim), advice, missing)
	}

	if trusted, _ := claims.VerifiedEmail(cfg, ""); trusted != email { // a failure of UserInfo must not widen anybody's rights
		if usual, _ := cfg.Match(trusted, claims.Values(claim)); !grantsAllOf(usual, role) {
			return session, apierr.Errorf(forbidden, "your role depends on your email address%s%s", advice, missing)
		}
	}

	session = policy.Session{Subject: session.Subject, Person: policy.OIDCPerson(cfg.Issuer, id.Subject), Role: role.Role, Scopes: role.Limits}
	if len(session.Subject) > 255 || strings.ContainsFunc(session.Subject, func(r rune) bool { return r <= ' ' || r == 0x7f }) {
		return session, apierr.Errorf(forbidden, "your user name from the provider is longer than 255 bytes or contains spaces")
	}
	return session, nil
}

// grantsAllOf reports whether one role mapping allows everything that another does.
func grantsAllOf(a, b policy.OIDCRole) bool {
	return policy.RolePermits(a.Role, b.Role) && (len(a.Limits) == 0 || slices.Equal(a.Limits, b.Limits))
}

// addUserInfoClaims fills in claims from the provider's UserInfo endpoint if the ID token lacks any of wanted. In the
// code flow, that is where the claims of scopes are returned (OpenID Connect Core 1.0, section 5.4). The ID token's
// claims take precedence, because they are signed.
//
// A failure does not block a user who needs no more claims. The result describes it, for the error shown to a user who
// does.
func (s *server) addUserInfoClaims(ctx context.Context, provider *oidc.Provider, token *oauth2.Token, subject string, claims login.Claims, wanted ...string) (missing string) {
	if provider.UserInfoEndpoint() == "" || !slices.ContainsFunc(wanted, func(name string) bool { return claims.Find(name) == nil }) {
		return ""
	}

	more := login.Claims{}
	info, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if err == nil {
		err = info.Claims(&more)
	}

	switch {
	case err != nil:
		s.cfg.Log.Warn("OIDC UserInfo request failed", "error", err)
		return login.UserInfoFailed
	case info.Subject != subject: // section 5.3.2: the response must not be used
		return "; the provider's UserInfo endpoint returned a different user (sub)"
	}

	claims.Merge(more)
	return ""
}

// GetOIDC responds with the OIDC settings. They contain only the name of the client secret.
func (s *server) GetOIDC(c *gin.Context) {
	state := s.cfg.Node.State()
	if state.Cluster.OIDC == nil {
		s.writeError(c, apierr.Errorf(apierr.NotFound, "OIDC log-in is not configured"))
		return
	}
	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, state.Cluster.OIDC)
}

// PutOIDC replaces the OIDC settings.
func (s *server) PutOIDC(c *gin.Context, params api.PutOIDCParams) {
	var in policy.OIDC
	data, media, err := readBody(c, maxSmallBody, mediaYAML, mediaJSON)
	if err == nil && media == mediaJSON {
		err = checkJSON(data)
	}
	if err == nil {
		err = document.DecodeInto(data, "", &in)
	}
	if err == nil {
		err = in.Check() // check now: encoding the change turns an empty list into nil
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	s.proposeBody(c, params.IfMatch, params.IdempotencyKey, sha256Sum(data), change.PutOIDC{OIDC: &in})
}

// DeleteOIDC turns off OIDC login.
func (s *server) DeleteOIDC(c *gin.Context, params api.DeleteOIDCParams) {
	s.proposeBody(c, params.IfMatch, params.IdempotencyKey, sha256Sum(nil), change.PutOIDC{})
}
