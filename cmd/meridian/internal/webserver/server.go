// Package webserver makes a web server close its clients' connections, by writing a file that the server's configuration
// includes and running a command that reloads it. It also finds the servers that run on this machine, and their logs.
// Start with [Server] and [Find].
package webserver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/internal/atomicfile"
)

const (
	commandTimeout = 20 * time.Second
	maxOutput      = 500 // bytes of a failed command's output that an error shows

	// header begins the included file. Caddy warns of an empty one.
	header = "# meridian sidecar writes this file.\n"

	// markerName is the file that exists while the server may be closing its connections. It outlasts a crash, and a
	// reload that failed after the included file was reset.
	markerName = "closing"
)

// A Server is a web server that a sidecar controls.
type Server struct {
	Kind    string // one of Kinds, or "" if Command does everything
	Config  string // the server's main configuration file; may be empty
	Command string // for a shell; replaces the usual reload
	Dir     string // holds the included file
}

// File returns the path of the file that the server's configuration must include.
func (s Server) File() string { return filepath.Join(s.Dir, s.Kind+kinds[s.Kind].extension) }

// Line returns the line that includes File, and where it belongs.
func (s Server) Line(ctx context.Context) (line, where string) {
	_, where = s.closing(ctx)
	return fmt.Sprintf(kinds[s.Kind].line, s.reference()), where
}

// reference returns the path or pattern by which the configuration names File. A pattern lets the server start even if
// the file is missing.
func (s Server) reference() string {
	if k := kinds[s.Kind]; k.patterns {
		return filepath.Join(s.Dir, s.Kind+"*"+k.extension)
	}
	return s.File()
}

// ReloadCommand returns the shell command that makes the server follow a change.
func (s Server) ReloadCommand() string {
	if s.Command != "" {
		return s.Command
	}
	return kinds[s.Kind].reload(s.Config)
}

// RepeatEvery returns how often to reload while the server is closing its connections, or 0 if once is enough.
func (s Server) RepeatEvery() time.Duration { return kinds[s.Kind].repeat }

// Prepare creates the directory and the included file, unless they exist.
func (s Server) Prepare() error {
	if _, err := os.Stat(s.Dir); errors.Is(err, fs.ErrNotExist) {
		if err := os.MkdirAll(s.Dir, 0o755); err != nil {
			return err
		}
		if err := os.Chmod(s.Dir, 0o755); err != nil { // whatever the umask, because Caddy does not run as root
			return err
		}
	}

	if _, err := os.Stat(s.File()); s.Kind != "" && err != nil {
		return s.write("")
	}
	return nil
}

// IsToldToClose reports whether the server was told to close its connections, and has not been told otherwise since.
func (s Server) IsToldToClose() bool {
	_, err := os.Stat(s.marker())
	return err == nil
}

// MayBeClosing is like IsToldToClose, but also covers what a killed Rehearse leaves behind.
func (s Server) MayBeClosing() bool {
	_, err := os.Stat(s.trialFile())
	return err == nil || s.IsToldToClose()
}

func (s Server) marker() string { return filepath.Join(s.Dir, markerName) }

// Close makes the server close its connections after each request. If the reload fails, it resets the included file, which
// may be the cause, so that the server can still start.
func (s Server) Close(ctx context.Context) error {
	if err := s.Prepare(); err != nil {
		return err
	}
	if err := os.WriteFile(s.marker(), nil, 0o644); err != nil {
		return err
	}

	text, _ := s.closing(ctx)
	if err := s.write(text); err != nil {
		return err
	}

	if err := s.reload(ctx, "close"); err != nil {
		return errors.Join(err, s.write(""))
	}
	return nil
}

// KeepAlive makes the server keep its connections open again.
func (s Server) KeepAlive(ctx context.Context) error {
	if err := s.Prepare(); err != nil {
		return err
	}
	if err := s.write(""); err != nil {
		return err
	}

	_ = os.Remove(s.trialFile()) // it exists only if Rehearse was killed
	if err := s.reload(ctx, "keep-alive"); err != nil {
		return err
	}

	if err := os.Remove(s.marker()); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// write replaces the included file, if the server has one. text is empty for keep-alive.
func (s Server) write(text string) error {
	if s.Kind == "" {
		return nil
	}
	return writeIncluded(s.File(), text)
}

// writeIncluded replaces a file that the server includes.
func writeIncluded(path, text string) error {
	err := atomicfile.Write(path, atomicfile.Options{Temp: ".new-*", Unique: true}, func(f *os.File) error {
		_, err := f.WriteString(strings.TrimSpace(header+text) + "\n")
		return errors.Join(err, f.Chmod(0o644))
	})
	if err != nil && text == "" { // unlike a new file, that needs no room on the disk
		return os.Truncate(path, 0)
	}
	return err
}

// reload runs the reload command, with what the server should do in MERIDIAN_CONNECTIONS.
func (s Server) reload(ctx context.Context, want string) error {
	if err := s.checkReload(ctx); err != nil {
		return err
	}

	_, err := shell(ctx, s.ReloadCommand(), "MERIDIAN_CONNECTIONS="+want)
	return err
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
