package probes

import (
	"bytes"
	"context"
	"errors"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unicode"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// probeExec runs a local program. The monitor gives only a name, which the node's own configuration maps to a path, so
// permission to edit monitors does not allow running arbitrary programs. When the program exits or times out, its
// process group is killed.
func probeExec(ctx context.Context, t *Target) error {
	c := t.Check.Monitor.Exec
	path, ok := t.Exec[c.Command[0]]
	if !ok {
		return notSent("not probed: this node does not allow the command %q; add it to probing.exec in the node's configuration", c.Command[0])
	}

	addr, err := t.resolveAllowed(ctx, t.Check.Port)
	if err != nil {
		return err
	}

	stderr := &firstLineWriter{}
	cmd := exec.CommandContext(ctx, path, c.Command[1:]...)
	cmd.Env = []string{
		"PATH=/usr/local/bin:/usr/bin:/bin", "LC_ALL=C", "MERIDIAN_ENDPOINT=" + t.Check.Endpoint,
		"MERIDIAN_HOST=" + t.Check.Host, "MERIDIAN_ADDRESS=" + addr.String(), "MERIDIAN_PORT=",
	}
	if t.Check.Port != 0 {
		cmd.Env[len(cmd.Env)-1] += strconv.Itoa(t.Check.Port)
	}

	cmd.Dir, cmd.Stderr = "/", stderr
	cmd.WaitDelay = 100 * time.Millisecond // in case a process left the group and holds stderr open
	setProcessGroup(cmd)

	if err := cmd.Start(); err != nil {
		if errno, ok := errors.AsType[syscall.Errno](err); ok {
			return notSent("not probed: %s cannot be run: %s", path, errno.Error())
		}
		return notSent("not probed: %s cannot be run", path)
	}

	killGroupAfterExit(cmd)
	err = cmd.Wait()
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil, errors.Is(err, exec.ErrWaitDelay):
		return nil
	case !errors.As(err, &exit):
		return err
	}

	message := stderr.String()
	t.Trace.Status = strconv.Itoa(exit.ExitCode())
	if exit.ExitCode() < 0 {
		return fail(monitor.CauseExec, uint16(max(0, exit.ExitCode())), "%s was killed by a signal", c.Command[0])
	}
	if message == "" {
		return fail(monitor.CauseExec, uint16(max(0, exit.ExitCode())), "%s exited with status %d", c.Command[0], exit.ExitCode())
	}
	return fail(monitor.CauseExec, uint16(max(0, exit.ExitCode())), "%s exited with status %d: %s", c.Command[0], exit.ExitCode(), message)
}

// firstLineWriter keeps the first 256 bytes written to it. String returns their first line, with unprintable characters
// replaced.
type firstLineWriter struct{ b []byte }

// Write keeps the first 256 bytes of the output and discards the rest.
func (f *firstLineWriter) Write(b []byte) (int, error) {
	if free := 256 - len(f.b); free > 0 {
		f.b = append(f.b, b[:min(len(b), free)]...)
	}
	return len(b), nil
}

func (f *firstLineWriter) String() string {
	line, _, _ := bytes.Cut(bytes.TrimLeft(f.b, "\r\n"), []byte("\n"))
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, string(line)))
}
