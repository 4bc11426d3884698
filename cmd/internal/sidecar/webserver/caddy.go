package webserver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
)

// Caddy's reload can fail the requests of connections that are just being opened. So it permanently has a route that closes
// a connection while a switch exists, which is a file with the name of the request's protocol. The route leaves out
// WebSockets, and no switch is ever set for HTTP/3, which forbids the header. caddyRoute and caddyJSON are that route, and
// take the directory of the switches.
const (
	caddyRoute = `@meridian_sidecar {
	file {
		root %s
		try_files {http.request.proto}
	}
	not header Upgrade *
}
header @meridian_sidecar Connection close`

	caddyJSON = `{"match": [{"file": {"root": %q, "try_files": ["{http.request.proto}"]}, "not": [{"header": {"Upgrade": ["*"]}}]}],
"handle": [{"handler": "headers", "response": {"set": {"Connection": ["close"]}}}]}`
)

// caddySwitches has the switches of each mode. Over HTTP/2, the header refuses the other requests on its connection.
var caddySwitches = map[Mode][]string{Trial: {"HTTP/1.1"}, Gently: {"HTTP/1.1"}, AtOnce: {"HTTP/1.1", "HTTP/2.0"}}

// caddy is the driver of Caddy.
type caddy struct {
	Server
	main *process // nil if it was not found
}

// switchDir returns the directory of the switches.
func (c caddy) switchDir() string { return filepath.Join(c.Dir, "switches") }

func (c caddy) method() string { return cmp.Or(c.Command, "its admin API") }

func (c caddy) advice(context.Context) []string { return nil }

func (c caddy) apply(ctx context.Context, mode Mode) error {
	route := fmt.Sprintf(caddyRoute, c.switchDir())
	if mode == KeepAlive {
		route = ""
	}

	var err error
	switch {
	case c.Command != "":
		err = c.writeAndLoad(route, func() error { return run(ctx, c.Command, mode) })
	case strings.Contains(readText(c.Dir, filepath.Base(c.File())), legacyCaddyClosing):
		err = c.writeAndLoad("", func() error { return run(ctx, c.command("reload"), KeepAlive) })
	}

	err = errors.Join(err, c.setSwitches(caddySwitches[mode]))
	if err != nil || c.Command != "" || mode == KeepAlive {
		return err
	}
	return c.load(ctx, mode)
}

// setSwitches sets some switches, and clears the others.
func (c caddy) setSwitches(set []string) (all error) {
	for _, name := range caddySwitches[AtOnce] {
		path := filepath.Join(c.switchDir(), name)
		if slices.Contains(set, name) {
			all = errors.Join(all, makeDir(filepath.Dir(path)), os.WriteFile(path, nil, 0o644))
		} else if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
			all = errors.Join(all, err)
		}
	}
	return all
}

// load gives the running server the route, unless it has that. Otherwise it reloads the running configuration if a mode
// needs that to end the open HTTP/2 connections. Neither loses what was set through the API.
func (c caddy) load(ctx context.Context, mode Mode) error {
	admin, err := c.admin(ctx)
	if err != nil {
		return err
	}

	running, err := admin.call(ctx, http.MethodGet, "", nil)
	if err != nil {
		return err
	}

	if !strings.Contains(string(running), `"`+c.switchDir()+`"`) {
		return c.addRoute(ctx, admin, running)
	}

	config := parseCaddy(running)
	switch {
	case mode == Gently && config.offersHTTP2():
		awaitLeaving(ctx)
	case mode != AtOnce:
		return nil
	}

	// Any change reloads all servers. This one sets what is there, so it cannot undo another's.
	for name, server := range config.Apps.HTTP.Servers {
		listen, _ := json.Marshal(server.Listen) // strings always encode
		_, err := admin.call(ctx, http.MethodPatch, serverPath(name)+"/listen", listen)
		return err
	}
	return nil
}

// addRoute adds the route to a running configuration. It reloads the Caddyfile if that loses nothing, and otherwise puts the
// route first in each server.
func (c caddy) addRoute(ctx context.Context, admin caddyAdmin, running []byte) error {
	if c.NeedsLine() {
		if err := c.write(""); err != nil {
			return err
		}

		stored, _ := c.adapt(ctx) // after an error, it differs
		if c.writeRoute(ctx) && sameJSON(stored, running) {
			return run(ctx, c.command("reload"), KeepAlive)
		}
	}

	route := fmt.Appendf(nil, caddyJSON, c.switchDir())
	for name, server := range parseCaddy(running).Apps.HTTP.Servers {
		if len(server.Routes) == 0 {
			continue
		}
		if _, err := admin.call(ctx, http.MethodPut, serverPath(name)+"/routes/0", route); err != nil {
			return err
		}
	}
	return nil
}

// writeRoute writes the route to the included file, and reports whether Caddy accepts it there. If not, the file stays empty.
func (c caddy) writeRoute(ctx context.Context) bool {
	err := c.writeAndLoad(fmt.Sprintf(caddyRoute, c.switchDir()), func() error {
		_, err := c.adapt(ctx)
		return err
	})
	return err == nil
}

// serverPath returns the path of a server in Caddy's configuration.
func serverPath(name string) string { return "apps/http/servers/" + url.PathEscape(name) }

// sameJSON reports whether two texts are the same JSON value.
func sameJSON(a, b []byte) bool {
	var x, y any
	return json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && reflect.DeepEqual(x, y)
}
