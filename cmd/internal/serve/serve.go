package serve

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/host/resolver"
	"github.com/meridian-gtm/meridian/cmd/internal/manual"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/raftstore"
)

// Command returns meridian serve. The node reports version as its own, and serves pages at /docs.
func Command(version string, pages manual.Source) *cobra.Command {
	var file, level string
	var checkOnly bool
	c := &cobra.Command{
		Use:   "serve --config node.yaml",
		Short: "Run a node or a probe agent",
		Long: `Run a node until SIGTERM or SIGINT. A node serves DNS, probes servers and takes part in
the cluster. It serves the API and the web UI at api.listen.

meridian init and meridian join set up a node for you. The rest describes the way by hand.

Start the first node with cluster.bootstrap: true and an empty data directory. Its admin
token comes from MERIDIAN_TOKEN. If that is unset, the node generates one and saves it as
admin.token (mode 0600) in the data directory. It prints the token only on a terminal.

  node: ns1
  region: us-east
  dataDir: /var/lib/meridian
  dns:     {listen: ["192.0.2.53:53"]}
  api:     {listen: "127.0.0.1:8080"}
  cluster: {listen: "192.0.2.53:7300", bootstrap: true}

Start the other nodes with the same MERIDIAN_TOKEN and the first node's cluster address in
cluster.join. Once joined, a node serves DNS after a restart even if it cannot reach any
other node.

An agent (role: agent) only probes; it runs no DNS, API or Raft. It needs a region, a
cluster port that the nodes can reach, and the token on its first start.

  node: probe-tokyo
  role: agent
  region: ap-northeast
  dataDir: /var/lib/meridian
  cluster: {listen: "198.51.100.9:7300", join: ["192.0.2.53:7300"]}

Send SIGHUP or SIGUSR2 to restart without dropping a query. A new process starts from the
current binary and configuration file, and takes over once it is serving.`,
		Example: "  meridian serve --config /etc/meridian/node.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if checkOnly {
				cfg, err := node.LoadConfig(file)
				if err != nil {
					return err
				}
				return node.CheckVersions(cmd.Context(), *cfg)
			}

			var served atomic.Bool
			sockets, predecessor := inheritedFiles()
			defer func() {
				err = host.Explain(err)
				switch {
				case err == nil:
				case predecessor == nil:
					_ = releaseStoredSockets()
				case !served.Load():
					host.FailReload(err)
				}
			}()

			var check func(node.Config) error
			if predecessor == nil { // otherwise it holds the ports
				check = node.CheckStart
				host.ClearReloadError()
			}

			loaded, configErr := loadConfig(file, check)
			cfg := loaded.cfg
			logs, closeOutput := queueOutput(cmd.Root(), wantsJSON(cfg, file))
			defer closeOutput()

			threshold, err := parseLevel(level)
			if err = cmp.Or(err, configErr); err != nil {
				return err
			}

			log := slog.New(logs.Handler(threshold))
			loaded.logFallback(log)
			warnOfOwner(log, cfg.DataDir)
			arrangeClockCheck(log, cfg)

			resolver.Install()
			memory := host.AvailableMemory()
			heapCtx, stopHeap := context.WithCancel(cmd.Context())
			defer stopHeap()

			go manageHeap(heapCtx, memory) // before the state loads
			if err := node.CheckVersions(cmd.Context(), *cfg); err != nil {
				return err
			}

			options := node.Options{
				Version: version, Memory: memory, Token: os.Getenv("MERIDIAN_TOKEN"), Log: log, Audit: logs.Direct(),
				Terminal: !logs.JSON && term.IsTerminal(int(os.Stdout.Fd())),
				Notify:   func(line string) { fmt.Fprintln(cmd.OutOrStdout(), line) },
				Sockets:  sockets, Before: predecessor, Succession: gracefulRestart(), Manual: manual.Handler(pages),
				DroppedLines: logs.Dropped, ConfigFile: file,
				Answers: func(sockets []*os.File) {
					served.Store(true)
					saveLastGood(loaded.text, log)
					if err := notifySystemdReady(sockets); err != nil {
						log.Warn("cannot notify systemd that this process is ready", "error", err)
					}
				},
			}

			var n interface{ Run(context.Context) error }
			if cfg.Role == node.RoleAgent {
				n, err = node.NewAgent(*cfg, options)
			} else {
				n, err = node.New(*cfg, options)
				node.TuneProcess()
			}

			if err != nil {
				return err
			}

			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, os.Interrupt)
			defer stop()

			if cfg.Role != node.RoleAgent && predecessor == nil {
				options.Notify("Web UI and API: " + uiAddress(cfg))
			}
			return n.Run(ctx)
		},
	}

	c.Flags().StringVarP(&file, "config", "c", "/etc/meridian/node.yaml", "the node's configuration file")
	c.Flags().StringVar(&level, "log-level", "info", "debug, info, warn or error; audit entries are logged at every level")

	// The package's script asks this before it restarts a node.
	c.Flags().BoolVar(&checkOnly, "check", false, "only check the configuration file, and that no running voter is too old")
	c.Flag("check").Hidden = true
	return c
}

// arrangeClockCheck lets a node in a sandbox learn whether the wall clock is synchronized, or logs why it cannot.
func arrangeClockCheck(log *slog.Logger, cfg *node.Config) {
	if cfg.Role == node.RoleAgent {
		return
	}

	unsynced, err := host.ClockCheck()
	if unsynced != nil {
		raftstore.UseClockCheck(unsynced)
	}

	if err != nil && len(cfg.Cluster.Join) == 0 { // only a node without others depends on it
		log.Warn("cannot tell whether the clock is synchronized; in a cluster of one node, a wrong clock after a reboot can end drains early", "error", err)
	}
}

// warnOfOwner warns if root runs a node on another user's data. That is common in containers, so it is allowed.
func warnOfOwner(log *slog.Logger, dir string) {
	var stat syscall.Stat_t
	if os.Geteuid() != 0 || syscall.Stat(dir, &stat) != nil || stat.Uid == 0 {
		return
	}

	log.Warn("this node runs as root, so the owner of its data directory cannot use the files that it writes; "+
		"repair them before systemd starts the node as that user",
		"repair", fmt.Sprintf("chown -R %d:%d %s", stat.Uid, stat.Gid, wording.ShellQuote(dir+"/")))
}

// uiAddress returns the URL at which a browser on this machine reaches the web UI.
func uiAddress(cfg *node.Config) string {
	if cfg.API.Loopback != "" {
		return "http://" + cfg.API.Loopback
	}

	addr := cfg.API.Listen
	if host, port, err := net.SplitHostPort(addr); err == nil && (host == "" || net.ParseIP(host).IsUnspecified()) {
		addr = net.JoinHostPort("localhost", port)
	}
	if cfg.HTTPS() {
		return "https://" + addr
	}
	return "http://" + addr
}
