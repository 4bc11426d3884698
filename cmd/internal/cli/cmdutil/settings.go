package cmdutil

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"

	"github.com/meridian-gtm/meridian/cmd/internal/host/localadmin"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// connectionSettings holds the resolved address, token and CA file for API calls.
type connectionSettings struct {
	addr, token, ca string
	tokenHint       string // why the context's token was not used, for errors
	local           bool   // token is the local token of the node at addr

	context      string       // the name of the context that addr belongs to, if any
	saved        SavedContext // that context
	contextsFile string
}

// localNodeAddr returns the address of the socket of this machine's node.
func localNodeAddr() string {
	socket := filepath.Join(dataDirOf(localadmin.DefaultConfig), policy.SocketName)
	return (&url.URL{Scheme: "unix", Path: socket, OmitHost: true}).String()
}

// useLocalNode makes the caller an admin if it can read a node's data directory. addr is the address that was asked
// for: a socket, or none for this machine's node. A network address may lead to any cluster, even on loopback.
func (s *connectionSettings) useLocalNode(addr string) {
	if addr == "" {
		addr = localNodeAddr()
	}

	list, err := ParseAddresses(addr)
	if err != nil || len(list) != 1 || list[0].Scheme != "unix" {
		return
	}

	if token, err := localadmin.Token(filepath.Dir(list[0].Path)); err == nil {
		s.addr, s.token, s.local = addr, token, true
	}
}

// selectCluster takes each setting from its flag, the environment, the context or the default, in that order. A
// context named by --context outranks the environment. A context is used only for its own addresses, and its token is
// not read. Without any source of a token, it tries the local node.
func (g *GlobalFlags) selectCluster() (s connectionSettings, err error) {
	p, file, err := ReadContexts()
	if file == "" && g.context == "" && os.Getenv("MERIDIAN_CONTEXT") == "" { // work without a home directory, as in an emergency shell
		err = nil
	}
	if err != nil {
		return s, err
	}

	var v SavedContext
	name := cmp.Or(g.context, os.Getenv("MERIDIAN_CONTEXT"), p.Current)
	if name != "" {
		if v, err = p.Find(name); err != nil {
			return s, err
		}
	}

	env := os.Getenv
	if g.context != "" {
		env = func(string) string { return "" }
	}

	addr := cmp.Or(g.Addr, env("MERIDIAN_ADDR"), v.Addr)
	s.addr = cmp.Or(addr, DefaultAddr)
	s.token = cmp.Or(g.Token, env("MERIDIAN_TOKEN"))
	s.ca = cmp.Or(g.CA, env("MERIDIAN_CA"))
	if name != "" && !v.hasAddresses(s.addr) {
		s.tokenHint = fmt.Sprintf(" Context %s only sends its token to %s", name, v.Addr)
		name, v = "", SavedContext{}
	}
	if s.token == "" && !v.hasToken() && !g.BreakGlass {
		s.useLocalNode(addr)
	}

	s.ca = cmp.Or(s.ca, v.CA)
	s.context = name
	s.saved = v
	s.contextsFile = file
	return s, nil
}

// resolveSettings is like selectCluster, but if that finds no token, it takes the saved session, or else the context's
// token.
func (g *GlobalFlags) resolveSettings() (connectionSettings, error) {
	s, err := g.selectCluster()
	if err != nil || s.token != "" {
		return s, err
	}

	session, err := findSession(s)
	if err != nil || session.Secret != "" {
		s.token, s.ca = session.Secret, cmp.Or(s.ca, session.CA)
		return s, err
	}

	if s.token, err = s.saved.readToken(s.contextsFile); err != nil {
		return s, fmt.Errorf("cannot use the token of context %s: %w", s.context, err)
	}
	if s.token == "" && s.saved.TokenEnv != "" {
		s.tokenHint = fmt.Sprintf(" Context %s reads its token from %s, which is empty", s.context, s.saved.TokenEnv)
	}
	return s, nil
}

// missingToken returns the error for settings without a token.
func (s *connectionSettings) missingToken() error {
	if underSudo() && s.context != "" && !s.saved.hasToken() {
		return fmt.Errorf("no API token: context %s has none, and sudo meridian never uses a session; on a node, add --addr %s",
			s.context, wording.ShellQuote(localNodeAddr()))
	}

	return errors.New("no API token: run meridian login, set MERIDIAN_TOKEN, pass --token, or save one in a context (meridian context add --help)." + s.tokenHint + "\n" +
		cmp.Or(SessionsHint(), "On a node, sudo meridian needs no token, unless you give it a network address. meridian demo prints its token at startup"))
}

// dataDirOf returns the data directory that a node's configuration file names, or else the default.
func dataDirOf(configFile string) string {
	var cfg struct {
		DataDir string `yaml:"dataDir"`
	}

	text, _ := os.ReadFile(configFile) // the node may still run without it
	if root, _ := document.RawTree(text, configFile); root != nil {
		_ = root.Decode(&cfg)
	}
	return cmp.Or(cfg.DataDir, localadmin.DefaultDataDir)
}
