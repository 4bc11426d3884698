package client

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
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/meridian/accesslog"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/tail"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	maxObserveBacklog = 100_000 // observations kept while no node accepts them
	maxObserveSource  = 64      // bytes in the name of a source
)

// observeCommand returns meridian observe, which follows access logs and uploads their request counts.
func observeCommand(g *globalFlags) *cobra.Command {
	o := &observer{counts: map[netip.Prefix]int{}, unparsed: map[string]error{}}
	c := &cobra.Command{
		Use:   "observe FILE... --endpoint ENDPOINT",
		Short: "Follow a server's access log, to measure its traffic",
		Long: `Follow access logs and send their request counts to Meridian every second, until stopped.
Drains then show how traffic leaves, and drain --until-below can wait for it. Run one for
each server, with a token of the role observer. Only counts by /24 or /56 are sent.

It reads the logs of nginx, HAProxy, Envoy, Istio, Caddy and Traefik, as text or JSON, also
after a prefix from syslog, Docker or Kubernetes. A line that it cannot parse counts as a
request from an unknown client. It starts at the end of each FILE, follows rotation, and
counts a request when its line appears. For standard input, give -. Meridian's own probes
are left out.

The cluster remembers each --source, and calls no drain safe while one is silent. In a
container, whose host name changes, set a name that stays the same.`,
		Example: `  meridian observe /var/log/nginx/access.log --endpoint endpoint/web-us-east/a
  journalctl -fn0 -u haproxy | meridian observe - --endpoint 192.0.2.10 --ignore-path /ping`,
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

	c.Flags().StringVar(&o.endpoint, "endpoint", "", "ID, address or host name of the endpoint that writes the log (required)")
	c.Flags().StringVar(&o.service, "service", "", "the service, if the log has requests for only one")
	c.Flags().StringVar(&o.source, "source", "", "a name that no other log of the endpoint has (default: the host and file name)")
	c.Flags().StringArrayVar(&o.ignoredPaths, "ignore-path", nil, "leave out requests for this path, such as other health checks (repeatable)")
	return c
}

// observer is one run of meridian observe.
type observer struct {
	endpoint, service, source string
	ignoredPaths              []string

	conn       *apiClient
	probePaths []string     // of the HTTP and HTTPS monitors
	probers    []netip.Addr // the cluster's members
	warnings   warnOnce
	backlog    [][]api.Observation // unsent periods, oldest first

	mu       sync.Mutex
	counts   map[netip.Prefix]int // requests in the current period
	unparsed map[string]error     // by file: a line of the current period that was not understood
}

// connect checks the flags against the cluster's configuration, and learns how to recognize its probes.
func (o *observer) connect(ctx context.Context, g *globalFlags, file string) (err error) {
	if o.endpoint == "" {
		return errors.New("--endpoint is required to say which server wrote this access log: add --endpoint with an address, a host name or endpoint/POOL/NAME")
	}
	if len(o.source) > maxObserveSource {
		return fmt.Errorf("--source has %d bytes; the limit is %d", len(o.source), maxObserveSource)
	}

	host, _ := os.Hostname()
	host, _, _ = strings.Cut(host, ".")
	name := host + ":" + filepath.Base(file)
	o.source = cmp.Or(o.source, strings.ToValidUTF8(name[max(len(name)-maxObserveSource, 0):], ""))
	if o.conn, err = g.connect(); err != nil {
		return err
	}
	if _, err := readResponse(o.conn.GetDrained(ctx, &api.GetDrainedParams{Endpoint: o.endpoint})); err != nil { // checks the endpoint
		return err
	}

	traits, _, err := decode[api.ProbeTraits](readResponse(o.conn.GetProbeTraits(ctx, &api.GetProbeTraitsParams{Service: o.service})))
	if isErrorKind(err, "not-found") {
		return o.readProbeTraits(ctx)
	}

	o.probePaths = traits.Paths
	for _, text := range traits.Addresses {
		if a, err := netip.ParseAddr(text); err == nil {
			o.probers = append(o.probers, a)
		}
	}
	return err
}

// readProbeTraits works out how to recognize probes from the configuration, for a node of an earlier release.
func (o *observer) readProbeTraits(ctx context.Context) error {
	cfg, err := o.conn.config(ctx)
	if err != nil {
		return err
	}

	service, _ := dnszone.ParseName(o.service)
	if o.service != "" && !slices.ContainsFunc(cfg.Services, func(s policy.Service) bool { return s.Name == service }) {
		return fmt.Errorf("there is no service %q; see meridian get services", o.service)
	}

	for i := range cfg.Monitors {
		if h := cmp.Or(cfg.Monitors[i].HTTP, cfg.Monitors[i].HTTPS); h != nil {
			path, _, _ := strings.Cut(h.Path, "?")
			o.probePaths = append(o.probePaths, cmp.Or(path, "/"))
		}
	}

	cluster, _, err := decode[api.ClusterStatus](readResponse(o.conn.GetCluster(ctx)))
	for _, m := range cluster.Members {
		if at, err := netip.ParseAddrPort(m.Cluster); err == nil {
			o.probers = append(o.probers, at.Addr())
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

	fmt.Fprintf(cmd.ErrOrStderr(), "Sending the requests at %s as source %s. Press Ctrl-C to stop.\n", o.endpoint, o.source)

	// The first second is incomplete, so no heartbeat covers it.
	for from := time.Now().Truncate(time.Second).Add(time.Second); ; {
		select {
		case <-ctx.Done():
			return nil
		case err := <-ended:
			now := time.Now()
			o.warnings.set("log", o.closePeriod(now, now, nil))
			return errors.Join(err, o.send(ctx))
		case <-time.After(time.Until(time.Now().Truncate(time.Second).Add(time.Second))):
		}

		to := time.Now().Truncate(time.Second)
		var unread error
		for i, log := range logs {
			unread = errors.Join(unread, log.Poll(o.counter(paths[i])))
		}

		o.warnings.set("log", o.closePeriod(from, to, unread))
		from = to
		err := o.send(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil && !isTransient(err) {
			return err
		}
		o.warnings.set("API", err)
	}
}

// counter returns the function that counts the lines of a file.
func (o *observer) counter(file string) func(line string) {
	return func(line string) { o.count(file, line) }
}

// count counts one line of a log. A line in an unknown format may be a request, so it counts as one.
func (o *observer) count(file, line string) {
	r, err := accesslog.Parse(line)

	// Without a User-Agent in the log, a probe is a member's request for a monitor's path. Others can share a member's
	// address, so the root never counts as one.
	probe := r.Probe || (r.Path != "/" && slices.Contains(o.probePaths, r.Path) && slices.Contains(o.probers, r.Client))

	o.mu.Lock()
	defer o.mu.Unlock()

	if errors.Is(err, accesslog.ErrFormat) && o.unparsed[file] == nil {
		o.unparsed[file] = fmt.Errorf("%s: %w; such lines count as requests from an unknown client: %s", file, err, quoteExcerpt(line))
	}

	switch {
	case errors.Is(err, accesslog.ErrNotRequest) || probe || (r.Path != "" && slices.Contains(o.ignoredPaths, r.Path)):
	case r.Client.IsValid():
		o.counts[policy.ClientPrefix(netip.PrefixFrom(r.Client.WithZone(""), r.Client.BitLen()))]++
	default:
		o.counts[netip.PrefixFrom(netip.IPv4Unspecified(), 0)]++
	}
}

// closePeriod moves the counts to the backlog, with a heartbeat. If a file could not be read, it drops them instead and
// returns the reason, because a node would take them for all of the traffic.
func (o *observer) closePeriod(from, to time.Time, unread error) error {
	o.mu.Lock()
	defer o.mu.Unlock()

	for file, err := range o.unparsed {
		o.warnings.set("format of "+file, err)
	}

	clear(o.unparsed)
	if unread != nil {
		clear(o.counts)
	}

	var period []api.Observation
	for client, n := range o.counts {
		period = append(period, api.Observation{At: to.Add(-time.Millisecond), Client: client.String(), Count: n, Endpoint: o.endpoint, Service: o.service, Source: o.source})
	}

	clear(o.counts)
	if length := to.Sub(from); unread == nil && length >= time.Second && length <= tail.MaxSilence*time.Second {
		period = append(period, api.Observation{At: to, Heartbeat: length.String(), Endpoint: o.endpoint, Source: o.source})
	}
	if len(period) > 0 {
		o.backlog = append(o.backlog, period)
	}

	size := 0
	for i, p := range slices.Backward(o.backlog) {
		size += len(p)
		if i < len(o.backlog)-1 && (size > maxObserveBacklog || to.Sub(p[0].At) > time.Hour) {
			o.backlog = o.backlog[i+1:]
			break
		}
	}

	if unread != nil {
		return fmt.Errorf("%w; Meridian cannot tell how much traffic this endpoint gets until all of its access logs can be read", unread)
	}
	return nil
}

// send sends the backlog. It keeps what no node accepts for the next call.
func (o *observer) send(ctx context.Context) error {
	for all := slices.Concat(o.backlog...); len(all) > 0; {
		n := min(len(all), policy.MaxObserveBatch)
		if _, err := readResponse(o.conn.PutObservations(ctx, api.Observations{Observations: all[:n]})); err != nil {
			return withoutLineNumbers(err)
		}

		all = all[n:]
		for n > 0 {
			sent := min(n, len(o.backlog[0]))
			n -= sent
			o.backlog[0] = o.backlog[0][sent:]
			if len(o.backlog[0]) == 0 {
				o.backlog = o.backlog[1:]
			}
		}
	}

	return nil
}
