package webserver

import (
	"context"
	"regexp"
	"strings"
)

// generatedCommand matches the commands that the set-up of 0.8.0 saved as the sidecar's closeCommand.
var generatedCommand = regexp.MustCompile(`^(nginx -c [^;&|]+ -p [^;&|]+ -s reload` +
	`|haproxy -c -q[^;&|]* && (systemctl kill --kill-who=main --signal=USR2|pkill -USR2) [^;&|]+` +
	`|service haproxy reload|systemctl reload caddy[^\s;&|]*)$`)

// hasGeneratedCommand reports whether the server's command only stands for the usual reload, and that can take its place. p is
// the server's process, or nil. A command that signals the oldest HAProxy is never run, because that may be another.
func (s Server) hasGeneratedCommand(ctx context.Context, p *process) bool {
	switch {
	case !generatedCommand.MatchString(s.Command):
		return false
	case p == nil:
		return strings.Contains(s.Command, " --oldest ")
	case s.Kind == Caddy:
		_, err := caddy{s, p}.admin(ctx)
		return err == nil
	}
	return s.Command != "service haproxy reload" || !isMaster(p)
}

// legacyCaddyClosing is what a sidecar of 0.8.0 leaves in Caddy's file if it is killed while it closes connections.
const legacyCaddyClosing = "\nheader Connection close\n"
