package webtest

import (
	"context"
	"net/netip"
	"time"

	"github.com/meridian-gtm/meridian/policy/views/querystats"
)

// Sample stores the sampling settings.
func (n *Node) Sample(ctx context.Context, r querystats.SampleRequest) querystats.QuerySample {
	n.mu.Lock()
	n.sampling = r
	n.mu.Unlock()
	return n.Queries(ctx, 0)
}

// Queries returns up to three made-up queries while sampling is on. Each call increases the count of sampled queries by
// one.
func (n *Node) Queries(_ context.Context, limit int) querystats.QuerySample {
	n.mu.Lock()
	defer n.mu.Unlock()

	out := querystats.QuerySample{Every: n.sampling.Every, Items: []querystats.SampledQuery{}, Names: []querystats.Tally{}, Countries: []querystats.Tally{}, Answers: []querystats.Tally{}, Missing: []string{}}
	if out.Every == 0 {
		return out
	}

	n.sampled++
	out.Sampled, out.Until = n.sampled, Start.Add(time.Duration(n.sampling.For))
	for range min(limit, 3) {
		out.Items = append(out.Items, querystats.SampledQuery{
			At: Start, Node: "ns1", Name: "www.example.com", Type: "A", Client: querystats.SampledClient(netip.MustParseAddr("91.10.3.77")), Country: "DE", Answers: []string{"198.51.100.1"}, Rcode: "NOERROR", Scope: 16,
		})
	}

	out.Names = append(out.Names, querystats.Tally{Key: "www.example.com", Count: n.sampled})
	return out
}
