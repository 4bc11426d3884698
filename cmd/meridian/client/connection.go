package client

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/meridian-gtm/meridian/cmd/meridian/internal/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/meridian/internal/localadmin"
	"github.com/meridian-gtm/meridian/policy"
)

// apiContext is a saved context: a cluster's API addresses, its CA and the source of its token.
type apiContext struct {
	Addr      string `yaml:"addr" json:"addr"`
	CA        string `yaml:"ca,omitempty" json:"ca,omitempty"`
	Token     string `yaml:"token,omitempty" json:"-"` // never shown
	TokenFile string `yaml:"tokenFile,omitempty" json:"tokenFile,omitempty"`
	TokenEnv  string `yaml:"tokenEnv,omitempty" json:"tokenEnv,omitempty"`
}

// contexts is the content of the file that stores the contexts.
type contexts struct {
	Current  string                `yaml:"current,omitempty"`
	Contexts map[string]apiContext `yaml:"contexts,omitempty"`
}

// contextsPath returns the path of the contexts file.
func contextsPath() (string, error) {
	if f := os.Getenv("MERIDIAN_CONFIG"); f != "" {
		return f, nil
	}
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", fmt.Errorf("cannot locate the contexts file: %w (set MERIDIAN_CONFIG)", err)
	}
	return filepath.Join(dir, "meridian", "config.yaml"), nil
}

// readContexts reads the contexts file and also returns its path. A missing file counts as empty.
func readContexts() (p contexts, file string, err error) {
	if file, err = contextsPath(); err != nil {
		return p, file, err
	}

	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return p, file, nil
	} else if err != nil {
		return p, file, err
	}

	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	if err := d.Decode(&p); err != nil && len(bytes.TrimSpace(text)) > 0 {
		return p, file, fmt.Errorf("%s cannot be read: %w", file, err)
	}
	return p, file, nil
}

// write replaces the contexts file atomically, with mode 0600.
func (c contexts) write(file string) error {
	text, err := yaml.Marshal(c)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteBytes(file, atomicfile.Options{Temp: ".config-*", Unique: true}, text)
}

// find returns the named context, or an error that lists the available ones.
func (c contexts) find(name string) (apiContext, error) {
	if v, ok := c.Contexts[name]; ok {
		return v, nil
	}
	names := slices.Sorted(maps.Keys(c.Contexts))
	if len(names) == 0 {
		return apiContext{}, fmt.Errorf("there is no context %q; create it with meridian context add %s --addr ADDRESS", name, name)
	}
	return apiContext{}, fmt.Errorf("there is no context %q; available: %s", name, strings.Join(names, ", "))
}

// checkTokenFileMode returns an error if users other than its owner have access to a file that holds a token.
func checkTokenFileMode(file string) error {
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	if mode := info.Mode().Perm(); mode&0o077 != 0 {
		return fmt.Errorf("%s contains a token and is readable by other users (mode %04o); run chmod 600 %s", file, mode, ShellQuote(file))
	}
	return nil
}

// readToken returns the context's token from its variable, its file or the context itself. file is the path of the
// contexts file.
func (v apiContext) readToken(file string) (string, error) {
	switch {
	case v.TokenEnv != "":
		return os.Getenv(v.TokenEnv), nil
	case v.TokenFile != "":
		if err := checkTokenFileMode(v.TokenFile); err != nil {
			return "", err
		}
		b, err := os.ReadFile(v.TokenFile)
		return strings.TrimSpace(string(b)), err
	case v.Token != "":
		return v.Token, checkTokenFileMode(file)
	}

	return "", nil
}

// hasAddresses reports whether every address in a comma-separated list belongs to the context.
func (v apiContext) hasAddresses(addr string) bool {
	mine, err := parseAPIAddresses(v.Addr)
	if err != nil {
		return false
	}

	theirs, err := parseAPIAddresses(addr)
	if err != nil {
		return false
	}

	for _, u := range theirs {
		if !slices.ContainsFunc(mine, func(m *url.URL) bool { return m.Scheme == u.Scheme && m.Host == u.Host }) {
			return false
		}
	}
	return true
}

// connectionSettings holds the resolved address, token and CA file for API calls.
type connectionSettings struct {
	addr, token, ca string
	tokenHint       string // why the context's token was not used, for errors
	local           bool   // token is the local token of the node at addr
}

// useLocalNode makes the caller an admin if it can read a node's data directory. addr is the address that was asked
// for: a socket, or none for this machine's node. A network address may lead to any cluster, even on loopback.
func (s *connectionSettings) useLocalNode(addr string) {
	if addr == "" {
		socket := filepath.Join(localadmin.DataDir(localadmin.DefaultConfig), policy.SocketName)
		addr = (&url.URL{Scheme: "unix", Path: socket, OmitHost: true}).String()
	}

	list, err := parseAPIAddresses(addr)
	if err != nil || len(list) != 1 || list[0].Scheme != "unix" {
		return
	}

	if token, err := localadmin.Token(filepath.Dir(list[0].Path)); err == nil {
		s.addr, s.token, s.local = addr, token, true
	}
}

// resolveSettings takes each setting from its flag, the environment, the context or the default, in that order. A
// context named by --context outranks the environment. A context's token is used only for its own addresses.
// Without any source of a token, it tries the local node.
func (g *globalFlags) resolveSettings() (s connectionSettings, err error) {
	p, file, err := readContexts()
	if file == "" && g.context == "" && os.Getenv("MERIDIAN_CONTEXT") == "" { // work without a home directory, as in an emergency shell
		err = nil
	}
	if err != nil {
		return s, err
	}

	var v apiContext
	name := cmp.Or(g.context, os.Getenv("MERIDIAN_CONTEXT"), p.Current)
	if name != "" {
		if v, err = p.find(name); err != nil {
			return s, err
		}
	}

	env := os.Getenv
	if g.context != "" {
		env = func(string) string { return "" }
	}

	addr := cmp.Or(g.addr, env("MERIDIAN_ADDR"), v.Addr)
	s.addr = cmp.Or(addr, defaultAddr)
	s.token = cmp.Or(g.token, env("MERIDIAN_TOKEN"))
	s.ca = cmp.Or(g.ca, env("MERIDIAN_CA"))
	if name != "" && !v.hasAddresses(s.addr) {
		s.tokenHint = fmt.Sprintf(" Context %s only sends its token to %s", name, v.Addr)
		v = apiContext{}
	}
	if cmp.Or(s.token, v.Token, v.TokenFile, v.TokenEnv) == "" && !g.breakGlass {
		s.useLocalNode(addr)
	}

	s.ca = cmp.Or(s.ca, v.CA)
	if s.token == "" {
		if s.token, err = v.readToken(file); err != nil {
			return s, fmt.Errorf("cannot use the token of context %s: %w", name, err)
		}
		if s.token == "" && v.TokenEnv != "" {
			s.tokenHint = fmt.Sprintf(" Context %s reads its token from %s, which is empty", name, v.TokenEnv)
		}
	}
	return s, nil
}
