package webserver

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// maxImports limits the files that are read for one Caddyfile, whose imports may form a cycle.
const maxImports = 1000

var caddyImport = regexp.MustCompile(`(?m)^\s*import\s+"?([^\s"]+)`)

// caddyConfig has the parts of Caddy's JSON that the sidecar reads.
type caddyConfig struct {
	Admin struct {
		Disabled bool
		Listen   string
		Origins  []string
	}
	Logging struct {
		Logs map[string]struct {
			Writer   struct{ Filename string }
			Include  []string
			Level    string
			Sampling *struct{}
		}
	}
	Apps struct {
		HTTP struct{ Servers map[string]caddyServer }
	}
}

// A caddyServer is one of Caddy's HTTP servers.
type caddyServer struct {
	Listen    []string
	Routes    []struct{ Match []struct{ Host []string } }
	Policies  []struct{} `json:"tls_connection_policies"`
	Logs      *struct{}
	Protocols []string
}

// parseCaddy reads Caddy's JSON. It skips what it does not understand.
func parseCaddy(data []byte) (config caddyConfig) {
	_ = json.Unmarshal(data, &config)
	return config
}

// offersHTTP2 reports whether a client may connect over HTTP/2.
func (c caddyConfig) offersHTTP2() bool {
	for _, server := range c.Apps.HTTP.Servers {
		if slices.Contains(server.Protocols, "h2c") || slices.ContainsFunc(server.listeners(), func(l Listener) bool { return l.TLS }) {
			return true
		}
	}
	return false
}

// isJSON reports whether a file holds JSON.
func isJSON(path string) bool {
	data, _ := os.ReadFile(path) // an unreadable one counts as a Caddyfile, whose error names it
	return json.Valid(data)
}

// file returns the server's configuration file.
func (c caddy) file() string { return cmp.Or(c.Config, kinds[Caddy].config) }

// command returns a command of Caddy for the Caddyfile.
func (c caddy) command(verb string) string {
	return c.main.command(Caddy) + " " + verb + " --adapter caddyfile --config " + wording.ShellQuote(c.file())
}

// adapt returns the configuration file as JSON.
func (c caddy) adapt(ctx context.Context) ([]byte, error) {
	if isJSON(c.file()) {
		return os.ReadFile(c.file())
	}
	return shell(ctx, c.command("adapt"))
}

// readConfig reads a Caddyfile and the files that it imports.
func (c caddy) readConfig(context.Context) (string, error) {
	var all strings.Builder
	files := []string{c.file()}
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

func (c caddy) survey(ctx context.Context) Survey {
	data, err := c.adapt(ctx)
	if admin, noAdmin := c.admin(ctx); noAdmin == nil { // its API may have changed it
		if running, unread := admin.call(ctx, http.MethodGet, "", nil); unread == nil {
			data, err = running, nil
		}
	}
	if err != nil {
		return Survey{}
	}

	s, config := Survey{Filter: AllStatuses}, parseCaddy(data)
	for _, log := range config.Logging.Logs {
		if !slices.ContainsFunc(log.Include, func(name string) bool { return strings.HasPrefix(name, "http.log.access") }) {
			continue
		}

		s.Logs = append(s.Logs, log.Writer.Filename)
		if !slices.Contains([]string{"", "debug", "info"}, strings.ToLower(log.Level)) {
			s.Filter = SomeStatuses
			s.addHazard("a log's level admits only errors", "lower it to INFO")
		}
		if log.Sampling != nil {
			s.addHazard("a log is sampled", "log every request")
		}
	}

	for _, server := range config.Apps.HTTP.Servers {
		s.InJournal = s.InJournal || server.Logs != nil
		s.Listeners = append(s.Listeners, server.listeners()...)
	}
	return s
}

// listeners returns the server's listeners. Caddy uses TLS on port 443, and wherever it has a policy for that.
func (s caddyServer) listeners() (list []Listener) {
	var names []string
	servesAny := false
	for _, route := range s.Routes {
		before := len(names)
		for _, match := range route.Match {
			names = append(names, match.Host...)
		}
		servesAny = servesAny || len(names) == before
	}

	for _, address := range s.Listen {
		if l, ok := parseListener(strings.TrimPrefix(address, "tcp/")); ok && !strings.HasPrefix(address, "unix") {
			l.TLS, l.Names, l.Any = l.Port == 443 || len(s.Policies) > 0, names, servesAny
			list = append(list, l)
		}
	}
	return list
}
