package probes

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

func TestExec(t *testing.T) {
	script := filepath.Join(peertest.Dir(t, ""), "check")
	mark := filepath.Join(t.TempDir(), "mark")
	text := `#!/bin/sh
case "$1" in
good) test "$MERIDIAN_HOST:$MERIDIAN_ADDRESS:$MERIDIAN_PORT:$MERIDIAN_ENDPOINT" = "127.0.0.1:127.0.0.1:7:endpoint/web/a" && test -z "$HOME" ;;
bad) printf '\nsad\tnews\nmore\n' >&2; exit 3 ;;
hang) sleep 60 & echo $! >"$2"; wait ;;
leave) sleep 60 & echo $! >"$2"; exit 0 ;;
esac
`
	if err := os.WriteFile(script, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}

	probe := func(allow bool, words ...string) policy.Sample {
		t.Helper()
		m := monitor.Monitor{Exec: &monitor.ExecCheck{Command: append([]string{"check"}, words...)}}
		if words[0] == "hang" {
			m.Interval, m.Timeout = units.Duration(2*time.Second), units.Duration(time.Second)
		}

		to := newTarget(t, "127.0.0.1:7", m)
		to.Check.Endpoint = "endpoint/web/a"
		if allow {
			to.Exec = map[string]string{"check": script}
		}
		return probeOnce(t, to)
	}

	t.Setenv("HOME", "/nowhere")
	wantOK(t, probe(true, "good"))
	wantError(t, probe(true, "bad"), "check exited with status 3: sad news")
	if s := probe(false, "good"); !s.Refused || !strings.Contains(s.Error, "probing.exec") {
		t.Errorf("with a program that is not allowed, sample = %+v, want a refusal that names probing.exec", s)
	}

	wantError(t, probe(true, "hang", mark), "timeout after 1s")
	awaitProcessExit(t, mark)
	wantOK(t, probe(true, "leave", mark))
	awaitProcessExit(t, mark)
}

// awaitProcessExit waits until the process whose ID is in file has exited.
func awaitProcessExit(t *testing.T, file string) {
	t.Helper()
	pid, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	peertest.Await(t, "the child has ended", func() error {
		stat, err := os.ReadFile("/proc/" + strings.TrimSpace(string(pid)) + "/stat")
		if err != nil || strings.Contains(string(stat), ") Z ") {
			return nil
		}
		return os.ErrExist
	})
}
