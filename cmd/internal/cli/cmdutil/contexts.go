package cmdutil

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// A SavedContext holds a cluster's API addresses, its CA and the source of its token.
type SavedContext struct {
	Addr      string `yaml:"addr" json:"addr"`
	CA        string `yaml:"ca,omitempty" json:"ca,omitempty"`
	Token     string `yaml:"token,omitempty" json:"-"` // never shown
	TokenFile string `yaml:"tokenFile,omitempty" json:"tokenFile,omitempty"`
	TokenEnv  string `yaml:"tokenEnv,omitempty" json:"tokenEnv,omitempty"`
}

// Contexts is the content of the file that stores the contexts.
type Contexts struct {
	Current  string                  `yaml:"current,omitempty"`
	Contexts map[string]SavedContext `yaml:"contexts,omitempty"`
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

// ReadContexts reads the contexts file and also returns its path. A missing file counts as empty.
func ReadContexts() (p Contexts, file string, err error) {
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
		return p, file, contextsError(text, file, err)
	}
	return p, file, nil
}

// contextsError returns the error for a contexts file that cannot be decoded, with the cause if that is invisible.
func contextsError(text []byte, file string, err error) error {
	if before, _, found := bytes.Cut(text, []byte("\u00a0")); found {
		line := 1 + bytes.Count(before, []byte("\n"))
		return fmt.Errorf("%s cannot be read: %w; line %d has a no-break space (U+00A0); replace it with a normal space", file, err, line)
	}

	if _, syntax := document.RawTree(text, file); syntax != nil {
		return syntax
	}
	return fmt.Errorf("%s cannot be read: %w", file, err)
}

// Write replaces the contexts file atomically, with mode 0600.
func (c Contexts) Write(file string) error {
	text, err := yaml.Marshal(c)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteBytes(file, atomicfile.Options{Temp: ".config-*", Unique: true}, text)
}

// Find returns the named context, or an error that lists the available ones.
func (c Contexts) Find(name string) (SavedContext, error) {
	if v, ok := c.Contexts[name]; ok {
		return v, nil
	}
	names := slices.Sorted(maps.Keys(c.Contexts))
	if len(names) == 0 {
		return SavedContext{}, fmt.Errorf("there is no context %q; create it with meridian context add %s --addr ADDRESS", name, name)
	}
	return SavedContext{}, fmt.Errorf("there is no context %q; available: %s", name, strings.Join(names, ", "))
}

// CheckTokenFileMode returns an error if users other than its owner have access to a file that holds a token.
func CheckTokenFileMode(file string) error {
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	if mode := info.Mode().Perm(); mode&0o077 != 0 {
		return fmt.Errorf("%s contains a token and is readable by other users (mode %04o); run chmod 600 %s", file, mode, wording.ShellQuote(file))
	}
	return nil
}

// hasToken reports whether the context has a source for a token.
func (v SavedContext) hasToken() bool { return v.Token != "" || v.TokenFile != "" || v.TokenEnv != "" }

// readToken returns the context's token from its variable, its file or the context itself. file is the path of the
// contexts file.
func (v SavedContext) readToken(file string) (string, error) {
	switch {
	case v.TokenEnv != "":
		return os.Getenv(v.TokenEnv), nil
	case v.TokenFile != "":
		if err := CheckTokenFileMode(v.TokenFile); err != nil {
			return "", err
		}
		text, err := ReadTextFile(v.TokenFile)
		return strings.TrimSpace(text), err
	case v.Token != "":
		return v.Token, CheckTokenFileMode(file)
	}

	return "", nil
}

// hasAddresses reports whether every address in a comma-separated list belongs to the context.
func (v SavedContext) hasAddresses(addr string) bool {
	mine, err := ParseAddresses(v.Addr)
	if err != nil {
		return false
	}

	theirs, err := ParseAddresses(addr)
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
