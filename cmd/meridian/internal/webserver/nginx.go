package webserver

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/meridian-gtm/meridian/policy/wording"
)

// Each of nginxDirectives closes a connection after its next request. nginx rejects a block that has one twice, and lets
// inner blocks override it. So one that the configuration does not use at all covers every site from the http block.
var nginxDirectives = []string{"keepalive_timeout 0;", "keepalive_requests 1;", "keepalive_time 0;"}

// ownDirective follows the sidecar's directive, to tell it from the user's.
const ownDirective = " # set by the sidecar"

var (
	ownLine       = regexp.MustCompile(`(?m)^.*` + ownDirective + `$`)
	upstreamBlock = regexp.MustCompile(`\bupstream\s[^{}]*\{[^{}]*\}`) // its directives have the same names
)

// nginxCommand returns the start of a command for the nginx with a configuration file, which may be empty.
func nginxCommand(config string) string {
	if config == "" {
		return "nginx"
	}
	return "nginx -c " + wording.ShellQuote(config)
}

// readNginx has nginx print its configuration, and leaves out the sidecar's directive.
func readNginx(ctx context.Context, config string) (string, error) {
	out, err := shell(ctx, nginxCommand(config)+" -T")
	return ownLine.ReplaceAllString(string(out), ""), err
}

// unusedDirective returns the first of nginxDirectives that a configuration without comments lacks, or "".
func unusedDirective(config string) string {
	config = upstreamBlock.ReplaceAllString(config, "")
	for _, directive := range nginxDirectives {
		name, _, _ := strings.Cut(directive, " ")
		if !regexp.MustCompile(`\b` + name + `\s`).MatchString(config) {
			return directive
		}
	}
	return ""
}

// closing returns the content of the included file that closes connections, and where the file must be included.
func (s Server) closing(ctx context.Context) (text, where string) {
	k := kinds[s.Kind]
	if s.Kind != Nginx || !s.CanInspect() {
		return k.closing, k.where
	}

	config, err := s.readConfig(ctx)
	if directive := unusedDirective(config); err == nil && directive != "" {
		return directive + ownDirective, "the http block"
	}
	return k.closing, k.where
}

// Rehearse returns an error if nginx would reject the text that closes connections. Other servers always accept theirs.
// Reload the server afterwards, in case somebody else did so meanwhile.
func (s Server) Rehearse(ctx context.Context) error {
	if s.Kind != Nginx || !s.CanInspect() || s.IsToldToClose() {
		return nil
	}

	text, where := s.closing(ctx)
	defer os.Remove(s.trialFile())
	if err := writeIncluded(s.trialFile(), text); err != nil {
		return err
	}

	if _, err := shell(ctx, nginxCommand(s.Config)+" -q -t"); err != nil {
		return fmt.Errorf("nginx would reject %q; put the sidecar's line into %s, and that setting outside: %w", strings.TrimSuffix(text, ownDirective), where, err)
	}
	return nil
}

// trialFile returns the file of Rehearse, which the same line includes.
func (s Server) trialFile() string { return filepath.Join(s.Dir, "nginx-trial.conf") }
