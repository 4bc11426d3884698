package cmdutil

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSavedSession(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	config := filepath.Join(t.TempDir(), "config.yaml")
	t.Setenv("MERIDIAN_CONFIG", config)
	for _, name := range []string{"MERIDIAN_ADDR", "MERIDIAN_TOKEN", "MERIDIAN_CONTEXT", "SUDO_USER", "DOAS_USER"} {
		t.Setenv(name, "")
	}

	uid := 0
	effectiveUID = func() int { return uid }
	t.Cleanup(func() { effectiveUID = os.Geteuid })

	must(Contexts{Current: "prod", Contexts: map[string]SavedContext{
		"prod": {Addr: "https://a.test,https://b.test", Token: "static"},
		"lab":  {Addr: "https://a.test"},
	}}.Write(config))

	login, err := (&GlobalFlags{Output: "table", Addr: "https://a.test"}).Login()
	must(err)
	must(login.Save("session"))

	check := func(what string, g GlobalFlags, want string) {
		t.Helper()
		if s, err := g.resolveSettings(); err != nil || s.token != want {
			t.Errorf("%s: token %q, error %v, want %q", what, s.token, err, want)
		}
	}

	check("its context", GlobalFlags{}, "session")
	check("another node", GlobalFlags{Addr: "https://b.test/"}, "session")
	check("another context", GlobalFlags{context: "lab"}, "")
	check("plain HTTP", GlobalFlags{Addr: "http://a.test"}, "")
	check("another path", GlobalFlags{Addr: "https://a.test/lab"}, "static")
	check("a foreign address too", GlobalFlags{Addr: "https://a.test,https://c.test"}, "")

	checkAdvice := func(want string) {
		t.Helper()
		if _, err := (&GlobalFlags{Output: "table", context: "lab"}).Connect(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a context without a token: error %v, want %q", err, want)
		}
	}
	checkAdvice("add --context prod")

	contexts, _, err := ReadContexts()
	must(err)
	if prod, lab := contexts.HasSession("prod"), contexts.HasSession("lab"); !prod || lab {
		t.Errorf("prod has a session: %v, and lab: %v, want only prod", prod, lab)
	}

	t.Setenv("MERIDIAN_TOKEN", "variable")
	check("MERIDIAN_TOKEN", GlobalFlags{}, "variable")
	t.Setenv("MERIDIAN_TOKEN", "")

	uid = 1000
	check("another account", GlobalFlags{}, "static")
	uid = 0

	file, _ := sessionsPath()
	must(os.Chmod(file, 0o644))
	if _, err := new(GlobalFlags).resolveSettings(); err == nil || !strings.Contains(err.Error(), "chmod 600") {
		t.Errorf("a readable file: error %v, want advice to chmod it", err)
	}

	t.Setenv("SUDO_USER", "anna")
	check("sudo", GlobalFlags{}, "static")
	checkAdvice("api.sock")
	if _, err := (&GlobalFlags{Output: "table"}).Login(); err == nil {
		t.Error("logging in under sudo succeeds, want an error")
	}
}
