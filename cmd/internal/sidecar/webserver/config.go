package webserver

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
)

var comment = regexp.MustCompile(`(?m)(^|\s)#.*$`)

// ErrNotIncluded is the error for a configuration that lacks [Server.Line].
var ErrNotIncluded = errors.New("the web server's configuration lacks the sidecar's line")

// CanInspect reports whether the server's configuration is known. The usual reload implies the usual file.
func (s Server) CanInspect() bool { return s.Kind != "" && (s.Config != "" || s.Command == "") }

// NeedsLine reports whether the server's configuration must include the sidecar's file. Caddy's JSON cannot.
func (s Server) NeedsLine() bool { return s.Kind != "" && (s.Kind != Caddy || !isJSON(s.Config)) }

// Inspect returns an error unless the server's configuration includes the sidecar's file. It changes nothing.
func (s Server) Inspect(ctx context.Context) error {
	if !s.CanInspect() || !s.NeedsLine() {
		return nil
	}

	text, err := s.driver(ctx).readConfig(ctx)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w; name the web server's configuration with --web-server-config", err)
	} else if err != nil {
		return err
	}

	if text = withoutComments(text); !strings.Contains(text, s.reference()) && !strings.Contains(text, s.File()) {
		line, where := s.Line()
		return fmt.Errorf("%w; add this to %s: %s", ErrNotIncluded, where, line)
	}
	return nil
}

// withoutComments removes the comments from a configuration.
func withoutComments(text string) string { return comment.ReplaceAllString(text, "") }

// resolve returns a path that may be relative to dir as an absolute one.
func resolve(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}
