package webserver

import (
	"cmp"
	"context"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/wording"
)

var (
	parentLine = regexp.MustCompile(`(?m)^PPid:\s+(\d+)`)
	userLine   = regexp.MustCompile(`(?m)^Uid:\s+(\d+)`)
	unitPath   = regexp.MustCompile(`(?m)/system\.slice/(?:[^/\n]+\.slice/)*([^/\n]+\.service)$`)
)

// Found is a web server on this machine. Its Dir is empty, and so is its Command if the usual one will do.
type Found struct {
	Server
	Unit string // of systemd, if that runs it
}

// A process is the main process of a web server.
type process struct {
	kind string
	args []string
	dir  string // the working directory
	unit string
}

// Find returns the web servers that run on this machine, or if there are none, those that have their usual configuration
// file. It leaves out those in containers.
func Find(ctx context.Context) (list []Found) {
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		p, ok := readProcess(dir)
		if !ok {
			continue
		}

		found := p.describe()
		if strings.HasPrefix(p.unit, Caddy) && found.usesEnvironment(ctx) {
			found.Command = "systemctl reload " + wording.ShellQuote(p.unit)
		}
		if !slices.Contains(list, found) {
			list = append(list, found)
		}
	}
	if list != nil {
		return list
	}

	for _, name := range Kinds {
		if _, err := os.Stat(kinds[name].config); err == nil {
			list = append(list, Found{Server: Server{Kind: name, Config: kinds[name].config}})
		}
	}
	return list
}

// readProcess reads a directory of /proc, if it is that of a web server's main process.
func readProcess(dir string) (p process, ok bool) {
	p.kind = strings.TrimSpace(readText(dir, "comm"))
	if !slices.Contains(Kinds, p.kind) || !sharesNamespaces(dir) {
		return p, false
	}

	status := readText(dir, "status")
	parent := filepath.Join("/proc", submatch(parentLine, status))
	if strings.TrimSpace(readText(parent, "comm")) == p.kind || !isTrusted(p.kind, submatch(userLine, status)) {
		return p, false
	}

	// nginx replaces its arguments with a title that lists them.
	line := readText(dir, "cmdline")
	p.args = strings.Split(strings.TrimRight(line, "\x00"), "\x00")
	if p.kind == Nginx {
		p.args = strings.Fields(strings.ReplaceAll(line, "\x00", " "))
	}

	p.dir, _ = os.Readlink(filepath.Join(dir, "cwd"))
	p.unit = submatch(unitPath, readText(dir, "cgroup"))

	switch p.kind {
	case Nginx:
		return p, slices.Contains(p.args, "master")
	case Caddy:
		return p, slices.Contains(p.args, "run")
	}
	return p, true
}

// sharesNamespaces reports whether a process sees the same files and network as this one, as far as that can be told. A
// systemd unit often has a mount namespace of its own, so it compares the root directories instead.
func sharesNamespaces(dir string) bool {
	for _, name := range []string{"root", "ns/net"} {
		own, _ := os.Stat(filepath.Join("/proc/self", name))
		if other, err := os.Stat(filepath.Join(dir, name)); err == nil && own != nil && !os.SameFile(own, other) {
			return false
		}
	}
	return true
}

// isTrusted reports whether a user may choose the configuration that this process loads as a web server's. Any user can
// give a process the name of one.
func isTrusted(kind, uid string) bool {
	if self, err := user.Current(); uid == "0" || (err == nil && uid == self.Uid) {
		return true
	}

	account, err := user.Lookup(Caddy)
	return kind == Caddy && err == nil && uid == account.Uid
}

// describe returns how to control the server.
func (p process) describe() Found {
	found := Found{Server: Server{Kind: p.kind, Config: kinds[p.kind].config}, Unit: p.unit}
	switch p.kind {
	case Nginx:
		prefix := cmp.Or(p.values("-p")...)
		if config := cmp.Or(p.values("-c")...); config != "" {
			found.Config = resolve(resolve(p.dir, prefix), config)
		}
		if prefix != "" {
			found.Command = nginxCommand(found.Config) + " -p " + wording.ShellQuote(resolve(p.dir, prefix)) + " -s reload"
		}
	case HAProxy:
		if config := cmp.Or(p.values("-f")...); config != "" {
			found.Config = resolve(p.dir, config)
		}
		found.Command = p.haproxyReload()
	case Caddy:
		found.Config = resolve(p.dir, cmp.Or(append(p.values("--config"), "Caddyfile")...))
	}
	return found
}

// haproxyReload returns a command that checks HAProxy's configuration and signals its master process.
func (p process) haproxyReload() string {
	check := "haproxy -c -q"
	for _, config := range p.values("-f") {
		check += " -f " + wording.ShellQuote(resolve(p.dir, config))
	}

	isMaster := slices.Contains(p.args, "-W") || slices.Contains(p.args, "-Ws")
	switch pidFile := cmp.Or(p.values("-p")...); {
	case isMaster && strings.HasPrefix(p.unit, HAProxy):
		return check + " && systemctl kill --kill-who=main --signal=USR2 " + wording.ShellQuote(p.unit)
	case isMaster && pidFile != "":
		return check + " && pkill -USR2 --pidfile " + wording.ShellQuote(resolve(p.dir, pidFile)) + " --exact haproxy"
	case isMaster:
		return check + " && " + kinds[HAProxy].reload("")
	}
	return "service haproxy reload" // without a master, a reload starts a new process
}

// values returns the values of an option, which follow it as the next argument or after an equals sign.
func (p process) values(option string) (list []string) {
	for i, arg := range p.args {
		if value, ok := strings.CutPrefix(arg, option+"="); ok {
			list = append(list, value)
		} else if arg == option && i+1 < len(p.args) {
			list = append(list, p.args[i+1])
		}
	}
	return list
}

// readText returns the content of a file in a directory, or "" if it cannot be read, as when its process has ended.
func readText(dir, name string) string {
	data, _ := os.ReadFile(filepath.Join(dir, name))
	return string(data)
}

// submatch returns the first submatch of a pattern in a text, or "".
func submatch(pattern *regexp.Regexp, text string) string {
	if m := pattern.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}
