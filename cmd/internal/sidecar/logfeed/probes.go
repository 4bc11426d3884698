package logfeed

import (
	"context"
	"net/netip"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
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
	if _, err := cmdutil.ReadResponse(f.Conn.GetDrained(ctx, &api.GetDrainedParams{Endpoint: f.Endpoint})); err != nil {
		return err
	}

	traits, _, err := cmdutil.Decode[api.ProbeTraits](cmdutil.ReadResponse(f.Conn.GetProbeTraits(ctx, &api.GetProbeTraitsParams{Service: f.Service, Endpoint: f.Endpoint})))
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
