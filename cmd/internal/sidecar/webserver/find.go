package webserver

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/meridian-gtm/meridian/policy/views/wording"
)

var (
	parentLine = regexp.MustCompile(`(?m)^PPid:\s+(\d+)`)
	userLine   = regexp.MustCompile(`(?m)^Uid:\s+(\d+)`)
	unitPath   = regexp.MustCompile(`(?m)/system\.slice/(?:[^/\n]+\.slice/)*([^/\n]+\.service)$`)
)

// kindByName has the kind of each name that a server's process may have.
var kindByName = map[string]string{Nginx: Nginx, "openresty": Nginx, HAProxy: HAProxy, Caddy: Caddy}

// Found is a web server on this machine. Only its Kind and Config are set.
type Found struct {
	Server
	Unit string // of systemd, if that runs it
}

// A process is the main process of a web server.
type process struct {
	kind, pid string
	args      []string
	dir       string // the working directory
	unit      string
	program   string // the path of its executable; empty if that is unknown, or must not be run
	foreign   bool   // it has other files than this process, or a user who is not trusted
}

// Find returns the web servers that run on this machine, or if there are none, those that have their usual configuration
// file. It leaves out those in containers.
func Find(ctx context.Context) (list []Found) {
	for _, p := range mainProcesses() {
		if p.foreign {
			continue
		}

		found := Found{Kind: p.kind, Config: p.configs(ctx)[0], Unit: p.unit}
		if !slices.Contains(list, found) {
			list = append(list, found)
		}
	}
	if list != nil {
		return list
	}

	for _, name := range Kinds {
		if _, err := os.Stat(kinds[name].config); err == nil {
			list = append(list, Found{Kind: name, Config: kinds[name].config})
		}
	}
	return list
}

// locate returns the process that runs with the server's configuration, or nil. If that file is not known, it returns the
// process with the usual one, or else the only one of its kind.
func (s Server) locate(ctx context.Context) *process {
	all := slices.DeleteFunc(mainProcesses(), func(p *process) bool { return p.kind != s.Kind || p.foreign })
	isConfig := func(path string) bool { return sameFile(path, cmp.Or(s.Config, kinds[s.Kind].config)) }
	for _, p := range all {
		if slices.ContainsFunc(p.configs(ctx), isConfig) {
			return p
		}
	}

	if s.Config == "" && len(all) == 1 {
		return all[0]
	}
	return nil
}

// mainProcesses returns the main processes of the web servers that share this process's network.
func mainProcesses() (list []*process) {
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		if p, ok := readProcess(dir); ok {
			list = append(list, &p)
		}
	}
	return list
}

// readProcess reads a directory of /proc, if it is that of a web server's main process.
func readProcess(dir string) (p process, ok bool) {
	name := strings.TrimSpace(readText(dir, "comm"))
	p.kind, p.pid = kindByName[name], filepath.Base(dir)
	if p.kind == "" || !sharesWith(dir, "ns/net") {
		return p, false
	}

	status := readText(dir, "status")
	parent := filepath.Join("/proc", submatch(parentLine, status))
	if strings.TrimSpace(readText(parent, "comm")) == name {
		return p, false
	}

	// nginx replaces its arguments with a title that lists them.
	line := readText(dir, "cmdline")
	p.args = strings.Split(strings.TrimRight(line, "\x00"), "\x00")
	if p.kind == Nginx {
		p.args = strings.Fields(strings.ReplaceAll(line, "\x00", " "))
	}

	// A systemd unit often has a mount namespace of its own, so the root directories are compared instead.
	uid := submatch(userLine, status)
	p.foreign = !sharesWith(dir, "root") || !isTrusted(p.kind, uid)
	p.dir, _ = os.Readlink(filepath.Join(dir, "cwd"))
	p.unit = submatch(unitPath, readText(dir, "cgroup"))
	if !p.foreign && isRootOrSelf(uid) {
		program, _ := os.Readlink(filepath.Join(dir, "exe"))
		if program = strings.TrimSuffix(program, " (deleted)"); isProtected(program) { // an upgrade replaces it
			p.program = program
		}
	}

	switch p.kind {
	case Nginx:
		return p, slices.Contains(p.args, "master")
	case Caddy:
		return p, slices.Contains(p.args, "run")
	}
	return p, line != "" && !slices.Contains(p.args, "-c")
}

// sharesWith reports whether an entry in a directory of /proc leads to the same file as this process's, as far as that can
// be told.
func sharesWith(dir, name string) bool {
	own, _ := os.Stat(filepath.Join("/proc/self", name))
	other, err := os.Stat(filepath.Join(dir, name))
	return err != nil || own == nil || os.SameFile(own, other)
}

// sameFile reports whether two paths are equal, or lead to one file.
func sameFile(a, b string) bool {
	x, _ := os.Stat(a)
	y, _ := os.Stat(b)
	return a == b || (x != nil && y != nil && os.SameFile(x, y))
}

// isTrusted reports whether a user may choose the configuration that this process loads as a web server's. Any user can
// give a process the name of one.
func isTrusted(kind, uid string) bool {
	if isRootOrSelf(uid) {
		return true
	}

	account, err := user.Lookup(Caddy)
	return kind == Caddy && err == nil && uid == account.Uid
}

// isRootOrSelf reports whether a user is root, or the one who runs this process.
func isRootOrSelf(uid string) bool { return uid == "0" || uid == strconv.Itoa(os.Getuid()) }

// isProtected reports whether no other user than root, or the one who runs this process, can put a file at a path.
func isProtected(path string) bool {
	info, err := os.Lstat(path)
	if err != nil || !filepath.IsAbs(path) {
		return false
	}

	stat, ok := info.Sys().(*syscall.Stat_t)
	shared := info.Mode().Perm()&0o022 != 0 && info.Mode()&fs.ModeSticky == 0
	return ok && !shared && isRootOrSelf(fmt.Sprint(stat.Uid)) && (path == "/" || isProtected(filepath.Dir(path)))
}

// configs returns the server's configuration files, the main one first.
func (p *process) configs(ctx context.Context) (files []string) {
	switch p.kind {
	case Nginx:
		return []string{nginxConfigOf(ctx, p)}
	case Caddy:
		return []string{resolve(p.dir, cmp.Or(append(p.values("--config"), "Caddyfile")...))}
	}

	for _, config := range p.values("-f") {
		files = append(files, resolve(p.dir, config))
	}
	if files == nil {
		return []string{kinds[p.kind].config}
	}
	return files
}

// command returns the program of a kind of server for a shell. That is its usual name, unless p is known to run another.
func (p *process) command(kind string) string {
	if usual, _ := exec.LookPath(kind); p == nil || p.program == "" || sameFile(usual, p.program) {
		return kind
	}
	return wording.ShellQuote(p.program)
}

// children returns the IDs of the process's children.
func (p *process) children() (pids []string) {
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		if submatch(parentLine, readText(dir, "status")) == p.pid {
			pids = append(pids, filepath.Base(dir))
		}
	}
	return pids
}

// values returns the values of an option, which follow it as the next argument or after an equals sign.
func (p *process) values(option string) (list []string) {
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
