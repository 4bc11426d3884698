package cmdutil

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// A Login manages the saved session for the cluster that the flags, environment and context select.
type Login struct {
	flags    *GlobalFlags
	settings connectionSettings
	earlier  []savedSession // those for the cluster when the command began
}

// Login returns the Login for the selected cluster. It fails where commands would never use a session.
func (g *GlobalFlags) Login() (*Login, error) {
	if err := g.ValidateOutputFormat(); err != nil {
		return nil, err
	}
	if underSudo() {
		return nil, errors.New("sudo meridian never uses a session; run this command without sudo")
	}
	if _, err := sessionsPath(); err != nil {
		return nil, err
	}

	s, err := g.selectCluster()
	if err != nil {
		return nil, err
	}
	if s.local {
		return nil, errors.New("this account is an admin of the local node, and uses no session there; use your own account, or pass a network address with --addr")
	}

	list, err := readSessions()
	if err != nil {
		return nil, err
	}

	list = slices.DeleteFunc(list, func(v savedSession) bool { return !v.serves(s) })
	if len(list) > 0 {
		s.ca = cmp.Or(s.ca, list[0].CA)
	}
	return &Login{g, s, list}, nil
}

// Addr returns the cluster's addresses, separated by commas.
func (l *Login) Addr() string { return l.settings.addr }

// HasSession reports whether a session was saved when the command began.
func (l *Login) HasSession() bool { return len(l.earlier) > 0 }

// Connect returns a connection without credentials.
func (l *Login) Connect() (*Connection, error) { return l.connect("") }

func (l *Login) connect(secret string) (*Connection, error) {
	return l.flags.newConnection(connectionSettings{addr: l.settings.addr, ca: l.settings.ca, token: secret})
}

// Save stores a session's secret for the selected addresses, or for all of their context's.
func (l *Login) Save(secret string) (err error) {
	s := l.settings
	v := savedSession{Context: s.context, Addr: s.saved.Addr, Secret: secret}
	if !v.serves(s) {
		v.Addr = s.addr
	}

	if s.ca != "" {
		if v.CA, err = filepath.Abs(s.ca); err != nil {
			return err
		}
	}
	return editSessions(func(list []savedSession) []savedSession { return slices.Insert(list, 0, v) })
}

// EndEarlier ends the sessions that were saved when the command began. It deletes them from this machine even if the
// cluster cannot end them.
func (l *Login) EndEarlier(ctx context.Context) error {
	var failed []error
	for _, v := range l.earlier {
		conn, err := l.connect(v.Secret)
		if err == nil {
			_, err = ReadResponse(conn.EndSession(ctx))
		}
		if err != nil && !IsErrorKind(err, "unauthenticated") {
			failed = append(failed, fmt.Errorf("the session is deleted from this machine, but the cluster could not end it, so it lasts until it has been idle for an hour: %w", err))
		}

		err = editSessions(func(list []savedSession) []savedSession {
			return slices.DeleteFunc(list, func(other savedSession) bool { return other == v })
		})
		if err != nil {
			return err
		}
	}
	return errors.Join(failed...)
}

// Advice returns what the user must know about when commands use the session, or "".
func (l *Login) Advice() string {
	switch s := l.settings; {
	case s.token != "":
		return "MERIDIAN_TOKEN and --token take precedence over the session. To use it, run: unset MERIDIAN_TOKEN"
	case s.saved.hasToken():
		return "Until meridian logout, commands use the session instead of the token of context " + s.context + "."
	case s.context == "" && l.flags.Addr != "":
		return "Commands use the session only with this address. To make it the default, run: export MERIDIAN_ADDR=" + wording.ShellQuote(s.addr)
	}
	return ""
}
