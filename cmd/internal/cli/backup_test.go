package cli

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestBackupAndRestore(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	addr := apiServer(t, loadedNode(t)).URL
	dir := t.TempDir()
	file := filepath.Join(dir, "meridian.backup")
	want := func(code int, text string, args ...string) string {
		t.Helper()
		out, got := runArgs(t, addr, args...)
		if got != code || !strings.Contains(out, text) {
			t.Errorf("meridian %s: exit code %d\n%s\nwant %d and %q", strings.Join(args, " "), got, out, code, text)
		}
		return out
	}
	want(0, "meridian cluster show-passphrase", "backup", file)
	want(0, "meridian cluster show-passphrase", "backup", "-")
	want(0, webtest.Passphrase+"\n", "cluster", "show-passphrase")
	if list, err := os.ReadDir(dir); err != nil || len(list) != 1 {
		t.Errorf("there are %v, %v", list, err)
	}
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 {
		t.Errorf("stat of the backup: %v, error %v, want a file with mode 0600", info, err)
	}
	want(0, "No changes", "restore", file)
	want(0, "- service/", "delete", "service/www.example.com", "--yes")
	want(0, "+ service/www.example.com", "restore", file, "--dry-run")
	out := want(0, "Restored the backup of cluster test at revision", "restore", file)
	if _, undo, ok := strings.Cut(out, "Undo: meridian "); !ok {
		t.Errorf("there is no undo in\n%s", out)
	} else {
		want(1, "This deletes 1 object: service/www.example.com", strings.Fields(undo)...)
		want(0, "- service/www.example.com", append(strings.Fields(undo), "--yes")...)
	}

	// A restore also deletes records created since the backup, so it asks for confirmation.
	want(0, "", "zone", "set", "example.com", "new.example.com", "300", "A", "192.0.2.1")
	want(1, "This deletes 1 set of records", "restore", file)
	want(0, "Restored", "restore", file, "--yes")

	// Back up and restore through pipes, with a passphrase.
	t.Setenv("MERIDIAN_PASSPHRASE", "correct horse battery")
	whole := want(0, "MERIDIAN BACKUP 1\n", "backup", "-")
	other := apiServer(t, webtest.New()).URL
	if out, code := runLine(t, other, "restore -", whole); code != 0 || !strings.Contains(out, "No undo") {
		t.Errorf("exit code %d: %s", code, out)
	}
	t.Setenv("MERIDIAN_PASSPHRASE", "")

	// A file that is not a backup is neither restored nor overwritten.
	text := filepath.Join(dir, "config.yaml")
	for name, content := range map[string]string{text: "regions: []\n" + strings.Repeat("# more\n", 100), filepath.Join(dir, "cut"): whole[:len(whole)-1], filepath.Join(dir, "none"): ""} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want(1, "is not a Meridian backup", "restore", text)
	want(1, "damaged or truncated", "restore", filepath.Join(dir, "cut"))
	want(1, "the file is empty", "restore", filepath.Join(dir, "none"))
	want(1, "is a directory", "restore", dir)
	want(1, "is a directory", "backup", dir)
	want(1, "no such file or directory", "backup", filepath.Join(dir, "nowhere", "x"))
	want(1, "already exists and is not a backup", "backup", text)
	want(0, "Wrote", "backup", filepath.Join(dir, "cut"))
	want(1, "needs exactly one FILE", "backup")
	want(1, "no such file", "backup", filepath.Join(dir, "new"), "--passphrase-file", filepath.Join(dir, "nowhere"))
	want(1, "there is no passphrase in ", "backup", filepath.Join(dir, "new"), "--passphrase-file", filepath.Join(dir, "none"))

	// Invalid input is reported in the user's own terms, before any request is sent.
	lines := filepath.Join(dir, "lines")
	if err := os.WriteFile(lines, []byte("correct horse\nbattery staple\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	want(1, "the passphrase in "+lines, "backup", filepath.Join(dir, "new"), "--passphrase-file", lines)
	want(1, "cannot write to directory "+filepath.Join(dir, "nowhere")+": no such", "backup", filepath.Join(dir, "nowhere", "x"))
	want(1, "the file name is empty", "backup", "")
	var output bytes.Buffer
	if code := execute(t.Context(), []string{"backup", filepath.Join(dir, "new"), "--addr", addr, "--token", "one\ntwo"}, nil, &output, &output); code != 1 || !strings.Contains(output.String(), "the API token contains a line break") {
		t.Errorf("exit code %d: %s", code, output.String())
	}
	addr += "/api/v1/" // the form that the API documentation shows
	want(0, "Wrote", "backup", file)
}

func TestUndoOfRestoreWithPassphraseInEnvironment(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Chdir(t.TempDir())
	addr := apiServer(t, loadedNode(t)).URL
	want := func(code int, text, line string) string {
		t.Helper()
		out, got := runArgs(t, addr, strings.Fields(line)...)
		if got != code || !strings.Contains(out, text) {
			t.Fatalf("meridian %s: exit code %d\n%s\nwant %d and %q", line, got, out, code, text)
		}
		return out
	}

	const own = "correct horse battery"
	if err := os.WriteFile("own", []byte(own), 0o600); err != nil {
		t.Fatal(err)
	}

	want(0, "Wrote", "backup plain.backup")
	t.Setenv("MERIDIAN_PASSPHRASE", own)
	want(0, "Wrote", "backup own.backup")
	want(0, "- service/", "delete service/www.example.com --yes")
	_, undo, _ := strings.Cut(want(0, "Restored", "restore own.backup"), "Undo: meridian ")
	want(0, "- service/www.example.com", undo+" --yes")

	// A test of a wrong passphrase still fails.
	want(1, "wrong passphrase", undo+" --dry-run --passphrase-file own")
	want(1, "wrong passphrase", "restore plain.backup --dry-run")
}

// A node of 0.9.0 seals a plain backup with its cluster's key, and only warns of the keys that a restore loses.
func TestBackupWithPreviousRelease(t *testing.T) {
	var file bytes.Buffer
	if _, err := (change.Backup{Node: "ns1", Version: "0.9.0"}).Write(&file, loadedNode(t).State()); err != nil {
		t.Fatal(err)
	}

	addr := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/backup"):
			w.Write(file.Bytes())
		case r.URL.Query().Has("withoutKeys"):
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusBadRequest)
			io.WriteString(w, `{"status":400,"kind":"bad-request","detail":"unknown parameter \"withoutKeys\""}`)
		default:
			w.Header().Set("Content-Type", "application/json")
			io.WriteString(w, `{"warnings":["zone example.com comes back unsigned, because its DNSSEC keys cannot be decrypted"]}`)
		}
	})

	t.Chdir(t.TempDir())
	for _, c := range []struct {
		line, want string
		code       int
	}{
		{"backup -", "add --passphrase-file", 1},
		{"backup new.backup -o json", "add --passphrase-file", 1},
		{"restore - --yes", "pass --without-keys", 1},
		{"restore - --dry-run --without-keys", "comes back unsigned", 0},
	} {
		if out, code := runLine(t, addr, c.line, file.String()); code != c.code || !strings.Contains(out, c.want) || strings.Contains(out, "MERIDIAN BACKUP") {
			t.Errorf("%s: exit code %d and %q, want %d and %q", c.line, code, out, c.code, c.want)
		}
	}

	if left, _ := os.ReadDir("."); len(left) > 0 {
		t.Errorf("a refused backup has left %v", left)
	}
}
