package logfeed

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/web/api"
)

// prepareInterval is how soon a feed learns of a new node or monitor.
const prepareInterval = 2 * time.Minute

// prepare checks that the endpoint and the service exist, and learns how to recognize the cluster's probes. It does
// nothing if it has succeeded recently.
func (f *Feed) prepare(ctx context.Context) error {
	if time.Since(f.preparedAt) < prepareInterval {
		return nil
	}
	if _, err := cli.ReadResponse(f.Conn.GetDrained(ctx, &api.GetDrainedParams{Endpoint: f.Endpoint})); err != nil {
		return err
	}

	traits, _, err := cli.Decode[api.ProbeTraits](cli.ReadResponse(f.Conn.GetProbeTraits(ctx, &api.GetProbeTraitsParams{Service: f.Service, Endpoint: f.Endpoint})))
	if cli.IsErrorKind(err, "not-found") {
		traits, err = f.deriveTraits(ctx)
	}
	if err != nil {
		return err
	}

	var probers []netip.Addr
	for _, text := range traits.Addresses {
		if a, err := netip.ParseAddr(text); err == nil {
			probers = append(probers, a)
		}
	}

	f.SetProbes(traits.Paths, probers, traits.Rate)
	f.preparedAt = time.Now()
	return nil
}

// deriveTraits works out how to recognize probes from the configuration, for a node of an earlier release.
func (f *Feed) deriveTraits(ctx context.Context) (traits api.ProbeTraits, _ error) {
	cfg, err := f.Conn.Config(ctx)
	if err != nil {
		return traits, err
	}

	service, _ := dnszone.ParseName(f.Service)
	if f.Service != "" && !slices.ContainsFunc(cfg.Services, func(s policy.Service) bool { return s.Name == service }) {
		return traits, &cli.APIError{Problem: api.Problem{Kind: "invalid", Detail: "there is no service " + cli.QuoteExcerpt(f.Service) + "; see meridian get services"}}
	}

	for i := range cfg.Monitors {
		if h := cmp.Or(cfg.Monitors[i].HTTP, cfg.Monitors[i].HTTPS); h != nil {
			path, _, _ := strings.Cut(h.Path, "?")
			traits.Paths = append(traits.Paths, cmp.Or(path, "/"))
		}
	}

	cluster, err := cli.FetchCluster(ctx, f.Conn)
	for _, m := range cluster.Members {
		if at, err := netip.ParseAddrPort(m.Cluster); err == nil {
			traits.Addresses = append(traits.Addresses, at.Addr().String())
		}
	}
	return traits, err
}
