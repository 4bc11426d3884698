package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// openPTY opens a pseudoterminal. Data written to either file can be read from the other.
func openPTY(t *testing.T) (keyboard, tty *os.File) {
	t.Helper()
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() { keyboard.Close() })

	n, err := unix.IoctlGetInt(int(keyboard.Fd()), unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	if tty, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|unix.O_NOCTTY, 0); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tty.Close() })
	return keyboard, tty
}

// runOnTTY runs a command on a pseudoterminal and returns everything that it wrote there.
func runOnTTY(t *testing.T, addr string, args ...string) string {
	t.Helper()
	keyboard, tty := openPTY(t)
	shown := newSyncBuffer()
	done := make(chan struct{})
	go func() {
		_, _ = io.Copy(shown, keyboard)
		close(done)
	}()

	if code := execute(t.Context(), append(args, "--addr", addr, "--token", webtest.Token), tty, tty, tty); code != 0 {
		t.Errorf("exit code %d", code)
	}

	tty.Close()
	<-done // wait until all output has been copied
	return strings.ReplaceAll(shown.String(), "\r\n", "\n")
}

func TestColoursOnlyOnTerminals(t *testing.T) {
	node := loadedNode(t)
	node.SetVerdict("web-us-east/a@web", policy.Down)
	addr := apiServer(t, node).URL

	uncoloured, _ := runArgs(t, addr, "get", "health")
	if strings.Contains(uncoloured, "\x1b") {
		t.Errorf("colours where there is no terminal: %q", uncoloured)
	}

	t.Setenv("TERM", "xterm")
	t.Setenv("NO_COLOR", "")
	coloured := runOnTTY(t, addr, "get", "health")
	if !strings.Contains(coloured, "\x1b[31mdown\x1b[0m") {
		t.Errorf("down has no colour: %q", coloured)
	}

	sgr := regexp.MustCompile(`\x1b\[3[123]m([a-z-]+)\x1b\[0m`)
	for _, m := range sgr.FindAllStringSubmatch(coloured, -1) {
		if cmdutil.ColourStatus(&cmdutil.PageBuffer{Colour: true}, m[1]) == m[1] {
			t.Errorf("%q has a colour and is no status", m[1])
		}
	}

	if got := sgr.ReplaceAllString(coloured, "$1"); got != uncoloured {
		t.Errorf("a terminal shows other than words in colours:\n%q\n%q", got, uncoloured)
	}

	t.Setenv("NO_COLOR", "1")
	if got := runOnTTY(t, addr, "get", "health"); got != uncoloured {
		t.Errorf("NO_COLOR is ignored: %q", got)
	}

	t.Setenv("NO_COLOR", "")
	t.Setenv("TERM", "dumb")
	if got := runOnTTY(t, addr, "get", "health"); got != uncoloured {
		t.Errorf("TERM=dumb is ignored: %q", got)
	}
}

func TestDeleteAsksOnTerminal(t *testing.T) {
	node := webtest.New()
	addr := apiServer(t, node).URL
	t.Setenv("XDG_CACHE_HOME", t.TempDir())

	var b bytes.Buffer
	if code := execute(t.Context(), []string{"zone", "import", "-", "--addr", addr, "--token", webtest.Token}, strings.NewReader(webtest.Zone), &b, &b); code != 0 {
		t.Fatalf("zone import: exit code %d, want 0: %s", code, &b)
	}

	for _, c := range []struct {
		answer string
		zones  int
		code   int
	}{{"n\n", 1, 1}, {"\n", 1, 1}, {"y\n", 0, 0}} {
		keyboard, tty := openPTY(t)
		if _, err := keyboard.WriteString(c.answer); err != nil {
			t.Fatal(err)
		}
		b.Reset()
		code := execute(t.Context(), []string{"zone", "delete", "example.com", "--addr", addr, "--token", webtest.Token}, tty, &b, &b)
		if n := node.State().Zones.Len(); n != c.zones || code != c.code || !strings.Contains(b.String(), "This deletes zone example.com with 6 records.") {
			t.Errorf("%q: %d zones, exit code %d: %s", c.answer, n, code, b.String())
		}
	}
}

func TestWatchRedrawsTerminal(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	keyboard, tty := openPTY(t)
	shown := newSyncBuffer()
	go func() { _, _ = io.Copy(shown, keyboard) }()
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan int)
	go func() {
		ended <- execute(ctx, []string{"get", "controls", "-w", "200ms", "--addr", addr, "--token", webtest.Token}, tty, tty, tty)
	}()
	shown.await(t, "\x1b[H", 1)
	shown.await(t, "There are no controls.", 1)

	if out, code := runArgs(t, addr, "drain", "region/us-east", "--reason", "a test", "--no-wait"); code != 0 {
		t.Fatalf("drain: exit code %d, want 0: %s", code, out)
	}

	shown.await(t, "a test", 1)
	stop()
	if code := <-ended; code != 0 {
		t.Errorf("exit code %d", code)
	}
}

// TestEmptyPassphraseIsRejected checks that an empty answer to --passphrase does not produce an unprotected backup.
func TestEmptyPassphraseIsRejected(t *testing.T) {
	t.Parallel()
	keyboard, tty := openPTY(t)
	shown := newSyncBuffer()
	go func() { _, _ = io.Copy(shown, keyboard) }()
	if _, err := keyboard.WriteString("\n\n"); err != nil {
		t.Fatal(err)
	}

	file := filepath.Join(t.TempDir(), "new.backup")
	var errs bytes.Buffer
	code := execute(t.Context(), []string{"backup", file, "--passphrase", "--addr", apiServer(t, loadedNode(t)).URL, "--token", webtest.Token}, tty, tty, &errs)
	if code != 1 || !strings.Contains(errs.String(), "there is no passphrase in your input") {
		t.Errorf("exit code %d: %s", code, errs.String())
	}
	if _, err := os.Stat(file); err == nil {
		t.Error("there is a backup")
	}
}
