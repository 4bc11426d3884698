package webserver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	commandTimeout = 20 * time.Second
	maxOutput      = 500 // bytes of a failed command's output that an error shows

	// A server has this long to start its new workers, and twice as long again as its reload command took.
	workerTimeout = 5 * time.Second
	workerPoll    = 50 * time.Millisecond

	leavingTime = 2 * time.Second
)

// ErrNoEffect is the error for a step that has reported no failure, although the running server does not follow it.
var ErrNoEffect = errors.New("the running web server does not follow the sidecar's file")

// run runs a reload command, with what the server should do in MERIDIAN_CONNECTIONS.
func run(ctx context.Context, line string, mode Mode) error {
	want := "close"
	if mode == KeepAlive {
		want = "keep-alive"
	}

	_, err := shell(ctx, line, "MERIDIAN_CONNECTIONS="+want)
	return err
}

// awaitLeaving gives the busy clients of HTTP/1.1 time to follow the header that closes their connections. A reload would
// close those between two requests, and so fail any that is on its way.
func awaitLeaving(ctx context.Context) {
	select {
	case <-ctx.Done():
	case <-time.After(leavingTime):
	}
}

// reloadWorkers is like run, but also waits until a master process has started new workers. A master that rejects its
// configuration keeps the old ones, and the command that signals it cannot tell. master may be nil.
func reloadWorkers(ctx context.Context, line string, mode Mode, master *process) error {
	if master == nil {
		return run(ctx, line, mode)
	}

	start, before := time.Now(), master.children()
	if err := run(ctx, line, mode); err != nil || len(before) == 0 {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, workerTimeout+2*time.Since(start))
	defer cancel()

	isNew := func(pid string) bool { return !slices.Contains(before, pid) }
	for !slices.ContainsFunc(master.children(), isNew) {
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w: %s has rejected the reload, and keeps its old configuration; its error log says why", ErrNoEffect, master.kind)
		case <-time.After(workerPoll):
		}
	}
	return nil
}

// shell runs a command line with further variables but without Meridian's token, and returns its standard output.
func shell(ctx context.Context, line string, env ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()

	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", line)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "MERIDIAN_TOKEN=") })
	cmd.Env = append(cmd.Env, "PATH="+os.Getenv("PATH")+":/usr/sbin")
	cmd.Env = append(cmd.Env, env...)

	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second // a daemon that it starts may keep the output open

	switch err := cmd.Run(); {
	case err == nil, errors.Is(err, exec.ErrWaitDelay):
		return stdout.Bytes(), nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return nil, &CommandError{Line: line, Err: fmt.Errorf("no result within %v", commandTimeout)}
	default:
		output := strings.Join(strings.Fields(stderr.String()), " ")
		return nil, &CommandError{Line: line, Err: err, Output: strings.ToValidUTF8(output[max(0, len(output)-maxOutput):], "")}
	}
}

// A CommandError is the failure of a command. Line and Output may hold secrets, and so must stay on this machine.
type CommandError struct {
	Line   string
	Output string
	Err    error
}

func (e *CommandError) Error() string {
	return strings.TrimSuffix(fmt.Sprintf("the command %q failed (%v): %s", e.Line, e.Err, e.Output), ": ")
}
