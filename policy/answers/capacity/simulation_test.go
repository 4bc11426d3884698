package capacity_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// A resolver serves one network of clients.
type resolver struct {
	clients, seen netip.Prefix // seen is what its queries show: its clients' subnet, or its own address
	share         float64      // of all requests
}

// drawResolvers returns 1,000 resolvers with Zipf sizes. One in ten is somewhere else than its clients, and hides them.
func drawResolvers(r *rand.Rand, snap *snapshot.Snapshot) []resolver {
	located := func() netip.Prefix {
		for {
			if a := netip.AddrFrom4([4]byte{byte(r.Uint32()), byte(r.Uint32()), byte(r.Uint32()), 0}); snap.Locate(a).Country != "" {
				return netip.PrefixFrom(a, 24)
			}
		}
	}

	list, total := make([]resolver, 1000), 0.0
	for i := range list {
		at := located()
		list[i] = resolver{at, at, 1 / float64(i+10)}
		if r.IntN(10) == 0 {
			list[i].seen = located()
		}
		total += list[i].share
	}

	for i := range list {
		list[i].share /= total
	}
	return list
}

// loadsOf returns each region's percentage of all requests, from the answers that the resolvers get.
func loadsOf(snap *snapshot.Snapshot, resolvers []resolver) map[string]float64 {
	loads, svc := map[string]float64{}, snap.Services.At(0)
	for _, r := range resolvers {
		d := svc.Decide(&snapshot.Query{Kind: policy.IPv4, Client: r.seen.Addr(), Bits: 24})
		loads["region/"+svc.Sets[d.Set].Regions[0]] += 100 * r.share
	}
	return loads
}

// TestPredictionAgainstSimulatedDrains drains each region for 20 sets of resolvers. It compares the predicted loads with
// those 20 TTLs later, in points of the total load. Run it with -v for the figures.
func TestPredictionAgainstSimulatedDrains(t *testing.T) {
	const ttl, requestsPerSecond, after = 60, 2000, 20 * 60
	base := compile(t, nil, stateOf(t, threeRegions, ""))
	tails := []struct {
		name  string
		stays float64 // share of the moved clients that is still on the old answer
	}{
		{"30% slow clients", 0.3 * math.Exp(-after/(5.0*ttl))},
		{"browsers", math.Pow(1+after/4.0, -0.8)},
		{"long-lived clients", math.Pow(1+after/10.0, -0.5)},
	}

	errs := map[string][]float64{}
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 1))
		resolvers := drawResolvers(r, base)
		was, reported := loadsOf(base, resolvers), ""
		for _, region := range []string{"region/us", "region/eu", "region/ap"} {
			reported += fmt.Sprintf(" %s=%v", region, was[region]*(1+0.02*r.NormFloat64()))
		}

		var requests, queries []capacity.NetworkCount
		for _, v := range resolvers {
			rate := v.share * requestsPerSecond
			requests = append(requests, capacity.NetworkCount{Network: v.clients, Count: 3600 * rate})
			queries = append(queries, capacity.NetworkCount{Network: v.seen, Count: 3600 / (ttl + 1/rate)})
		}

		s := base.State.Clone()
		s.Loads = stateOf(t, threeRegions, reported).Loads
		before := compile(t, base, s)
		for _, region := range []string{"region/us", "region/eu", "region/ap"} {
			then := compile(t, before, drained(s, region))
			outcome := loadsOf(then, resolvers)
			for source, demand := range map[string]*capacity.Demand{
				capacity.Requests:   {Requests: map[string][]capacity.NetworkCount{"service/www.example.com": requests}},
				capacity.Queries:    {Queries: map[string][]capacity.NetworkCount{"service/www.example.com": queries}},
				capacity.Population: nil,
			} {
				f := then.Compare(before, demand).Forecast(0)
				for _, tail := range tails {
					worst := 0.0
					for _, l := range f.Targets {
						if l.Target != region {
							worst = max(worst, math.Abs(*l.Predicted-outcome[l.Target]-tail.stays*(was[l.Target]-outcome[l.Target])))
						}
					}
					errs[source+", "+tail.name] = append(errs[source+", "+tail.name], worst)
				}
			}
		}
	}

	for _, source := range capacity.Sources {
		for i, tail := range tails {
			list := slices.Sorted(slices.Values(errs[source+", "+tail.name]))
			t.Logf("%s, %s: median error %.1f points, worst %.1f", source, tail.name, list[len(list)/2], list[len(list)-1])
			if source == capacity.Requests && i == 0 && list[len(list)-1] > 5 {
				t.Errorf("with request counts, a prediction is %.1f points off", list[len(list)-1])
			}
		}
	}
}
