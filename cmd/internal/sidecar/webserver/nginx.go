package webserver

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/views/wording"
)

const (
	// AgeLimit is the age at which a drained nginx closes a connection. A browser repeats the requests that an HTTP/2
	// connection has refused only twice, so a new connection must last for a whole page.
	AgeLimit = 10 * time.Second

	// maxOwnLimit is the longest keepalive_time of the user's that gets no warning.
	maxOwnLimit = 30 * time.Second

	// ownDirective follows the sidecar's directive, to tell it from the user's.
	ownDirective = " # set by the sidecar"
)

// Each of perRequest closes a connection after its next request.
var perRequest = []string{"keepalive_timeout 0;", "keepalive_requests 1;"}

// The versions of nginx from which perRequest applies to HTTP/2, and from which it has keepalive_time.
var (
	http2Since    = []int{1, 19, 7}
	ageLimitSince = []int{1, 19, 10}
)

var (
	ownLine      = regexp.MustCompile(`(?m)^.*` + ownDirective + `$`)
	nginxVersion = regexp.MustCompile(`(?m)^nginx version: \D*(\d+)\.(\d+)\.(\d+)`)
	nginxPrefix  = regexp.MustCompile(`--prefix=(\S+)`)
	nginxPath    = regexp.MustCompile(`--conf-path=(\S+)`)
	nginxGlobals = regexp.MustCompile(` -g ?(.*?;)(?: -|$)`)
)

// nginx is the driver of nginx and OpenResty.
type nginx struct {
	Server
	master *process // nil if it was not found
}

// nginxBuild returns what the nginx of a process, which may be nil, says about its version and paths.
func nginxBuild(ctx context.Context, p *process) string {
	out, _ := shell(ctx, p.command(Nginx)+" -V 2>&1") // without it, the usual ones apply
	return string(out)
}

// nginxConfigOf returns the configuration file of a process.
func nginxConfigOf(ctx context.Context, p *process) string {
	config, prefix := cmp.Or(p.values("-c")...), cmp.Or(p.values("-p")...)
	if config != "" {
		return resolve(resolve(p.dir, prefix), config)
	}

	build := nginxBuild(ctx, p)
	prefix = cmp.Or(prefix, submatch(nginxPrefix, build))
	if build == "" || p.program == "" {
		return kinds[Nginx].config
	}
	return resolve(resolve(p.dir, cmp.Or(prefix, "/usr/local/nginx")), cmp.Or(submatch(nginxPath, build), "conf/nginx.conf"))
}

// command returns the start of a command with the program and the options of the running server.
func (n nginx) command() string {
	line := n.master.command(Nginx)
	option := func(name, value string) {
		if value != "" {
			line += " " + name + " " + wording.ShellQuote(value)
		}
	}

	if n.master == nil {
		option("-c", n.Config)
		return line
	}

	prefix := cmp.Or(n.master.values("-p")...)
	config := cmp.Or(n.master.values("-c")...)
	if config != "" {
		config = resolve(resolve(n.master.dir, prefix), config)
	}
	if prefix != "" {
		prefix = filepath.Clean(resolve(n.master.dir, prefix))
	}

	option("-c", cmp.Or(n.Config, config))
	option("-p", prefix)
	option("-e", cmp.Or(n.master.values("-e")...))
	option("-g", submatch(nginxGlobals, strings.Join(n.master.args, " ")))
	return line
}

func (n nginx) method() string { return cmp.Or(n.Command, n.command()+" -s reload") }

// readConfig has nginx print its configuration, and leaves out the sidecar's directive.
func (n nginx) readConfig(ctx context.Context) (string, error) {
	out, err := shell(ctx, n.command()+" -T")
	return ownLine.ReplaceAllString(string(out), ""), err
}

// parse returns the http block, which is empty if the configuration is not known.
func (n nginx) parse(ctx context.Context) (*directive, error) {
	if !n.CanInspect() {
		return &directive{}, nil
	}

	dump, err := n.readConfig(ctx)
	return parseNginx(dump, n.File()), err
}

// version returns the numbers of the server's version. One that is not known counts as recent.
func (n nginx) version(ctx context.Context) (numbers []int) {
	m := nginxVersion.FindStringSubmatch(nginxBuild(ctx, n.master))
	if m == nil || !n.CanInspect() {
		return ageLimitSince
	}

	for _, text := range m[1:] {
		number, _ := strconv.Atoi(text)
		numbers = append(numbers, number)
	}
	return numbers
}

// closing returns the content of the included file for a mode.
func (n nginx) closing(ctx context.Context, mode Mode) (string, error) {
	if mode == KeepAlive {
		return "", nil
	}

	http, err := n.parse(ctx)
	if text := closingDirective(http, n.version(ctx), mode); err == nil && text != "" {
		return text + ownDirective, nil
	}
	return "", err
}

// closingDirective returns the directive that closes connections in a mode, or "" if none is needed or harmless. nginx
// rejects a block that has a directive twice, and lets inner blocks override it.
func closingDirective(http *directive, version []int, mode Mode) string {
	if mode == AtOnce || slices.Compare(version, http2Since) < 0 {
		for _, text := range perRequest {
			if name, _, _ := strings.Cut(text, " "); !http.setsAtOrBelowLine(name) {
				return text
			}
		}
	}

	if slices.Compare(version, ageLimitSince) < 0 || http.setsAtOrAboveLine("keepalive_time") {
		return ""
	}
	return fmt.Sprintf("keepalive_time %v;", AgeLimit)
}

func (n nginx) apply(ctx context.Context, mode Mode) error {
	text, err := n.closing(ctx, mode)
	if err != nil {
		return err
	}

	return n.writeAndLoad(text, func() error {
		if n.Command != "" {
			return run(ctx, n.Command, mode)
		}
		return reloadWorkers(ctx, n.method(), mode, n.master)
	})
}

func (n nginx) advice(ctx context.Context) (list []string) {
	http, _ := n.parse(ctx) // Inspect reports the error
	if limit := http.longestAge(); limit > maxOwnLimit {
		list = append(list, fmt.Sprintf("nginx's own keepalive_time lets clients stay on a drained server for %v; set it to 20s, or remove it", limit))
	}

	if version := n.version(ctx); slices.Compare(version, ageLimitSince) < 0 {
		protocols := "HTTP/2 connections"
		if closingDirective(http, version, Gently) == "" {
			protocols = "connections"
		}
		list = append(list, "nginx before 1.19.10 has no keepalive_time, so "+protocols+" are closed only once in a drain, by a reload; upgrade it")
	}
	return list
}

// OwnAgeLimit returns the longest keepalive_time that the configuration of an nginx has, or 0.
func (s Server) OwnAgeLimit(ctx context.Context) time.Duration {
	n, ok := s.driver(ctx).(nginx)
	if !ok {
		return 0
	}

	http, _ := n.parse(ctx) // Inspect reports the error
	return http.longestAge()
}

// Rehearse returns an error if nginx would reject a text that closes connections. Other servers always accept theirs.
// Reload the server afterwards, in case somebody else did so meanwhile.
func (s Server) Rehearse(ctx context.Context) error {
	n, ok := s.driver(ctx).(nginx)
	if !ok || !s.CanInspect() || s.IsToldToClose() {
		return nil
	}

	text, err := n.closing(ctx, AtOnce)
	if err != nil {
		return err
	}

	defer os.Remove(s.trialFile())
	if err := writeIncluded(s.trialFile(), text); err != nil {
		return err
	}

	if _, err := shell(ctx, n.command()+" -q -t"); err != nil {
		return fmt.Errorf("nginx would reject %q; have the sidecar's line once in the http block, and nowhere else: %w", strings.TrimSuffix(text, ownDirective), err)
	}
	return nil
}

// trialFile returns the file of Rehearse, which the same line includes.
func (s Server) trialFile() string { return filepath.Join(s.Dir, "nginx-trial.conf") }
