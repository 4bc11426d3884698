package webserver

import (
	"cmp"
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy/wording"
)

// The web servers that need no command of their own.
const (
	Nginx   = "nginx"
	HAProxy = "haproxy"
	Caddy   = "caddy"
)

// Kinds lists the values of Server.Kind.
var Kinds = []string{Nginx, HAProxy, Caddy}

// A kind describes how to control one web server.
type kind struct {
	config    string // the usual configuration file
	extension string // of the included file
	patterns  bool   // its configuration can include files by a pattern
	line      string // includes the file %s
	where     string // the line belongs
	closing   string // the content of the file that closes connections
	repeat    time.Duration

	reload func(config string) string                               // returns the command; config may be empty
	read   func(ctx context.Context, config string) (string, error) // returns the configuration with all that it includes
}

// caddyfile is Caddy's usual configuration file.
const caddyfile = "/etc/caddy/Caddyfile"

// The reloads avoid systemctl reload, which systemd refuses once the machine is shutting down.
var kinds = map[string]kind{
	Nginx: {
		config: "/etc/nginx/nginx.conf", extension: ".conf", patterns: true,
		line: "include %s;", where: "each server block",
		closing: nginxDirectives[0] + ownDirective,
		reload:  func(config string) string { return nginxCommand(config) + " -s reload" },
		read:    readNginx,
	},
	HAProxy: {
		config: "/etc/haproxy/haproxy.cfg", extension: ".acl",
		line: "http-after-response set-header Connection close if { str(close) -m str -f %s }", where: "each frontend",
		closing: "close",
		repeat:  30 * time.Second, // in HAProxy 2.6, only a reload closes a busy HTTP/2 connection without failing a request
		reload:  func(string) string { return "pkill -USR2 --oldest --exact haproxy" },
		read:    readHAProxy,
	},
	Caddy: {
		config: caddyfile, extension: ".conf", patterns: true,
		line: "import %s", where: "each site",
		closing: "header Connection close",
		reload:  func(config string) string { return caddyCommand("reload", cmp.Or(config, caddyfile)) },
		read:    readCaddy,
	},
}

// caddyCommand returns a command of Caddy for a Caddyfile.
func caddyCommand(verb, config string) string {
	return "caddy " + verb + " --adapter caddyfile --config " + wording.ShellQuote(config)
}
