package setup

import (
	"cmp"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
)

const (
	plainConfig = "# mine\nnode: ns1 # here\ndataDir: data\ncluster:\n  listen: 127.0.0.1:3\n"
	flowConfig  = `"node": "ns1", "dataDir": "data", "cluster": {"listen": "127.0.0.1:3"}}`
	blockFields = "  dir: \"data/backups\"\n  passphraseFile: \"data/backup.passphrase\"\n"
	flowFields  = `{"dir": "data/backups", "passphraseFile": "data/backup.passphrase"}`
	withSection = plainConfig + "backup:\n" + blockFields
)

// backupSections maps the text of a node.yaml to that with backups.
var backupSections = func() map[string]string {
	texts := map[string]string{
		strings.TrimSpace(plainConfig):       withSection,
		"---\n" + plainConfig + "...\n":      "---\n" + withSection + "...\n",
		"# backup: {}\n" + plainConfig:       "# backup: {}\n" + withSection,
		plainConfig + "backup: {} # later\n": plainConfig + "backup: " + flowFields + " # later\n",
		"# {\n{" + flowConfig:                "# {\n{\"backup\": " + flowFields + "," + flowConfig,
		`{"backup": {}, ` + flowConfig:       `{"backup": ` + flowFields + ", " + flowConfig,
	}

	for _, save := range []func(string) string{
		strings.Clone,
		withHeader,
		strings.NewReplacer("\n", "\r\n").Replace,
		func(s string) string { return strings.TrimRight(strings.ReplaceAll(s, "\n", "\n  "), " ") },
	} {
		texts[save(plainConfig)] = save(withSection)
	}
	return texts
}()

func TestBackupSectionKeepsTheFile(t *testing.T) {
	for before, want := range backupSections {
		cfg, err := node.ParseConfig([]byte(before), "")
		if err != nil {
			t.Errorf("parsing the settings %q: %v, want no error", before, err)
			continue
		}

		if got, err := withBackups(before, cfg); got != want {
			t.Errorf("got %q, %v\nwant %q", got, err, want)
		}
	}
}

// existingNode changes to a directory with the files of a node that has run.
func existingNode(t *testing.T, config string) {
	t.Chdir(t.TempDir())
	err := errors.Join(
		os.MkdirAll("data/tls", 0o700),
		os.WriteFile("data/tls/cluster-id", []byte("c1"), 0o600),
		os.WriteFile("data/cluster.key", make([]byte, 32), 0o600),
		os.WriteFile("node.yaml", []byte(config), 0o640),
	)
	if err != nil {
		t.Fatal(err)
	}
}

// wantScheduling runs the command, checks its exit code and output, and returns the configuration and the passphrase.
func wantScheduling(t *testing.T, args string, wantCode int, want string) (config, passphrase string) {
	t.Helper()
	var out strings.Builder
	root := cli.Command("", "", ScheduleBackupsCommand())
	code := cli.Run(t.Context(), root, strings.Fields("schedule-backups -c node.yaml "+args), strings.NewReader(""), &out, &out)
	if code != wantCode || !strings.Contains(out.String(), want) {
		t.Errorf("got %d and %q, want %d and %q", code, &out, wantCode, want)
	}

	text, _ := os.ReadFile("node.yaml")
	secret, _ := os.ReadFile("data/backup.passphrase")
	if len(secret) > 20 && strings.Contains(out.String(), string(secret[:20])) {
		t.Errorf("the output has the passphrase: %s", &out)
	}
	return string(text), string(secret)
}

func TestScheduleBackupsWritesUTF8(t *testing.T) {
	for _, before := range []string{"\ufeff" + plainConfig, "\xff\xfe" + strings.Join(strings.Split(plainConfig, ""), "\x00") + "\x00"} {
		existingNode(t, before)
		if config, _ := wantScheduling(t, "", 0, "To start the backups"); config != withSection {
			t.Errorf("%q became %q, want %q", before, config, withSection)
		}
	}

	before := strings.ReplaceAll(plainConfig, "\n", "\r")
	existingNode(t, before)
	if config, passphrase := wantScheduling(t, "", 1, "carriage return"); config != before || passphrase != "" {
		t.Errorf("a refusal wrote %q and %q", config, passphrase)
	}
}

func TestScheduleBackups(t *testing.T) {
	existingNode(t, plainConfig)
	owner := os.Geteuid()
	if owner == 0 && errors.Join(os.Chown("data", 1234, 1234), os.Chown("node.yaml", 1234, 1234)) == nil {
		owner = 1234
	}

	if config, passphrase := wantScheduling(t, "--dry-run", 0, withSection); config != plainConfig || passphrase != "" {
		t.Errorf("a dry run wrote %q and %q", config, passphrase)
	}

	config, passphrase := wantScheduling(t, "", 0, "To start the backups, restart")
	if config != withSection || len(passphrase) != 41 {
		t.Fatalf("got %q and the passphrase %q, want %q and 40 digits", config, passphrase, withSection)
	}

	for name, mode := range map[string]os.FileMode{"node.yaml": 0o640, "data/backup.passphrase": 0o600} {
		if file, _ := os.Stat(name); file.Mode() != mode || int(ownerOf(file)) != owner {
			t.Errorf("%s has the mode %v and the owner %d, want %v and %d", name, file.Mode(), ownerOf(file), mode, owner)
		}
	}

	if again, same := wantScheduling(t, "", 0, "already"); again != config || same != passphrase {
		t.Errorf("a second run wrote %q and %q", again, same)
	}
}

func TestScheduleBackupsKeepsWhatIsThere(t *testing.T) {
	for _, tt := range []struct {
		args, config, passphrase, remove string
		code                             int
		want, wantConfig                 string
	}{
		{config: plainConfig, passphrase: "my own long passphrase\r\n", want: "Added", wantConfig: withSection},
		{config: plainConfig + "backup: {dir: /elsewhere}\n", want: "already"},
		{config: plainConfig, passphrase: "short", code: 1, want: "move it away"},
		{config: plainConfig, remove: "data/tls/cluster-id", code: 1, want: "start the node first"},
		{config: plainConfig, remove: "data/cluster.key", code: 1, want: "no cluster key"},
		{config: plainConfig + "  join: [127.0.0.1:1]\nrole: agent\nregion: eu\n", code: 1, want: "describes an agent"},
		{config: plainConfig + "backup: {keep: 3}\n", code: 1, want: "need a directory"},
		{config: plainConfig, args: "-c other.yaml", code: 1, want: "run this on a node"},
		{config: plainConfig, args: "--addr 127.0.0.1", code: 1, want: "takes no --addr"},
	} {
		t.Run(tt.want, func(t *testing.T) {
			existingNode(t, tt.config)
			err := os.RemoveAll(tt.remove)
			if tt.passphrase != "" {
				err = os.WriteFile("data/backup.passphrase", []byte(tt.passphrase), 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}

			config, passphrase := wantScheduling(t, tt.args, tt.code, tt.want)
			if want := cmp.Or(tt.wantConfig, tt.config); config != want || passphrase != tt.passphrase {
				t.Errorf("got %q and the passphrase %q, want %q and %q", config, passphrase, want, tt.passphrase)
			}
		})
	}
}

func TestDryRunHidesTheProxyPassword(t *testing.T) {
	existingNode(t, plainConfig+"proxy:\n  url: http://u:hunter2@proxy.example.com:3128\n")
	wantScheduling(t, "--dry-run", 0, "url: http://u:xxxxx@proxy.example.com:3128")
}
