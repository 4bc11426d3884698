package sidecar

import (
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/logfeed"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// DefaultDir is the default of Config.Dir.
const DefaultDir = "/etc/meridian/sidecar"

// maxLeaveTimeout is the longest that leaving may take. The systemd unit allows a little more.
const maxLeaveTimeout = 15 * time.Minute

// plainPath matches the paths that need no quoting in any web server's configuration.
var plainPath = regexp.MustCompile(`^/[\w./@+-]*$`)

// Config holds a sidecar's settings. The help of their flags explains them.
type Config struct {
	Addr  string `json:"addr,omitempty"`
	Token string `json:"token,omitempty"`
	CA    string `json:"ca,omitempty"`

	Server string `json:"server,omitempty"`

	Logs        []string `json:"logs,omitzero"` // empty, and not nil, if setup is not to look for any
	IgnorePaths []string `json:"ignorePaths,omitempty"`
	Load        bool     `json:"load,omitempty"`

	NoMarkedRequests bool `json:"noMarkedRequests,omitempty"`

	WebServer       string `json:"webServer,omitempty"`
	WebServerConfig string `json:"webServerConfig,omitempty"`
	CloseCommand    string `json:"closeCommand,omitempty"`

	Pools        []string       `json:"pools,omitempty"`
	Name         string         `json:"name,omitempty"`
	LeaveOnStop  bool           `json:"leaveOnStop,omitempty"`
	LeaveTimeout units.Duration `json:"leaveTimeout,omitempty"`

	Dir string `json:"dir,omitempty"`
}

// Jobs returns the names of the jobs that are switched on.
func (c *Config) Jobs() (jobs []string) {
	if len(c.Logs) > 0 {
		jobs = append(jobs, feed.JobLogs)
	}
	if c.WebServer != "" || c.CloseCommand != "" {
		jobs = append(jobs, feed.JobClose)
	}
	if len(c.Pools) > 0 {
		jobs = append(jobs, feed.JobRegister)
	}
	if c.Load {
		jobs = append(jobs, feed.JobLoad)
	}
	return jobs
}

// Has reports whether a job is switched on.
func (c *Config) Has(job string) bool { return slices.Contains(c.Jobs(), job) }

// Directory returns Dir or its default.
func (c *Config) Directory() string {
	if c.Dir == "" {
		return DefaultDir
	}
	return filepath.Clean(c.Dir)
}

// Web returns the web server that the job close controls.
func (c *Config) Web() webserver.Server {
	return webserver.Server{Kind: c.WebServer, Config: c.WebServerConfig, Command: c.CloseCommand, Dir: c.Directory()}
}

// Validate returns an error that lists every invalid setting, by its key and its flag.
func (c *Config) Validate() error {
	var problems []error
	check := func(ok bool, format string, args ...any) {
		if !ok {
			problems = append(problems, fmt.Errorf(format, args...))
		}
	}

	check(c.Addr != "", "addr (--addr, MERIDIAN_ADDR) is missing; list the API addresses of all nodes, separated by commas")
	check(c.Token != "", "token (MERIDIAN_TOKEN) is missing; an admin can create one with meridian token create NAME --role sidecar --scope region/NAME")
	check(c.Jobs() != nil, "the sidecar has no job; set logs (--log), webServer (--web-server), closeCommand (--close-command) or pools (--pool)")
	check(c.WebServer == "" || slices.Contains(webserver.Kinds, c.WebServer),
		"webServer (--web-server) is %q, and not one of %s; for another server, set closeCommand (--close-command) instead", c.WebServer, strings.Join(webserver.Kinds, ", "))
	check(c.WebServerConfig == "" || c.WebServer != "", "webServerConfig (--web-server-config) needs webServer (--web-server)")
	check(plainPath.MatchString(c.Directory()), "dir (--dir) must be an absolute path without spaces or special characters, not %q", c.Dir)
	check(!c.Load || len(c.Logs) > 0, "load (--load) needs logs (--log), from which the rate is computed")
	check(c.LeaveTimeout >= 0 && time.Duration(c.LeaveTimeout) <= maxLeaveTimeout, "leaveTimeout (--leave-timeout) must be at most %v, not %v", units.Duration(maxLeaveTimeout), c.LeaveTimeout)
	check(len(c.Pools) > 0 || c.Name == "", "name (--name) is only for a server that registers itself; set pools (--pool)")

	var paths []string
	for _, log := range c.Logs {
		_, path := SplitLog(log)
		check(path != "" && path != logfeed.JournalPrefix, "logs (--log) has the entry %q, which names no file", log)
		check(!slices.Contains(paths, path), "logs (--log) has %q twice, which would count its requests twice", path)
		paths = append(paths, path)
	}

	for _, pool := range c.Pools {
		err := apierr.CheckLabel(pool)
		check(err == nil, "pools (--pool): %v", err)
	}

	if c.Name != "" {
		err := apierr.CheckLabel(c.Name)
		check(err == nil, "name (--name): %v", err)
	}
	if c.Server != "" && len(c.Pools) > 0 {
		check(parseAddresses(c.Server) != nil, "server (--server) must be an IP address in order to register, or several joined by +, not %q", c.Server)
	}
	return errors.Join(problems...)
}

// SplitLog splits an entry of Config.Logs, which may have the form SERVICE=FILE.
func SplitLog(entry string) (service, log string) {
	before, after, ok := strings.Cut(entry, "=")
	if name, err := dnszone.ParseName(before); ok && err == nil && !strings.ContainsAny(before, "/:") {
		return name.String(), after
	}
	return "", entry
}

// splitLogs returns the logs, and their distinct services, among which "" stands for all.
func (c *Config) splitLogs() (logs, services []string) {
	for _, entry := range c.Logs {
		service, log := SplitLog(entry)
		logs = append(logs, log)
		services = append(services, service)
	}

	slices.Sort(services)
	return logs, slices.Compact(services)
}

// An Identity says which server a sidecar runs on.
type Identity struct {
	Server    string   // an address, a host name or an endpoint's ID, by which it reports and asks
	Name      string   // under which it registers
	Addresses []string // that it registers
}

// Identity returns the identity of the configured server, or else of this machine.
func (c *Config) Identity() (Identity, error) {
	addresses := parseAddresses(c.Server)
	if c.Server == "" {
		own, err := ownAddress()
		if err != nil {
			return Identity{}, err
		}
		addresses = []string{own}
	}

	id := Identity{Server: cmdutil.WithEndpointKind(c.Server), Name: c.Name, Addresses: addresses}
	if addresses != nil {
		id.Server = addresses[0]
	}
	if id.Name == "" { // unlike a host name, that differs between the copies of a machine's image
		id.Name = "ip-" + strings.TrimSuffix(strings.NewReplacer("::", "-", ":", "-", ".", "-").Replace(id.Server), "-")
	}
	return id, nil
}

// parseAddresses returns the IP addresses in a text that joins them with "+", or nil if it has anything else.
func parseAddresses(text string) (list []string) {
	for part := range strings.SplitSeq(text, "+") {
		a, err := netip.ParseAddr(strings.TrimSpace(part))
		if err != nil {
			return nil
		}
		list = append(list, a.Unmap().String())
	}
	return list
}

// ownAddress returns the address of this machine, if it has one that is clearly the best.
func ownAddress() (string, error) {
	all, err := host.InterfaceAddresses()
	if err != nil {
		return "", fmt.Errorf("cannot list this machine's addresses: %w", err)
	}

	switch best := host.BestAddresses(all, netip.Addr{}); len(best) {
	case 0:
		return "", errors.New("this machine has no address that clients could reach; name the server with --server")
	case 1:
		return best[0].IP.String(), nil
	default:
		return "", fmt.Errorf("this machine has several addresses, %v; choose the one that clients use with --server", best)
	}
}
