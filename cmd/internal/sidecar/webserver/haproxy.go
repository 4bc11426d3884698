package webserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// haproxyClosing is the pattern in the included file that makes the sidecar's line apply.
const haproxyClosing = "close"

// haproxySections lists the keywords that begin a section.
var haproxySections = strings.Fields("global defaults frontend listen backend peers resolvers userlist mailers program " +
	"http-errors ring log-forward cache fcgi-app crt-store traces acme")

// haproxyHazards has the settings that keep requests from HAProxy's log. filters is set if that depends on the status.
var haproxyHazards = []struct {
	pattern *regexp.Regexp
	filters bool
	Hazard
}{
	{regexp.MustCompile(`(?m)^\s*option\s+dontlog-normal`), true, Hazard{"option dontlog-normal logs only errors", "remove it"}},
	{regexp.MustCompile(`(?m)^\s*option\s+log-separate-errors`), true, Hazard{"the log's level may admit only errors", "lower it to info"}},
	{regexp.MustCompile(`(?m)^\s*log\s.*\ssample\s`), false, Hazard{"the log is sampled", "log every request"}},
	{regexp.MustCompile(`\sset-log-level\s.*\bstatus\b`), true, Hazard{"a rule with set-log-level hides some statuses", "remove it"}},
	{regexp.MustCompile(`\sset-log-level\s`), false, Hazard{"a rule with set-log-level may hide requests", "limit it to health checks"}},
}

// haproxy is the driver of HAProxy.
type haproxy struct {
	Server
	main *process // nil if it was not found
}

// A section is one of HAProxy's configuration.
type section struct {
	kind, name string
	raw        bool       // its mode is tcp
	lines      [][]string // the words of each
}

// configs returns the files and directories of the configuration.
func (h haproxy) configs(ctx context.Context) []string {
	if h.main != nil {
		return h.main.configs(ctx)
	}

	config := cmp.Or(h.Config, kinds[HAProxy].config)
	more, _ := filepath.Glob(filepath.Join(filepath.Dir(config), "conf.d", "*.cfg")) // where some packages put more
	return append([]string{config}, more...)
}

func (h haproxy) readConfig(ctx context.Context) (string, error) {
	var all strings.Builder
	for _, config := range h.configs(ctx) {
		files := []string{config}
		if info, err := os.Stat(config); err == nil && info.IsDir() {
			files, _ = filepath.Glob(filepath.Join(config, "*.cfg"))
		}

		for _, file := range files {
			data, err := os.ReadFile(file)
			if err != nil {
				return "", err
			}
			fmt.Fprintf(&all, "%s\n", data)
		}
	}
	return withoutComments(all.String()), nil
}

// parseHAProxy splits a configuration without comments into its sections.
func parseHAProxy(config string) (list []*section) {
	defaults := &section{raw: true}
	current := &section{}
	for line := range strings.Lines(config) {
		switch words := strings.Fields(line); {
		case len(words) == 0:
		case words[0] == "defaults":
			defaults = &section{kind: words[0], raw: true}
			current = defaults
		case slices.Contains(haproxySections, words[0]):
			current = &section{kind: words[0], name: cmp.Or(words[1:]...), raw: defaults.raw}
			list = append(list, current)
		case words[0] == "mode":
			current.raw = !slices.Contains(words, "http")
		default:
			current.lines = append(current.lines, words)
		}
	}
	return list
}

// isMaster reports whether a process is HAProxy's master, which reloads when it is signalled.
func isMaster(p *process) bool {
	return slices.Contains(p.args, "-W") || slices.Contains(p.args, "-Ws")
}

// reloadCommand returns the command that reloads the server, and the master that it signals, if any.
func (h haproxy) reloadCommand(ctx context.Context) (line string, master *process, _ error) {
	switch {
	case h.main == nil:
		// One that runs as another user, or in another container of the pod, is only signalled.
		others := slices.DeleteFunc(mainProcesses(), func(p *process) bool {
			reads := func(config string) bool { return sameFile(filepath.Join("/proc", p.pid, "root", config), h.Config) }
			return p.kind != HAProxy || !isMaster(p) || (h.Config != "" && !slices.ContainsFunc(p.configs(ctx), reads))
		})
		if len(others) != 1 {
			return "", nil, errors.New("found no single HAProxy that runs with " + h.configs(ctx)[0] + "; start it, or correct --web-server-config, or give a --close-command")
		}
		return "kill -USR2 " + others[0].pid, others[0], nil
	case !isMaster(h.main):
		return "service haproxy reload", nil, nil // without a master, a reload starts a new process
	}

	line = h.main.command(HAProxy) + " -c -q"
	for _, config := range h.configs(ctx) {
		line += " -f " + wording.ShellQuote(config)
	}
	return line + " && kill -USR2 " + h.main.pid, h.main, nil
}

func (h haproxy) method() string {
	return cmp.Or(h.Command, "a reload, or its runtime socket if a reload would lose something")
}

func (h haproxy) apply(ctx context.Context, mode Mode) error {
	text := haproxyClosing
	if mode == KeepAlive {
		text = ""
	}

	return h.writeAndLoad(text, func() error {
		if h.Command != "" {
			return run(ctx, h.Command, mode)
		}

		config, _ := h.readConfig(ctx) // without it, no socket is known
		if api, ok := h.findRuntime(ctx, config); ok {
			if loss := api.reloadLoss(ctx, config, h.File()); loss != "" {
				return api.setPatterns(ctx, h.File(), text, loss)
			}
			if mode == Gently && api.setPatterns(ctx, h.File(), text, "") == nil {
				awaitLeaving(ctx)
			}
		}

		line, master, err := h.reloadCommand(ctx)
		if err != nil {
			return err
		}
		return reloadWorkers(ctx, line, mode, master)
	})
}

func (h haproxy) survey(ctx context.Context) Survey {
	config, err := h.readConfig(ctx)
	s := Survey{Logs: []string{"/var/log/haproxy.log"}, InJournal: true, Listeners: haproxyListeners(config)}
	if err == nil {
		s.Filter = AllStatuses
	}

	for _, hazard := range haproxyHazards {
		if !hazard.pattern.MatchString(config) {
			continue
		}

		s.Hazards = append(s.Hazards, hazard.Hazard)
		if hazard.filters {
			s.Filter = SomeStatuses
		}
	}
	return s
}

// haproxyListeners returns the listeners in a configuration.
func haproxyListeners(config string) (list []Listener) {
	for _, s := range parseHAProxy(config) {
		for _, words := range s.lines {
			if (s.kind != "frontend" && s.kind != "listen") || len(words) < 2 || words[0] != "bind" || slices.Contains(words, "accept-proxy") {
				continue
			}

			for address := range strings.SplitSeq(words[1], ",") {
				address = strings.TrimPrefix(strings.TrimPrefix(address, "ipv4@"), "ipv6@")
				if l, ok := parseListener(address); ok && !strings.Contains(address, "@") {
					l.TLS, l.Raw, l.Any = slices.Contains(words, "ssl"), s.raw, true
					list = append(list, l)
				}
			}
		}
	}
	return list
}

func (h haproxy) advice(ctx context.Context) (list []string) {
	config, _ := h.readConfig(ctx) // Inspect reports the error
	if h.HasHarmfulLine(ctx) {
		line, _ := h.Line()
		list = append(list, "no WebSocket can be opened while it closes connections; replace the sidecar's line with: "+line)
	}

	for _, s := range parseHAProxy(config) {
		if s.raw && slices.ContainsFunc(s.lines, func(words []string) bool { return slices.Contains(words, h.File()) }) {
			list = append(list, "HAProxy ignores the sidecar's line in mode tcp, so those connections stay open")
			break
		}
	}

	api, hasSocket := h.findRuntime(ctx, config)
	loss := configuredLoss(config)
	if hasSocket {
		loss = api.reloadLoss(ctx, config, h.File())
	}

	hasTLS := slices.ContainsFunc(haproxyListeners(config), func(l Listener) bool { return l.TLS })
	switch {
	case loss == "":
	case h.Command != "":
		list = append(list, "a reload by the --close-command "+loss+"; without that command, the sidecar uses the runtime socket")
	case !hasSocket:
		list = append(list, "each reload "+loss+"; to avoid them, give HAProxy a stats socket with level admin")
	case hasTLS:
		list = append(list, "HTTP/2 connections stay open in a drain, because only a reload closes them, and that "+loss)
	}
	return list
}

// HasHarmfulLine reports whether the server is an HAProxy with a line that also rewrites the response to a WebSocket's
// handshake, as that of 0.8.0 does.
func (s Server) HasHarmfulLine(ctx context.Context) bool {
	if s.Kind != HAProxy || !s.CanInspect() {
		return false
	}

	config, _ := s.driver(ctx).readConfig(ctx) // Inspect reports the error
	for line := range strings.Lines(config) {
		if strings.Contains(line, "set-header") && strings.Contains(line, s.File()) && !strings.Contains(line, "{ status ") {
			return true
		}
	}
	return false
}
