package webserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// maxImports limits the files that are read for one Caddyfile, whose imports may form a cycle.
const maxImports = 1000

var (
	comment     = regexp.MustCompile(`(?m)(^|\s)#.*$`)
	caddyImport = regexp.MustCompile(`(?m)^\s*import\s+"?([^\s"]+)`)
)

// ErrNotIncluded is the error for a configuration that lacks [Server.Line].
var ErrNotIncluded = errors.New("the web server's configuration lacks the sidecar's line")

// CanInspect reports whether the server's configuration is known. The usual reload implies the usual file.
func (s Server) CanInspect() bool { return s.Kind != "" && (s.Config != "" || s.Command == "") }

// readConfig returns the server's configuration with all that it includes, and without comments.
func (s Server) readConfig(ctx context.Context) (string, error) {
	config := s.Config
	if s.Kind != Nginx { // which knows its own
		config = cmp.Or(config, kinds[s.Kind].config)
	}

	text, err := kinds[s.Kind].read(ctx, config)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w; name the web server's configuration with --web-server-config", err)
	}
	return withoutComments(text), err
}

// usesEnvironment reports whether the server is a Caddy whose configuration has variables. caddy reload would take their
// values from the sidecar's environment, and so load something else than Caddy did.
func (s Server) usesEnvironment(ctx context.Context) bool {
	if s.Kind != Caddy {
		return false
	}

	text, _ := s.readConfig(ctx) // without it, the reload fails too
	return strings.Contains(text, "{$")
}

// checkReload returns an error if the usual reload would do harm.
func (s Server) checkReload(ctx context.Context) error {
	if s.Command == "" && s.usesEnvironment(ctx) {
		return errors.New("the Caddyfile has variables, whose values the sidecar does not know; give it a --close-command that reloads Caddy with them, such as 'systemctl reload caddy'")
	}
	return nil
}

// Inspect returns an error unless the server's configuration includes the sidecar's file. It changes nothing.
func (s Server) Inspect(ctx context.Context) error {
	if !s.CanInspect() {
		return nil
	}

	text, err := s.readConfig(ctx)
	if err != nil {
		return err
	}

	if !strings.Contains(text, s.reference()) && !strings.Contains(text, s.File()) {
		line, where := s.Line(ctx)
		return fmt.Errorf("%w; add this to %s: %s", ErrNotIncluded, where, line)
	}
	return s.checkReload(ctx)
}

// withoutComments removes the comments from a configuration.
func withoutComments(text string) string { return comment.ReplaceAllString(text, "") }

// readHAProxy reads a file or a directory of files, and those in conf.d beside it, where some packages put more.
func readHAProxy(_ context.Context, config string) (string, error) {
	info, err := os.Stat(config)
	if err != nil {
		return "", err
	}

	files, _ := filepath.Glob(filepath.Join(filepath.Dir(config), "conf.d", "*.cfg"))
	if info.IsDir() {
		more, _ := filepath.Glob(filepath.Join(config, "*.cfg"))
		files = append(files, more...)
	} else {
		files = append(files, config)
	}

	var all strings.Builder
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&all, "%s\n", data)
	}
	return all.String(), nil
}

// readCaddy reads a Caddyfile and the files that it imports.
func readCaddy(_ context.Context, config string) (string, error) {
	var all strings.Builder
	files := []string{config}
	for i := 0; i < min(len(files), maxImports); i++ {
		data, err := os.ReadFile(files[i])
		if err != nil && i == 0 { // a pattern may match a directory
			return "", err
		}
		fmt.Fprintf(&all, "%s\n", data)

		for _, m := range caddyImport.FindAllStringSubmatch(withoutComments(string(data)), -1) {
			imported, _ := filepath.Glob(resolve(filepath.Dir(files[i]), m[1])) // a snippet's name matches nothing
			files = append(files, imported...)
		}
	}
	return all.String(), nil
}

// resolve returns a path that may be relative to dir as an absolute one.
func resolve(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}
