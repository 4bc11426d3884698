package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/externaldns"
)

func externalDNSCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var listen, health string
	var zones, shared, removable []string
	var createMonitors bool
	c := &cobra.Command{
		Use:   "externaldns",
		Short: "Run a webhook provider for Kubernetes ExternalDNS",
		Long: `Let ExternalDNS manage records and pools. Run this beside ExternalDNS, in the same pod, with
an editor's token, and start ExternalDNS with --provider=webhook.

Hostnames become plain records. To steer one, annotate its Service or Ingress with
external-dns.kubernetes.io/webhook-pool, and optionally webhook-weight,
webhook-region and webhook-monitor. Its addresses then become servers of that pool.
A hostname cannot add servers to a pool that answers for others, except a --shared-pool.
With --create-monitors, webhook-check takes a URL, as service create --check does.

Before version 0.22, ExternalDNS reads the prefix external-dns.alpha.kubernetes.io/ instead.
With the wrong prefix it would remove your names, so the provider keeps a steered name that
ExternalDNS has not asked for since the provider started, unless --allow-removal lists it.
That flag also releases deletions that a safety rule with maxRemoved has refused.

The webhook protocol has no authentication: whoever reaches --listen acts with your token.`,
		Example: "  meridian externaldns --zone example.com\n  meridian externaldns --health-listen :8080",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			log := slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), nil))
			provider, err := externaldns.New(cmd.Context(), webhookCluster{conn}, cmdutil.TrimEach(zones), log)
			if err != nil {
				return err
			}

			provider.SharePools(cmdutil.TrimEach(shared))
			provider.CreateMonitors(createMonitors)
			provider.AllowRemoval(cmdutil.TrimEach(removable))
			group, ctx := errgroup.WithContext(cmd.Context())
			group.Go(func() error { return serveHTTP(ctx, "--listen", listen, provider.Handler(), log) })

			if health != "" {
				group.Go(func() error {
					return serveHTTP(ctx, "--health-listen", health, http.HandlerFunc(externaldns.HandleHealth), log)
				})
			}
			return group.Wait()
		},
	}

	c.Flags().StringVar(&listen, "listen", "127.0.0.1:8888", "address for ExternalDNS to call")
	c.Flags().StringVar(&health, "health-listen", "", "another address that only answers health probes")
	c.Flags().StringSliceVar(&zones, "zone", nil, "zone to manage; repeat for more (default: all)")
	c.Flags().StringSliceVar(&shared, "shared-pool", nil, "pool to which any hostname may add servers; repeat for more")
	c.Flags().BoolVar(&createMonitors, "create-monitors", false, "make a monitor from the URL in each webhook-check annotation")
	c.Flags().StringSliceVar(&removable, "allow-removal", nil, "name that ExternalDNS may remove even if that looks like an accident, or * for all; repeat for more")
	return c
}

// serveHTTP serves h at addr until ctx is done. flag names the option that set addr, for messages.
func serveHTTP(ctx context.Context, flag, addr string, h http.Handler, log *slog.Logger) error {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return fmt.Errorf("%w; choose another address with %s", err, flag)
	}

	log.Info("listening", strings.TrimPrefix(flag, "--"), l.Addr().String())
	server := &http.Server{Handler: h, ReadTimeout: time.Minute, WriteTimeout: 10 * time.Minute}
	defer context.AfterFunc(ctx, func() { server.Close() })()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// webhookCluster implements [externaldns.Cluster] with an API client.
type webhookCluster struct{ conn *cmdutil.Connection }

// call sends a JSON request to the API and reads the response, within two minutes.
func (w webhookCluster) call(ctx context.Context, method, path string, body []byte) (*cmdutil.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(w.conn.Server, "/")+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept", "application/json")
	req.Header.Set("Content-Type", "application/json")
	return cmdutil.ReadResponse(w.conn.Do(req))
}

// Get decodes the API resource at path into into, if that is not nil, and returns the resource's revision.
func (w webhookCluster) Get(ctx context.Context, path string, into any) (uint64, error) {
	r, err := w.call(ctx, http.MethodGet, path, nil)
	if err == nil && into != nil {
		err = json.Unmarshal(r.Body, into)
	}
	if err != nil || path == "/session" || path == "/cluster" { // these have no revision
		return 0, err
	}
	return strconv.ParseUint(cmdutil.UnquoteETag(strings.TrimPrefix(r.Revision(), "W/")), 10, 64)
}

// Post sends body as JSON. If the API rejects it and a retry cannot help, the error wraps [externaldns.ErrRejected].
func (w webhookCluster) Post(ctx context.Context, path string, body any) error {
	data, err := json.Marshal(body)
	if err != nil {
		return err
	}

	_, err = w.call(ctx, http.MethodPost, path, data)
	r, ok := errors.AsType[*cmdutil.APIError](err)
	if !ok || r.Status >= http.StatusInternalServerError || r.Status == http.StatusTooManyRequests {
		return err
	}

	for i := range r.Problems { // these positions refer to a request that the operator never sees
		r.Problems[i].Line, r.Problems[i].Pointer = 0, ""
	}
	if cmdutil.BreaksMaxRemoved(r) { // without the advice to override it, which the provider cannot do
		return fmt.Errorf("%w: %w: %s", externaldns.ErrRejected, externaldns.ErrMassRemoval, r.Problems[0].Message)
	}
	return fmt.Errorf("%w: %w", externaldns.ErrRejected, r)
}
