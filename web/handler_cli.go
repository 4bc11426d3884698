package web

import (
	"cmp"
	"context"
	"crypto/rand"
	"net/http"
	"net/url"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/login"
	"github.com/meridian-gtm/meridian/web/internal/origin"
)

// cliSecretPrefix begins the secret of a command line's session.
const cliSecretPrefix = "mers_"

// electionTime is how long a node without a leader still issues codes, because an election ends before one is typed.
const electionTime = 5 * time.Second

// cliSessionID returns the ID of the session with a command line's secret. No cookie can hold a zero byte, so that secret
// never passes for a browser's.
func cliSessionID(secret string) string { return sessionID("\x00" + secret) }

// authenticateCLI identifies the caller by the secret of a command line's session.
func (s *server) authenticateCLI(c *gin.Context, secret string) {
	who, session, refusal := s.sessionCaller(cliSessionID(secret))
	if refusal != nil {
		c.Set(claimedKey, session.Actor())
		s.denyAccess(c, apierr.Errorf(unauthenticated, "your session has ended; run meridian login, or meridian logout to stop using it. On a node, %s needs no session", s.localCommand()))
		return
	}

	who.cli = true
	s.touchSession(who.session)
	s.authorize(c, who)
}

// BeginCLILogin issues a code for a person to approve, and the secret that then becomes a session. It neither writes to
// Raft nor calls another node, because anybody may ask.
func (s *server) BeginCLILogin(c *gin.Context) {
	state := s.cfg.Node.State()
	if state.Tokens.Len() == 0 {
		s.writeError(c, apierr.Errorf(apierr.Unavailable, "this node has not joined its cluster yet; retry later or use another node"))
		return
	}
	if state.Feature < feature.Leavers {
		s.writeError(c, apierr.Errorf(apierr.Conflict, "meridian login needs feature level %d; use a token until every node is upgraded and an admin has run meridian cluster upgrade", feature.Leavers))
		return
	}
	if s.cfg.Leaderless != nil && s.cfg.Leaderless() > electionTime {
		s.writeError(c, apierr.Errorf(apierr.Unavailable, "this node has no leader, which logging in needs; use another node, or run %s status on a node, which needs no login", s.localCommand()))
		return
	}
	if !s.logins.newCodes.Allow(origin.LimitKey(c.Request)) {
		s.refuseCode(c, apierr.Errorf(apierr.TooMany, "too many log-ins from this address; retry shortly"))
		return
	}

	secret := cliSecretPrefix + rand.Text() + rand.Text()
	request := login.Request{Session: cliSessionID(secret), Address: shownAddress(c.Request), Node: s.cfg.Local.Node()}
	code := s.logins.codes.Add(request, s.cfg.Now())

	begun := api.CLILogin{Code: code, Secret: secret, ExpiresInSeconds: int(login.CodeLife / time.Second)}
	if cfg := state.Cluster.OIDC; cfg != nil { // single sign-on works only on the site to which the provider returns
		if u, err := url.Parse(cfg.RedirectURL); err == nil {
			begun.Url = u.Scheme + "://" + u.Host + "/cli"
		}
	}
	s.writeJSON(c, http.StatusCreated, begun)
}

// shownAddress returns the client's address for a person to judge, or "" if a proxy on this machine hides it.
func shownAddress(r *http.Request) string {
	address := origin.Address(r)
	if (address == "" || origin.IsLoopbackHost(address)) && !origin.IsLocal(r) {
		return ""
	}
	return cmp.Or(address, policy.SocketName)
}

// errNotAPerson returns the error for a caller who may not approve codes.
func errNotAPerson() *apierr.Error {
	return apierr.Errorf(forbidden, "only a person in the web UI can approve a code; log in there with a password or single sign-on, and not with a token")
}

// refuseCode logs a refusal and responds with it.
func (s *server) refuseCode(c *gin.Context, refusal *apierr.Error) {
	s.refusals.record(c.Request, c.GetString(actorKey), refusal)
	s.writeError(c, refusal)
}

// readCode returns the code in the request's body, and the login that waits for it. If there is none, or the caller may
// not approve it, it responds with the error and returns nil.
func (s *server) readCode(c *gin.Context) (string, *login.Request) {
	var in api.CLICode
	if _, err := readJSON(c, maxSmallBody, &in); err != nil {
		s.writeError(c, err)
		return "", nil
	}

	code, ok := login.ParseCode(in.Code)
	if !ok {
		s.writeError(c, apierr.Errorf(apierr.Invalid, "a code has eight consonants, as in BCDF-GHJK; type the one that meridian login shows"))
		return "", nil
	}

	who := callerOf(c)
	session, ok := s.cfg.Node.State().Sessions.Get(who.session)
	if !ok || session.Token != "" || who.cli {
		s.refuseCode(c, errNotAPerson())
		return "", nil
	}

	if !s.logins.codeGuesses.Allow(who.actor) {
		s.refuseCode(c, apierr.Errorf(apierr.TooMany, "too many wrong codes; wait a minute"))
		return "", nil
	}

	request, refusal := s.callCodeHolder(c.Request.Context(), LoginCodeCall{Code: code})
	if refusal != nil {
		s.refuseCode(c, refusal)
		return "", nil
	}

	s.logins.codeGuesses.Refund(who.actor)
	return code, request
}

// InspectCLILogin responds with where and when a code was requested.
func (s *server) InspectCLILogin(c *gin.Context) {
	if _, r := s.readCode(c); r != nil {
		s.writeJSON(c, http.StatusOK, api.CLIRequest{
			Address: r.Address, Node: r.Node, RequestedAt: s.stateTime().Add(-r.Age).UTC(), BrowserAddress: shownAddress(c.Request),
		})
	}
}

// ApproveCLILogin gives the command line that waits for a code a session of the caller.
func (s *server) ApproveCLILogin(c *gin.Context) {
	defer s.logins.countOutcome(c, "cli")

	code, request := s.readCode(c)
	if request == nil {
		return
	}

	// The request ID makes the code work once, even if approvals race or its node is not told. If there is no leader, the
	// code stays valid.
	who := callerOf(c)
	own, _ := s.cfg.Node.State().Sessions.Get(who.session)
	out, ok := s.proposeOrAbort(c, change.Change{
		Request: "login/" + request.Session, Actor: who.actor, Person: who.person,
		Body: change.CopySession{From: who.session, ID: request.Session},
	})
	if !ok {
		return
	}

	ctx := context.WithoutCancel(c.Request.Context())
	_, _ = s.callCodeHolder(ctx, LoginCodeCall{Code: code, Used: true}) // otherwise it expires
	written := s.awaitPublication(c, out)

	if session, _ := s.cfg.Node.State().Sessions.Get(request.Session); out.Replayed && session.Actor() != who.actor {
		s.refuseCode(c, apierr.Errorf(forbidden, "this code has been used; run meridian login again"))
		return
	}

	s.logLogin(c, own, "cli", cmp.Or(request.Address, "unknown")) // now, because the secret works without being collected
	s.writeJSON(c, http.StatusOK, written)
}

// CollectCLILogin responds with the session that a secret has become, or with 204 if there is none.
func (s *server) CollectCLILogin(c *gin.Context) {
	var in api.CLISecret
	if _, err := readJSON(c, maxSmallBody, &in); err != nil {
		s.writeError(c, err)
		return
	}
	if in.Secret == "" {
		s.writeError(c, apierr.Errorf(apierr.Invalid, "the secret is missing; send the one that came with the code"))
		return
	}

	id := cliSessionID(in.Secret)
	if _, _, refusal := s.sessionCaller(id); refusal != nil {
		c.Status(http.StatusNoContent)
		return
	}

	s.cfg.Node.Settle(c.Request.Context(), s.cfg.Node.State().Index) // the next command may reach another node
	s.writeSession(c, http.StatusOK, id)
}

// localCommand returns how an operator runs the CLI on a node, as an admin.
func (s *server) localCommand() string {
	if s.cfg.UnderChart {
		return "kubectl exec POD -- meridian"
	}
	return "sudo meridian"
}
