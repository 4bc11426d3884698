package sidecarcmd

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar"
)

const storedSettings = `addr: https://ns1.example.com
token: secret
logs: [/var/log/a.log]
webServer: haproxy
webServerConfig: /etc/haproxy/haproxy.cfg
closeCommand: reload-haproxy
`

// settingsOf returns the valid settings of a file and a command line.
func settingsOf(t *testing.T, text string, args ...string) (set settings, err error) {
	file := filepath.Join(t.TempDir(), "sidecar.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	root := &cobra.Command{SilenceErrors: true, SilenceUsage: true}
	g := cmdutil.AddGlobalFlags(root)
	addSettingFlags(root.Flags())
	root.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		if set, err = readSettings(cmd, g, true); err != nil {
			return err
		}
		return set.Validate()
	}

	root.SetArgs(append(args, "--config", file))
	err = root.Execute()
	return set, err
}

func TestFlagsOutrankVariablesAndTheFile(t *testing.T) {
	t.Setenv("MERIDIAN_ADDR", "")
	t.Setenv("MERIDIAN_CA", "")
	t.Setenv("MERIDIAN_TOKEN", "newer\n")
	t.Setenv("MERIDIAN_SIDECAR_POOL", "web, api")
	t.Setenv("MERIDIAN_SIDECAR_LEAVE_ON_STOP", "true")
	t.Setenv("MERIDIAN_SIDECAR_NAME", "from-variable")

	set, err := settingsOf(t, "\ufeff"+strings.ReplaceAll(storedSettings, "\n", "\r\n"), "--name", "from-flag", "--log", "none", "--web-server", "nginx")
	want := sidecar.Config{Addr: "https://ns1.example.com", Token: "newer", Logs: []string{}, WebServer: "nginx", Pools: []string{"web", "api"}, Name: "from-flag", LeaveOnStop: true}
	if err != nil || !reflect.DeepEqual(set.Config, want) {
		t.Errorf("got %+v, %v, want %+v", set.Config, err, want)
	}
}

func TestBadSettingsAreNamed(t *testing.T) {
	for line, want := range map[string]string{
		"pool: web":                            `sidecar.yaml:7:1: /pool: unknown key`,
		"name: web1":                           "only for a server that registers itself",
		"dir: /etc/my files":                   "absolute path without spaces",
		"pools: [web]\nserver: web1.example":   "must be an IP address",
		"pools: [web]\nleaveTimeout: 1h":       "at most 15m",
		"pools: [web]\nname: \"a\\u001b[2Jb\"": `name (--name): `,
	} {
		if _, err := settingsOf(t, storedSettings+line); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: error = %v, want %q", line, err, want)
		}
	}
}

func TestSaveLeavesAnEqualFileAlone(t *testing.T) {
	t.Setenv("MERIDIAN_ADDR", "")
	t.Setenv("MERIDIAN_CA", "")
	t.Setenv("MERIDIAN_TOKEN", "")

	set, _ := settingsOf(t, "# mine\n"+storedSettings)
	if changed, err := set.save(); changed || err != nil {
		t.Errorf("changed = %v, error = %v, want neither", changed, err)
	}

	set.CloseCommand = `echo "a: b" # && 'c'`
	if changed, err := set.save(); !changed || err != nil {
		t.Fatalf("changed = %v, error = %v, want a change", changed, err)
	}

	text, _ := os.ReadFile(set.file)
	if again, err := settingsOf(t, string(text)); err != nil || !reflect.DeepEqual(again.Config, set.Config) {
		t.Errorf("read back %+v, %v, want %+v", again.Config, err, set.Config)
	}
	if info, _ := os.Stat(set.file); info.Mode().Perm() != 0o600 {
		t.Errorf("mode = %v, want 0600 for a file with a token", info.Mode())
	}
}
