package reload

import (
	"context"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// ConfigFile watches whether a node or agent could start again with its configuration file, and whether its sandbox
// lets it use the paths in its settings. It never applies the file.
type ConfigFile struct {
	path       string // "" if there is no file to read again
	running    nodeconfig.Config
	log        *slog.Logger
	restricted []error

	seen    os.FileInfo
	problem atomic.Pointer[string] // nil while the file is sound
}

// WatchConfig returns a ConfigFile for a member that runs with the given settings, and logs their restricted paths. path
// may be empty.
func WatchConfig(path string, running nodeconfig.Config, log *slog.Logger) *ConfigFile {
	c := &ConfigFile{running: running, log: log, restricted: nodeconfig.RestrictedPaths(running)}
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() { // a pipe can be read only once
		c.path = path
	}

	for _, err := range c.restricted {
		log.Error("a setting cannot work", "error", err)
	}
	if err := host.CheckReadBuffer(running.DNS.ReadBuffer); err != nil && len(running.DNS.Listen) > 0 {
		log.Info("the DNS sockets have less than dns.readBuffer, so a burst of queries overflows sooner", "cause", err)
	}
	return c
}

// Run checks the file until ctx is done.
func (c *ConfigFile) Run(ctx context.Context) error {
	if c.path == "" {
		return nil
	}

	c.check()
	return timing.Every(ctx, filePoll, c.check)
}

// check judges the file if it has changed, or had a problem, whose cause may lie outside it.
func (c *ConfigFile) check() {
	info, _ := os.Stat(c.path) // Load reports any error
	if info != nil && sameFile(info, c.seen) && c.problem.Load() == nil {
		return
	}
	c.seen = info

	cfg, err := nodeconfig.Load(c.path)
	if err == nil {
		err = nodeconfig.CheckStart(*cfg, c.running)
	}
	if err == nil {
		c.problem.Store(nil)
		return
	}

	text := strings.Join(strings.Fields(err.Error()), " ")
	if before := c.problem.Swap(&text); before == nil || *before != text {
		c.log.Warn("the configuration file cannot be used; running on with the earlier settings", "error", text)
	}
}

// AddAlarms raises an alarm if the file is broken, and one for each restricted path.
func (c *ConfigFile) AddAlarms(a *policy.Alarms) {
	switch problem := c.problem.Load(); {
	case problem == nil:
	case host.UnderChart():
		alarm.ConfigBroken.Raise(a, "could not start with the present Helm values, so it keeps its last good settings; correct them, or run helm rollback: %s", *problem)
	default:
		alarm.ConfigBroken.Raise(a, "could not start again with its present %s; correct the file before a restart or an upgrade: %s", c.path, *problem)
	}

	for _, err := range c.restricted {
		alarm.PathRestricted.Raise(a, "%v", err)
	}
}
