package feedcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/logfeed"
	"github.com/meridian-gtm/meridian/policy"
)

// Observe returns meridian observe, which follows access logs and uploads their request counts.
func Observe(g *cmdutil.GlobalFlags) *cobra.Command {
	o := &logfeed.Feed{}
	c := &cobra.Command{
		Use:   "observe FILE... --endpoint ENDPOINT",
		Short: "Follow a server's access log, to measure its traffic",
		Long: `Follow access logs and send their request counts to Meridian every second, until stopped.
meridian sidecar does the same, and more; prefer that on a server. This command takes a
token of the role observer. Only counts by /24 or /56 are sent.
A request that got no response, or a status of 500 or above, is also counted as an error.

It reads the logs of nginx, HAProxy, Envoy, Istio, Caddy and Traefik, as text or JSON, also
after a prefix from syslog, Docker or Kubernetes. A line that it cannot parse counts as a
request from an unknown client. It starts at the end of each FILE, follows rotation, and
counts a request when its line appears. For standard input, give -.

A request is left out as a probe if it has Meridian's User-Agent, or if it comes from a node
and asks for a monitored path other than /. In a TCP log, connections from nodes are skipped
up to the monitors' rate.

While no node answers or the server is in no pool, it keeps the counts for up to an hour.
It sends nothing while the log is unreadable or its disk is full, so that the server does not
look idle.

The cluster remembers each --source, and calls no drain safe while one is silent. In a
container, whose host name changes, set a name that stays the same.`,
		Example: `  meridian observe /var/log/nginx/access.log --endpoint endpoint/web-us-east/a
  journalctl -fn0 -u haproxy | meridian observe - --endpoint 192.0.2.10 --ignore-path /ping
  kubectl logs -f --tail 0 web-0 | meridian observe - --endpoint endpoint/web-us-east/a --source web-0`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 || (len(args) > 1 && slices.Contains(args, "-")) {
				return fmt.Errorf("%s takes log files, or only - for standard input; see %s --help", cmd.CommandPath(), cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error { return observe(cmd, g, o, args) },
	}

	c.Flags().StringVar(&o.Endpoint, "endpoint", "", "the server that writes the log: its address, hostname or POOL/NAME (required)")
	c.Flags().StringVar(&o.Service, "service", "", "the service, if the log has requests for only one")
	c.Flags().StringVar(&o.Source, "source", "", "a name that no other log of the server has (default: the host and file name)")
	c.Flags().StringArrayVar(&o.IgnoredPaths, "ignore-path", nil, "leave out requests for this path, such as other health checks (repeatable)")
	return c
}

// observedServer returns the endpoint's ID for POOL/NAME, or for a name that is no hostname. It fails only for an ambiguous
// name, because the feed must start while no node answers, or before the server exists.
func observedServer(ctx context.Context, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, text string) (string, error) {
	if strings.ContainsAny(text, "/.:") {
		return cmdutil.WithEndpointKind(text), nil
	}
	if conn.HostnameTarget(ctx, text) != "" {
		return text, nil
	}

	id, err := g.ResolveTarget(ctx, text, cmdutil.Kinds{policy.TargetEndpoint})
	if errors.Is(err, cmdutil.ErrAmbiguous) {
		return "", err
	}
	return cmp.Or(id, text), nil
}

// observe checks the flags, and runs the feed until it is interrupted.
func observe(cmd *cobra.Command, g *cmdutil.GlobalFlags, feed *logfeed.Feed, logs []string) (err error) {
	if feed.Endpoint == "" {
		return errors.New("--endpoint is required to say which server wrote this access log: add --endpoint with an address, a host name or endpoint/POOL/NAME")
	}
	if len(feed.Source) > logfeed.MaxSource {
		return fmt.Errorf("--source has %d bytes; the limit is %d", len(feed.Source), logfeed.MaxSource)
	}
	if feed.Conn, err = g.Connect(); err != nil {
		return err
	}

	if feed.Endpoint, err = observedServer(cmd.Context(), g, feed.Conn, feed.Endpoint); err != nil {
		return err
	}

	host, _ := os.Hostname()
	host, _, _ = strings.Cut(host, ".")
	name := host + ":" + filepath.Base(logs[0])
	feed.Source = cmp.Or(feed.Source, strings.ToValidUTF8(name[max(len(name)-logfeed.MaxSource, 0):], ""))

	warnings := warnOnce{out: cmd.ErrOrStderr()}
	feed.Logs = logs
	feed.Stdin = cmd.InOrStdin()
	feed.Notify = warnings.set

	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, os.Interrupt)
	defer stop()

	fmt.Fprintf(cmd.ErrOrStderr(), "Sending the requests at %s as source %s. Press Ctrl-C to stop.\n", feed.Endpoint, feed.Source)
	return feed.Run(ctx)
}
