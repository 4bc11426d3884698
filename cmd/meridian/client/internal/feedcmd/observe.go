package feedcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/meridian/accesslog"
	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/meridian/internal/shipper"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxObserveSource is the most bytes in the name of a source.
const maxObserveSource = 64

// offerErrorsAfter is how long counts of errors are left out after a node has refused them.
const offerErrorsAfter = 15 * time.Second

// Observe returns meridian observe, which follows access logs and uploads their request counts.
func Observe(g *cli.GlobalFlags) *cobra.Command {
	o := &observer{}
	c := &cobra.Command{
		Use:   "observe FILE... --endpoint ENDPOINT",
		Short: "Follow a server's access log, to measure its traffic",
		Long: `Follow access logs and send their request counts to Meridian every second, until stopped.
Drains then show how traffic leaves, and drain --until-below can wait for it. Run one for
each server, with a token of the role observer. Only counts by /24 or /56 are sent.
A request that got no response, or a status of 500 or above, is also counted as an error.

It reads the logs of nginx, HAProxy, Envoy, Istio, Caddy and Traefik, as text or JSON, also
after a prefix from syslog, Docker or Kubernetes. A line that it cannot parse counts as a
request from an unknown client. It starts at the end of each FILE, follows rotation, and
counts a request when its line appears. For standard input, give -.

A request is left out as a probe if it has Meridian's User-Agent, or if it comes from a node
and asks for a monitored path other than /. In a TCP log, connections from nodes are skipped
up to the monitors' rate. Restart this command after you add a node or a monitor.

While no node answers, it keeps the counts for up to an hour. It sends nothing while the log
is unreadable or its disk is full, so that the server does not look idle.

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
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, os.Interrupt)
			defer stop()
			o.warnings = warnOnce{out: cmd.ErrOrStderr()}
			if err := o.connect(ctx, g, args[0]); err != nil {
				return err
			}
			return o.run(ctx, cmd, args)
		},
	}

	c.Flags().StringVar(&o.Endpoint, "endpoint", "", "ID, address or host name of the endpoint that writes the log (required)")
	c.Flags().StringVar(&o.Service, "service", "", "the service, if the log has requests for only one")
	c.Flags().StringVar(&o.Source, "source", "", "a name that no other log of the endpoint has (default: the host and file name)")
	c.Flags().StringArrayVar(&o.IgnoredPaths, "ignore-path", nil, "leave out requests for this path, such as other health checks (repeatable)")
	return c
}

// observer is one run of meridian observe.
type observer struct {
	shipper.Shipper
	conn      *cli.Connection
	warnings  warnOnce
	refusedAt time.Time // when a node last refused counts of errors
}

// connect checks the flags against the cluster's configuration, and learns how to recognize its probes.
func (o *observer) connect(ctx context.Context, g *cli.GlobalFlags, file string) (err error) {
	if o.Endpoint == "" {
		return errors.New("--endpoint is required to say which server wrote this access log: add --endpoint with an address, a host name or endpoint/POOL/NAME")
	}
	if len(o.Source) > maxObserveSource {
		return fmt.Errorf("--source has %d bytes; the limit is %d", len(o.Source), maxObserveSource)
	}

	host, _ := os.Hostname()
	host, _, _ = strings.Cut(host, ".")
	name := host + ":" + filepath.Base(file)
	o.Source = cmp.Or(o.Source, strings.ToValidUTF8(name[max(len(name)-maxObserveSource, 0):], ""))
	if o.conn, err = g.Connect(); err != nil {
		return err
	}
	if _, err := cli.ReadResponse(o.conn.GetDrained(ctx, &api.GetDrainedParams{Endpoint: o.Endpoint})); err != nil { // checks the endpoint
		return err
	}

	traits, _, err := cli.Decode[api.ProbeTraits](cli.ReadResponse(o.conn.GetProbeTraits(ctx, &api.GetProbeTraitsParams{Service: o.Service, Endpoint: o.Endpoint})))
	if cli.IsErrorKind(err, "not-found") {
		return o.readProbeTraits(ctx)
	}

	o.ProbePaths, o.ProbeRate = traits.Paths, traits.Rate
	for _, text := range traits.Addresses {
		if a, err := netip.ParseAddr(text); err == nil {
			o.Probers = append(o.Probers, a)
		}
	}
	return err
}

// readProbeTraits works out how to recognize probes from the configuration, for a node of an earlier release.
func (o *observer) readProbeTraits(ctx context.Context) error {
	cfg, err := o.conn.Config(ctx)
	if err != nil {
		return err
	}

	service, _ := dnszone.ParseName(o.Service)
	if o.Service != "" && !slices.ContainsFunc(cfg.Services, func(s policy.Service) bool { return s.Name == service }) {
		return fmt.Errorf("there is no service %q; see meridian get services", o.Service)
	}

	for i := range cfg.Monitors {
		if h := cmp.Or(cfg.Monitors[i].HTTP, cfg.Monitors[i].HTTPS); h != nil {
			path, _, _ := strings.Cut(h.Path, "?")
			o.ProbePaths = append(o.ProbePaths, cmp.Or(path, "/"))
		}
	}

	cluster, err := cli.FetchCluster(ctx, o.conn)
	for _, m := range cluster.Members {
		if at, err := netip.ParseAddrPort(m.Cluster); err == nil {
			o.Probers = append(o.Probers, at.Addr())
		}
	}
	return err
}

// run follows the logs until ctx is done or standard input ends.
func (o *observer) run(ctx context.Context, cmd *cobra.Command, paths []string) error {
	var logs []*accesslog.Follower
	ended := make(chan error, 1)
	for _, path := range paths {
		if path == "-" {
			o.ExpectReplay()
			go func() { ended <- accesslog.ReadLines(cmd.InOrStdin(), o.counter("standard input")) }()
			continue
		}

		log, err := accesslog.Open(path)
		if err != nil {
			return fmt.Errorf("cannot follow the log: %w", err)
		}
		defer log.Close()
		logs = append(logs, log)
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "Sending the requests at %s as source %s. Press Ctrl-C to stop.\n", o.Endpoint, o.Source)

	// The first second is incomplete, so no heartbeat covers it.
	for from := time.Now().Truncate(time.Second).Add(time.Second); ; {
		select {
		case <-ctx.Done():
			return nil
		case err := <-ended:
			now := time.Now()
			o.EndReplay()
			o.closePeriod(now, now, nil)
			return errors.Join(err, o.send(ctx))
		case <-time.After(time.Until(time.Now().Truncate(time.Second).Add(time.Second))):
		}

		to := time.Now().Truncate(time.Second)
		var unread error
		for i, log := range logs {
			unread = errors.Join(unread, log.Poll(o.counter(paths[i])))
		}

		o.closePeriod(from, to, unread)
		from = to
		err := o.send(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil && !cli.IsTransient(err) {
			return err
		}
		o.warnings.set("API", err)
	}
}

// counter returns the function that counts the lines of a file.
func (o *observer) counter(file string) func(line string) {
	return func(line string) { o.Count(file, line) }
}

// closePeriod ends a period, and warns of the problems with its logs.
func (o *observer) closePeriod(from, to time.Time, unread error) {
	for file, err := range o.ClosePeriod(from, to, unread == nil) {
		o.warnings.set("format of "+file, fmt.Errorf("%s: %w; such lines count as requests from an unknown client: %s", file, err.Err, quoteExcerpt(err.Line)))
	}
	if unread != nil {
		o.warnings.set("log", fmt.Errorf("%w; Meridian cannot tell how much traffic this endpoint gets until all of its access logs can be read and written", unread))
	}
}

// send sends the backlog. It keeps what no node accepts for the next call.
func (o *observer) send(ctx context.Context) error {
	return o.Send(func(batch []policy.Observation) error {
		withErrors := time.Since(o.refusedAt) >= offerErrorsAfter
		err := o.put(ctx, batch, withErrors)
		if withErrors && refusesErrors(err) {
			o.refusedAt = time.Now()
			o.warnings.set("errors", errors.New("a node of an earlier release does not accept counts of errors, so they are not measured until it is upgraded"))
			err = o.put(ctx, batch, false)
		}
		return err
	})
}

// put sends one batch, with or without its counts of errors.
func (o *observer) put(ctx context.Context, batch []policy.Observation, withErrors bool) error {
	var body api.Observations
	for _, one := range batch {
		out := api.Observation{At: one.At, Count: one.Count, Endpoint: one.Endpoint, Service: one.Service, Source: one.Source}
		if one.Heartbeat > 0 {
			out.Heartbeat = one.Heartbeat.String()
		} else {
			out.Client = one.Client.String()
		}
		if withErrors && one.HasStatus {
			out.Errors = &one.Errors
		}
		body.Observations = append(body.Observations, out)
	}

	_, err := cli.ReadResponse(o.conn.PutObservations(ctx, body))
	return cli.WithoutLineNumbers(err)
}

// refusesErrors reports whether err refuses the field "errors" of an observation. The node has then recorded nothing.
func refusesErrors(err error) bool {
	if refusal, ok := errors.AsType[*cli.APIError](err); ok {
		for _, p := range refusal.Problems {
			if strings.HasSuffix(p.Pointer, "/errors") {
				return true
			}
		}
	}
	return false
}
