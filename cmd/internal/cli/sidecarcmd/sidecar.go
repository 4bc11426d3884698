// Package sidecarcmd has meridian sidecar and its subcommands. They read the settings (settings.go), deal with signals and
// systemd, and leave the jobs to package sidecar.
package sidecarcmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// Command returns meridian sidecar.
func Command(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "sidecar",
		Short: "Run on a server, to report its traffic and move its clients",
		Long: `Run on each server, with a token of the role sidecar. On a machine, start with
meridian sidecar setup. Each job is optional:

  logs      report requests and errors (--log)
  close     close connections once the server has failed or is drained (--web-server)
  register  join pools at the start; drain, wait and leave at shutdown (--pool)
  load      report the rate of requests as the server's load (--load)
  reboot    drain and wait at shutdown, and return after the boot (a token with reboot/POOL)

Until a drained server's traffic has gone, the sidecar sends it GET /?meridian-logmark=ID
about once a second. A quiet log is trusted only if those requests appear in it.

Each setting comes from its flag, its variable or the file, in that order. The variable of
--web-server is MERIDIAN_SIDECAR_WEB_SERVER, and lists are separated by commas. The file's
keys are addr, token, ca, server, logs, ignorePaths, load, noMarkedRequests, webServer,
webServerConfig, closeCommand, pools, name, leaveOnStop, leaveTimeout and dir.

It keeps trying while no node answers, the server is not registered or the token is refused.
Keep-alive is on meanwhile, and after it stops. The server is drained only when the
machine shuts down under systemd, with meridian sidecar leave, or with --leave-on-stop.`,
		Example: `  sudo meridian sidecar setup --addr https://ns1.example.com,https://ns2.example.com
  meridian sidecar --pool web --leave-on-stop --log /var/log/nginx/access.log --web-server nginx`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return run(cmd, g) },
	}

	c.AddCommand(setupCommand(g), leaveCommand(g), resetCommand(g))
	for _, each := range append(c.Commands(), c) {
		addSettingFlags(each.Flags())
		each.Annotations = map[string]string{cmdutil.Repeatable: "true"}
	}
	return c
}

// run runs the sidecar until it gets a signal.
func run(cmd *cobra.Command, g *cmdutil.GlobalFlags) error {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGHUP, os.Interrupt)
	defer signal.Stop(signals)

	cmd.Root().SetErr(host.Prioritized(cmd.ErrOrStderr()))
	log := slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), nil))
	cfg, s, err := open(cmd, g, log)
	if err != nil {
		return err
	}

	ctx, stop := context.WithCancel(cmd.Context())
	defer stop()

	leave := make(chan struct{})
	go func() {
		defer stop()

		if awaitSignal(ctx, signals) == syscall.SIGTERM && s.DrainsAtShutdown() && (cfg.LeaveOnStop || isShuttingDown(ctx)) {
			close(leave)
			awaitInterrupt(ctx, signals)
		}
	}()
	return s.Run(ctx, cmd.InOrStdin(), leave)
}

// awaitSignal returns the next signal, or nil once ctx is done.
func awaitSignal(ctx context.Context, signals <-chan os.Signal) os.Signal {
	select {
	case sig := <-signals:
		return sig
	case <-ctx.Done():
		return nil
	}
}

// awaitInterrupt waits for Ctrl-C, or until ctx is done. Supervisors may repeat SIGTERM, which must not cut a drain short.
func awaitInterrupt(ctx context.Context, signals <-chan os.Signal) {
	for ctx.Err() == nil && awaitSignal(ctx, signals) != os.Interrupt {
	}
}

// open returns the settings, and a sidecar for them.
func open(cmd *cobra.Command, g *cmdutil.GlobalFlags, log *slog.Logger) (sidecar.Config, *sidecar.Sidecar, error) {
	set, err := readSettings(cmd, g, true)
	if err != nil {
		return set.Config, nil, err
	}

	if err := set.Validate(); err != nil && !set.hasFile {
		return set.Config, nil, fmt.Errorf("%w\nThere is no %s; to write it, run sudo meridian sidecar setup", err, set.file)
	} else if err != nil {
		return set.Config, nil, err
	}

	s, err := sidecar.New(set.Config, log)
	return set.Config, s, err
}

// leaveCommand returns meridian sidecar leave.
func leaveCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var force bool
	c := &cobra.Command{
		Use:   "leave",
		Short: "Drain this server, wait for its clients, and remove it from its pools",
		Long: `Do now what the sidecar does at shutdown, as for an autoscaler's lifecycle hook. Keep the
sidecar and the web server running meanwhile. The server registers again when the sidecar next
starts, so for maintenance, use meridian drain instead.

If the drain is refused, as for a service's last server, the server stays and this exits with 1.
Without --force, it is also refused if the clients have no other working server, or would leave
a region that is split from another. Use --force if the machine will stop in any case.`,
		Example: "  sudo meridian sidecar leave",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, s, err := open(cmd, g, slog.New(slog.DiscardHandler))
			if err != nil {
				return err
			}
			if !cfg.Has(feed.JobRegister) {
				return errors.New("this server did not register itself, so it cannot leave; use meridian drain and meridian server remove, with an editor's token")
			}
			if g.DryRun {
				fmt.Fprintf(cmd.OutOrStdout(), "Would drain this server, and remove it from %s.\n", strings.Join(cfg.Pools, ", "))
				return nil
			}

			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, os.Interrupt)
			defer stop()
			return s.Leave(ctx, force, func(text string) { fmt.Fprintln(cmd.OutOrStdout(), text) })
		},
	}

	c.Flags().BoolVar(&force, "force", false, "leave even if the clients have no other working server, as at a shutdown")
	c.Flags().Bool("dry-run", false, "name the pools, and change nothing")
	return c
}

// resetCommand returns meridian sidecar reset.
func resetCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "reset",
		Short: "Turn keep-alive back on after a sidecar was killed",
		Long: `Turn keep-alive back on, if a sidecar was killed while its web server was closing connections.
The systemd unit runs this whenever the sidecar ends, and a sidecar does the same when it starts.`,
		Example: "  sudo meridian sidecar reset",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			set, err := readSettings(cmd, g, true)
			if err != nil || !set.Has(feed.JobClose) || !set.Web().MayBeClosing() {
				return err
			}

			if err := set.Web().Set(cmd.Context(), webserver.KeepAlive); err != nil {
				return err
			}
			fmt.Fprintln(cmd.OutOrStdout(), "Keep-alive is on again.")
			return nil
		},
	}
}
