package webserver

import (
	"regexp"
	"strings"
)

// generatedCommand matches the commands that the set-up of 0.8.0 saved as the sidecar's closeCommand.
var generatedCommand = regexp.MustCompile(`^(nginx -c [^;&|]+ -p [^;&|]+ -s reload` +
	`|haproxy -c -q[^;&|]* && (systemctl kill --kill-who=main --signal=USR2|pkill -USR2) [^;&|]+` +
	`|service haproxy reload|systemctl reload caddy[^\s;&|]*)$`)

// isGenerated reports whether a command only stands for the usual reload, which takes its place if the server's process is
// found. One that signals the oldest HAProxy is never run, because that may be another.
func isGenerated(command string, found bool) bool {
	return generatedCommand.MatchString(command) && (found || strings.Contains(command, " --oldest "))
}

// legacyCaddyClosing is what a sidecar of 0.8.0 leaves in Caddy's file if it is killed while it closes connections.
const legacyCaddyClosing = "\nheader Connection close\n"
