package snapshot

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// Anyone who can reach a web page can send beacons, so no single network decides anything. Networks vote, and only on
// children that they have both measured.
const (
	minNetworks  = 10  // that measured both children
	minVoters    = 3   // in a country, where all networks of one AS have a single vote
	clearGainMs  = 10  // a vote for a child needs it to be faster by this much
	clearGainCut = 0.1 // and by this fraction
)

// An audience is the clients of one AS in one country. Either field may be unset, to mean any.
type audience struct {
	asn     uint32
	country string
}

func (c audience) String() string {
	switch {
	case c.asn == 0:
		return c.country
	case c.country == "":
		return asnText(c.asn)
	}
	return asnText(c.asn) + " in " + c.country
}

// audiencesOf returns the audiences whose beacons apply to a client, most specific first.
func audiencesOf(c *client) (list []audience) {
	if c.asn != 0 {
		list = append(list, audience{c.asn, c.place.Country})
	}
	if c.place.Country != "" {
		list = append(list, audience{country: c.place.Country})
	}
	return list
}

// A sampledNetwork holds what the beacons of one network measured.
type sampledNetwork struct {
	asn  uint32
	rtts []feed.RTT
}

// latenciesSum identifies everything in a state that newLatencies reads.
func latenciesSum(s *policy.State) uint64 {
	if s.Feature >= feature.Beacons {
		return s.Latencies.Sum() + 1
	}
	return s.Latencies.Sum()
}

// newLatencies indexes a state's round-trip times. From feature.Beacons, it rolls those of beacons up into audiences.
func newLatencies(s *policy.State, table *geo.Table) *latencies {
	t := &latencies{sum: latenciesSum(s), bySubject: map[string][]feed.RTT{}, audiences: map[audience][]sampledNetwork{}, strict: s.Feature >= feature.Beacons}
	for subject, l := range s.Latencies.All {
		network, err := netip.ParsePrefix(subject)
		if !t.strict || err != nil || !slices.ContainsFunc(l.Regions, feed.RTT.FromBeacons) {
			t.bySubject[subject] = l.Regions
			continue
		}

		f := table.Find(network.Addr())
		n := sampledNetwork{asn: f.ASN}
		for _, r := range l.Regions {
			if r.FromBeacons() {
				n.rtts = append(n.rtts, r)
			} else {
				t.bySubject[subject] = append(t.bySubject[subject], r)
			}
		}

		audiences := audiencesOf(&client{place: f.Place, asn: f.ASN})
		if len(audiences) == 2 {
			audiences = append(audiences, audience{asn: f.ASN}) // for its clients whose country is unknown
		}

		for _, c := range audiences {
			t.audiences[c] = append(t.audiences[c], n)
		}
	}

	return t
}

// sampledASNs returns the autonomous systems that have enough networks with beacons to be steered by themselves.
func (t *latencies) sampledASNs() (asns []uint32) {
	for c, networks := range t.audiences {
		if c.asn != 0 && len(networks) >= minNetworks {
			asns = append(asns, c.asn)
		}
	}
	return asns
}

// A tally is what an audience's beacons say about the children of a latency branch.
type tally struct {
	audience audience
	children []childSamples
	pairs    map[[2]uint8]contest // by challenger and incumbent; only those with enough networks
}

// childSamples summarizes an audience's beacons for one child.
type childSamples struct {
	samples, networks int
	ms                float64 // the median of the networks
}

// A contest compares two children over the networks that measured both.
type contest struct {
	audience          audience
	samples, networks int
	gain              float64 // milliseconds by which the challenger is faster, for the median voter
	won               bool    // two thirds of the voters gain clearly
}

// tallies caches a ranker's tally for each audience. Explanations read it concurrently.
type tallies struct{ byAudience sync.Map }

// tally returns an audience's tally, or nil if it has sent no beacons.
func (r *ranker) tally(c audience, rtt *latencies) *tally {
	networks := rtt.audiences[c]
	if len(networks) == 0 {
		return nil
	}
	if t, ok := r.tallies.byAudience.Load(c); ok {
		return t.(*tally)
	}

	t := &tally{audience: c, children: make([]childSamples, len(r.regions)), pairs: map[[2]uint8]contest{}}
	fastest := make([][]feed.RTT, len(r.regions)) // by child and network; nil if no network measured the child
	for i, regions := range r.regions {
		var all []float64
		for j, n := range networks {
			var best feed.RTT
			for _, m := range n.rtts {
				if slices.Contains(regions, m.Region) && (best.Ms == 0 || m.Ms < best.Ms) {
					best = m
				}
			}

			if best.Ms == 0 {
				continue
			}
			if fastest[i] == nil {
				fastest[i] = make([]feed.RTT, len(networks))
			}

			all, t.children[i].samples = append(all, best.Ms), t.children[i].samples+best.Samples
			best.Ms = geo.Biased(best.Ms, r.candidates[i].Bias)
			fastest[i][j] = best
		}
		t.children[i].networks, t.children[i].ms = len(all), median(all)
	}

	for i := range fastest {
		for j := range fastest {
			if i == j || min(t.children[i].networks, t.children[j].networks) < minNetworks {
				continue
			}
			if result, ok := compare(c, networks, fastest[i], fastest[j]); ok {
				t.pairs[[2]uint8{uint8(i), uint8(j)}] = result
			}
		}
	}

	r.tallies.byAudience.Store(c, t)
	return t
}

// compare holds a contest between two children, given each network's time to them. ok is false if too few took part.
func compare(c audience, networks []sampledNetwork, challenger, incumbent []feed.RTT) (result contest, ok bool) {
	type ballot struct{ gain, margin float64 } // margin is the gain beyond what is needed
	var ballots []ballot
	byAS := map[uint32][2][]float64{}
	for i, n := range networks {
		a, b := challenger[i], incumbent[i]
		if a.Ms == 0 || b.Ms == 0 {
			continue
		}

		result.networks++
		result.samples += a.Samples + b.Samples
		v := ballot{b.Ms - a.Ms, b.Ms - a.Ms - max(clearGainMs, clearGainCut*b.Ms)}
		if c.asn != 0 || n.asn == 0 {
			ballots = append(ballots, v)
		} else {
			byAS[n.asn] = [2][]float64{append(byAS[n.asn][0], v.gain), append(byAS[n.asn][1], v.margin)}
		}
	}

	for _, v := range byAS {
		ballots = append(ballots, ballot{median(v[0]), median(v[1])})
	}

	gains, votes := make([]float64, len(ballots)), 0
	for i, v := range ballots {
		gains[i] = v.gain
		if v.margin >= 0 {
			votes++
		}
	}

	result.audience = c
	result.gain = median(gains)
	result.won = 3*votes >= 2*len(ballots)
	return result, result.networks >= minNetworks && len(ballots) >= minVoters
}

// median sorts a list and returns its median, or 0 if it is empty.
func median(list []float64) float64 {
	if len(list) == 0 {
		return 0
	}
	slices.Sort(list)
	return (list[(len(list)-1)/2] + list[len(list)/2]) / 2
}

// talliesFor returns the tallies that apply to a client, most specific first.
func (r *ranker) talliesFor(c *client, rtt *latencies) (list []*tally) {
	if r.kind != policy.BranchLatency || rtt == nil || len(rtt.audiences) == 0 {
		return nil
	}
	for _, of := range audiencesOf(c) {
		if t := r.tally(of, rtt); t != nil {
			list = append(list, t)
		}
	}
	return list
}

// contestOf returns the contest between two children in the first tally that has enough networks for one.
func contestOf(list []*tally, challenger, incumbent uint8) (contest, bool) {
	for _, t := range list {
		if c, ok := t.pairs[[2]uint8{challenger, incumbent}]; ok {
			return c, true
		}
	}
	return contest{}, false
}

// promote reorders children by beacons. From the first position on, the child that wins its contest with the incumbent
// by the largest gain moves in front of it. Times that an operator set for both prevail. If moved is not nil, it is
// called for each move.
func promote(order []uint8, costs []childCost, list []*tally, moved func(child, before uint8, c contest)) {
	if !slices.ContainsFunc(list, func(t *tally) bool { return len(t.pairs) > 0 }) {
		return
	}

	for at := range order {
		incumbent := order[at]
		winner := 0
		best := contest{gain: math.Inf(-1)}
		for i := at + 1; i < len(order); i++ {
			if c, _ := contestOf(list, order[i], incumbent); c.won && c.gain > best.gain && (costs[order[i]].subject == "" || costs[incumbent].subject == "") {
				winner, best = i, c
			}
		}

		if winner == 0 {
			continue
		}

		child := order[winner]
		copy(order[at+1:], order[at:winner])
		order[at] = child
		if moved != nil {
			moved(child, incumbent, best)
		}
	}
}

// explainBeacons adds to x whether beacons changed the order of a branch's children, and on how many samples that rests.
func (x *Explanation) explainBeacons(path string, paths []string, costs []childCost, list []*tally) {
	add := func(format string, args ...any) { x.Reasons = append(x.Reasons, fmt.Sprintf(format, args...)) }
	order, changed := rank(costs), false
	promote(order, costs, list, func(child, before uint8, c contest) {
		changed = true
		add("%s goes before %s: clients measured it to be %.0f ms faster (based on %s)", paths[child], paths[before], c.gain, samplesText(c.samples, c.networks, c.audience))
	})

	if changed || len(order) < 2 {
		return
	}

	for _, other := range order[1:] {
		if c, ok := contestOf(list, other, order[0]); ok {
			add("%s: clients' latency measurements (beacons) do not change the order of destinations, so %s is still tried after %s (based on %s)", path, paths[other], paths[order[0]], samplesText(c.samples, c.networks, c.audience))
			return
		}
	}
	add("%s: too few beacons to change the order of destinations; beacons are latency measurements, and must come from at least %d client networks for both destinations, in this client's AS or in %d or more ASes of its country", path, minNetworks, minVoters)
}

// childBeacons returns a child's samples in the first tally that has enough networks, or else in the widest that has any.
func childBeacons(list []*tally, child int) (found childSamples, of audience) {
	for _, t := range list {
		if c := t.children[child]; c.networks > found.networks && found.networks < minNetworks {
			found, of = c, t.audience
		}
	}
	return found, of
}

// samplesText describes how many samples and networks a measurement rests on.
func samplesText(samples, networks int, of audience) string {
	count := func(n int, noun string) string {
		if n == 1 {
			return "1 " + noun
		}
		return fmt.Sprintf("%d %ss", n, noun)
	}
	return fmt.Sprintf("%s from %s of %s", count(samples, "sample"), count(networks, "network"), of)
}
