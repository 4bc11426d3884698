package webserver

import (
	"context"
	"time"
)

// The web servers that need no command of their own.
const (
	Nginx   = "nginx"
	HAProxy = "haproxy"
	Caddy   = "caddy"
)

// Kinds lists the values of Server.Kind.
var Kinds = []string{Nginx, HAProxy, Caddy}

// A kind describes how the configuration of one web server includes the sidecar's file.
type kind struct {
	config    string // the usual configuration file
	extension string // of the included file
	patterns  bool   // its configuration can include files by a pattern
	line      string // includes the file %s
	where     string // the line belongs
	repeat    time.Duration
}

var kinds = map[string]kind{
	Nginx: {config: "/etc/nginx/nginx.conf", extension: ".conf", patterns: true, line: "include %s;", where: "the http block"},
	HAProxy: {
		config: "/etc/haproxy/haproxy.cfg", extension: ".acl", where: "each frontend",
		line:   "http-after-response set-header Connection close if { str(close) -m str -f %s } { status ge 200 }",
		repeat: 30 * time.Second, // only a reload closes a busy HTTP/2 connection
	},
	Caddy: {config: "/etc/caddy/Caddyfile", extension: ".conf", patterns: true, line: "import %s", where: "each site"},
}

// A driver controls one kind of server. None uses systemctl reload, which systemd refuses while the machine shuts down.
type driver interface {
	// readConfig returns the configuration with all that it includes.
	readConfig(context.Context) (string, error)
	// apply makes the running server treat its connections as a mode says.
	apply(context.Context, Mode) error
	// method says how apply does that.
	method() string
	// survey reads the server's ports and logs from its configuration.
	survey(context.Context) Survey
	// advice returns what keeps closing from being harmless or complete, with the remedies.
	advice(context.Context) []string
}

// driver finds the server's process, and returns the driver for it.
func (s Server) driver(ctx context.Context) driver {
	p := s.locate(ctx)
	if s.hasGeneratedCommand(ctx, p) {
		s.Command = ""
	}

	switch s.Kind {
	case Nginx:
		return nginx{s, p}
	case HAProxy:
		return haproxy{s, p}
	case Caddy:
		return caddy{s, p}
	}
	return custom{s}
}

// custom is the driver of a server that only the user's command controls.
type custom struct{ Server }

func (custom) readConfig(context.Context) (string, error)   { return "", nil }
func (c custom) apply(ctx context.Context, mode Mode) error { return run(ctx, c.Command, mode) }
func (c custom) method() string                             { return c.Command }
func (custom) survey(context.Context) Survey                { return Survey{} }
func (custom) advice(context.Context) []string              { return nil }
