package cmdutil

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestSettingsPrecedence checks the order of flag, environment, context and default.
func TestSettingsPrecedence(t *testing.T) {
	file := filepath.Join(t.TempDir(), "deep", "config.yaml")
	t.Setenv("MERIDIAN_CONFIG", file)
	p := Contexts{Current: "prod", Contexts: map[string]SavedContext{
		"prod": {Addr: "a:1,b:1", Token: "of-prod", CA: "prod.pem"}, "lab": {Addr: "lab:1", TokenEnv: "LAB"},
	}}
	if err := p.Write(file); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("stat of the contexts file: mode %v, error %v, want mode 0600", info.Mode(), err)
	}

	for _, c := range []struct {
		g    GlobalFlags
		env  map[string]string
		want string // addr token ca
	}{
		{GlobalFlags{}, nil, "a:1,b:1 of-prod prod.pem"},
		{GlobalFlags{Addr: "b:1"}, nil, "b:1 of-prod prod.pem"},
		{GlobalFlags{Addr: "c:1"}, nil, "c:1  "},                 // not one of the context's addresses
		{GlobalFlags{Addr: "https://a:1"}, nil, "https://a:1  "}, // the scheme differs
		{GlobalFlags{Addr: "c:1", Token: "t"}, nil, "c:1 t "},
		{GlobalFlags{}, map[string]string{"MERIDIAN_ADDR": "c:1", "MERIDIAN_TOKEN": "e"}, "c:1 e "},
		{GlobalFlags{Addr: "d:1", Token: "t"}, map[string]string{"MERIDIAN_ADDR": "c:1", "MERIDIAN_TOKEN": "e"}, "d:1 t "},
		{GlobalFlags{}, map[string]string{"MERIDIAN_TOKEN": "e", "MERIDIAN_CA": "e.pem"}, "a:1,b:1 e e.pem"},
		{GlobalFlags{}, map[string]string{"MERIDIAN_CONTEXT": "lab", "LAB": "l"}, "lab:1 l "},
		{GlobalFlags{context: "prod"}, map[string]string{"MERIDIAN_CONTEXT": "lab", "MERIDIAN_ADDR": "c:1", "MERIDIAN_TOKEN": "e"}, "a:1,b:1 of-prod prod.pem"},
	} {
		for _, name := range []string{"MERIDIAN_ADDR", "MERIDIAN_TOKEN", "MERIDIAN_CA", "MERIDIAN_CONTEXT", "LAB"} {
			t.Setenv(name, c.env[name])
		}
		s, err := c.g.resolveSettings()
		if got := fmt.Sprint(s.addr, " ", s.token, " ", s.ca); err != nil || got != c.want {
			t.Errorf("%+v %v: %q %v, want %q", c.g, c.env, got, err, c.want)
		}
	}

	for _, name := range []string{"MERIDIAN_ADDR", "MERIDIAN_TOKEN", "MERIDIAN_CONTEXT"} {
		t.Setenv(name, "")
	}

	if err := os.Chmod(file, 0o640); err != nil {
		t.Fatal(err)
	}
	if _, err := (&GlobalFlags{}).resolveSettings(); err == nil || !strings.Contains(err.Error(), "chmod 600") {
		t.Errorf("a token that others can read is taken: %v", err)
	}
}
