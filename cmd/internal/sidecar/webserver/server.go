// Package webserver makes a web server close its clients' connections, by writing a file that the server's configuration
// includes and having the server read it. It also finds the servers that run on this machine, with their ports and logs.
// Start with [Server] and [Find].
package webserver

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
)

const (
	// header begins the included file. Caddy warns of an empty one.
	header = "# meridian sidecar writes this file.\n"

	// markerName is the file that exists while the server may be closing its connections. It outlasts a crash, and a
	// reload that failed after the included file was reset.
	markerName = "closing"
)

// A Mode says what a server does with its clients' connections.
type Mode int

// The modes.
const (
	KeepAlive Mode = iota // it keeps them open
	Trial                 // like Gently, but it disturbs the open ones only if it must
	Gently                // it closes those that it can without failing a request
	AtOnce                // it closes them after one request, which may fail the others on them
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
func (s Server) Line() (line, where string) {
	return fmt.Sprintf(kinds[s.Kind].line, s.reference()), kinds[s.Kind].where
}

// reference returns the path or pattern by which the configuration names File. A pattern lets the server start even if
// the file is missing.
func (s Server) reference() string {
	if k := kinds[s.Kind]; k.patterns {
		return filepath.Join(s.Dir, s.Kind+"*"+k.extension)
	}
	return s.File()
}

// Method says how the server is made to follow a change, which is usually with a shell command.
func (s Server) Method(ctx context.Context) string { return s.driver(ctx).method() }

// Advice returns what keeps the server from closing its connections harmlessly, or all of them, with the remedies. It
// changes nothing.
func (s Server) Advice(ctx context.Context) []string {
	if !s.CanInspect() {
		return nil
	}
	return s.driver(ctx).advice(ctx)
}

// RepeatEvery returns how often to reload while the server is closing its connections, or 0 if once is enough.
func (s Server) RepeatEvery() time.Duration { return kinds[s.Kind].repeat }

// Prepare creates the directory and the included file, unless they exist.
func (s Server) Prepare() error {
	if err := makeDir(s.Dir); err != nil {
		return err
	}

	if _, err := os.Stat(s.File()); s.Kind != "" && err != nil {
		return s.write("")
	}
	return nil
}

// makeDir creates a directory that all can read, unless it exists. Caddy does not run as root.
func makeDir(dir string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	if err := makeDir(filepath.Dir(dir)); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return os.Chmod(dir, 0o755) // whatever the umask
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

// Set makes the server treat its connections as a mode says.
func (s Server) Set(ctx context.Context, mode Mode) error {
	if err := s.Prepare(); err != nil {
		return err
	}

	if mode != KeepAlive {
		if err := os.WriteFile(s.marker(), nil, 0o644); err != nil {
			return err
		}
		return s.driver(ctx).apply(ctx, mode)
	}

	_ = os.Remove(s.trialFile()) // it exists only if Rehearse was killed
	if err := s.driver(ctx).apply(ctx, mode); err != nil {
		return err
	}

	if err := os.Remove(s.marker()); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Load makes the running server use the sidecar's line, with keep-alive on.
func (s Server) Load(ctx context.Context) error {
	if err := s.Set(ctx, KeepAlive); err != nil {
		return err
	}

	if c, ok := s.driver(ctx).(caddy); ok && c.Command == "" { // it needs no reload for keep-alive
		return c.load(ctx, KeepAlive)
	}
	return nil
}

// writeAndLoad writes the included file, and calls load. If that fails, it resets the file, which may be the cause, so that
// the server can still start.
func (s Server) writeAndLoad(text string, load func() error) error {
	if err := s.write(text); err != nil {
		return err
	}

	err := load()
	if err != nil && text != "" {
		return errors.Join(err, s.write(""))
	}
	return err
}

// write replaces the included file. text may be empty.
func (s Server) write(text string) error { return writeIncluded(s.File(), text) }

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
