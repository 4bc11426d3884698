package host

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func TestJournalPriorities(t *testing.T) {
	for line, want := range map[string]string{
		"time=T level=WARN msg=a\n":                     "<4>time=T level=WARN msg=a\n",
		"time=T level=INFO msg=\" level=ERROR\"\n":      "<6>time=T level=INFO msg=\" level=ERROR\"\n",
		`{"time":"T","level":"ERROR","msg":"a"}` + "\n": `<3>{"time":"T","level":"ERROR","msg":"a"}` + "\n",
		`{"time":"T","level":"WARN","msg":"a"}` + "\n":  `<4>{"time":"T","level":"WARN","msg":"a"}` + "\n",
		"Error: a\n<7>b\n":                              "<3>Error: a\n<3><7>b\n",
	} {
		var out strings.Builder
		if n, err := (journalWriter{&out}).Write([]byte(line)); n != len(line) || err != nil || out.String() != want {
			t.Errorf("Write(%q) = %d, %v and wrote %q, want %q", line, n, err, &out, want)
		}
	}
}

func TestInheritedJournalStreamIsIgnored(t *testing.T) {
	t.Setenv("JOURNAL_STREAM", "0:0")
	if w := Prioritized(os.Stderr); w != os.Stderr {
		t.Errorf("Prioritized = %T, want standard error itself", w)
	}
}

func TestRestriction(t *testing.T) {
	t.Setenv("STATE_DIRECTORY", "/unit/state")
	const mounts = `1 0 8:1 / / ro,relatime - ext4 /dev/sda rw
2 1 0:2 /systemd/inaccessible/dir /home ro - tmpfs tmpfs rw
3 1 8:1 /tmp/systemd-private-1-meridian.service-x/tmp /tmp rw - ext4 /dev/sda rw
4 1 8:1 /srv/open /srv/open rw - ext4 /dev/sda rw
`

	for _, c := range []struct {
		path  string
		write bool
		want  string
	}{
		{"/home/a/cert.pem", false, "ProtectHome=tmpfs and BindReadOnlyPaths=/home/a/cert.pem"},
		{"/homework/cert.pem", false, "<nil>"},
		{"/tmp/backups", true, "PrivateTmp=yes deletes"},
		{"/tmp/dnstap", false, "PrivateTmp=yes hides"},
		{"/srv/backups", true, "ReadWritePaths=/srv/backups"},
		{"/srv/open/backups", true, "<nil>"},
		{"/unit/state/backups", true, "<nil>"},
	} {
		if got := fmt.Sprint(restriction(mounts, c.path, c.write)); !strings.Contains(got, c.want) {
			t.Errorf("restriction(%s, %t) = %s, want %s", c.path, c.write, got, c.want)
		}
	}
}

func TestResolveFollowsBrokenLinks(t *testing.T) {
	dir := t.TempDir()
	if err := errors.Join(os.Symlink("/hidden/a", dir+"/link"), os.Symlink("loop", dir+"/loop")); err != nil {
		t.Fatal(err)
	}

	if got := resolve(dir + "/link/b"); got != "/hidden/a/b" {
		t.Errorf("resolve = %s, want /hidden/a/b", got)
	}
	if got := filepath.Base(resolve(dir + "/loop")); got != "loop" {
		t.Errorf("a loop resolves to %s, want itself", got)
	}
}

func TestFirstCauseOfReloadStays(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("STATE_DIRECTORY", dir+":/other")

	FailReload(errors.New("stale"))
	ClearReloadError()
	FailReload(errors.New("a typing error"))
	FailReload(errors.New("exit status 1"))

	if got, err := os.ReadFile(filepath.Join(dir, ReloadErrorName)); string(got) != "a typing error\n" {
		t.Errorf("the cause is %q (%v), want the typing error", got, err)
	}
}

func TestProcHasAllAddresses(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has /proc")
	}

	for _, a := range Addresses() {
		if got := procAddresses(); a.IsLoopback() && !slices.Contains(got, a) {
			t.Errorf("procAddresses = %v, want %s among them", got, a)
		}
	}
}
