package change

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/caches"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// The tests in this file must not run in parallel with others, which would fill the caches.

// manyServices is enough for the index of package safety to be reused after two edits.
const manyServices = 200

// numberedAddress returns the address of an endpoint of a numbered pool.
func numberedAddress(pool, endpoint int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, 0, byte(pool), byte(endpoint)})
}

// numberedPool returns pool number n, with some endpoints.
func numberedPool(n int, region string, endpoints int) policy.Pool {
	p := policy.Pool{Name: fmt.Sprint("p", n), Region: region, Monitor: "web"}
	for i := range endpoints {
		p.Endpoints = append(p.Endpoints, policy.Endpoint{Name: fmt.Sprint("e", i), Address: numberedAddress(n, i)})
	}
	return p
}

// numberedService returns service number n, which fails over between some numbered pools.
func numberedService(n int, pools ...int) policy.Service {
	svc := policy.Service{Name: name(fmt.Sprintf("s%d.example.com", n))}
	for _, p := range pools {
		svc.Steer.Failover = append(svc.Steer.Failover, branch(fmt.Sprint("p", p)))
	}
	return svc
}

// numberedPools is the number of pools that startLargeCluster adds.
const numberedPools = 6

// startLargeCluster returns a cluster with manyServices over pools of one endpoint. Half of the services have one pool,
// and the others two. A region counts as down with half of its endpoints.
func startLargeCluster(t *testing.T, level int) *testCluster {
	c := config("us", "eu", "ap")
	for i := range c.Regions {
		c.Regions[i].DownWhen = &policy.DownWhen{Region: 50}
	}
	for n := range numberedPools {
		c.Pools = append(c.Pools, numberedPool(n, c.Regions[n%3].Name, 1))
	}
	for n := range manyServices / 2 {
		c.Services = append(c.Services, numberedService(2*n, n%2), numberedService(2*n+1, 2+n%4, 2+(n+1)%4))
	}

	cl := startCluster(t).withLevel(level)
	cl.accept(PutConfig{Config: c})
	return cl
}

// Below feature.Endpoints, a node that has just started overlooks that a drain by address empties a service. A node whose
// index is older than the last edit of the pool must decide alike.
func TestAddressDrainIgnoresAgeOfIndex(t *testing.T) {
	for level, wantRefused := range map[int]bool{feature.Endpoints - 1: false, feature.Endpoints: true} {
		for _, restarted := range []bool{false, true} {
			cl := startLargeCluster(t, level)
			caches.Clear()
			safety.Prepare(cl.s)

			cl.accept(PutObject{Config: policy.Config{Pools: []policy.Pool{numberedPool(0, "eu", 1)}}})
			if restarted {
				caches.Clear()
			}

			drain := PutControl{Target: "address/" + numberedAddress(0, 0).String(), Action: policy.Drain}
			o := cl.apply(Change{Reason: "work", Body: drain})
			if (o.Refused != nil) != wantRefused {
				t.Errorf("level %d, restarted %v: refusal = %.100v, want one: %v", level, restarted, o.Refused, wantRefused)
			}
		}
	}
}

// resultOf describes all that a log entry has led to: the hash of the state, and the outcome with its texts.
func resultOf(t *testing.T, s *policy.State, o policy.Outcome) string {
	t.Helper()
	outcome, err := json.Marshal(o)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("hash %016x, outcome %s", s.Hash(), outcome)
}

func TestCachesDoNotChangeReleasedLogs(t *testing.T) {
	tier.Gate(t)
	for _, release := range recordedReleases {
		t.Run(release, func(t *testing.T) { compareWarmAndCold(t, readRecorded(t, release)) })
	}
}

// compareWarmAndCold replays a log with the caches emptied before each entry, and expects the same results with them warm.
func compareWarmAndCold(t *testing.T, lines []recordedLine) {
	var validated ValidationCache
	states := make([]*policy.State, len(lines)+1)
	replay := func(i int) string {
		r := lines[i]
		s, o, err := r.apply(&validated, states[r.After])
		if err != nil {
			t.Fatalf("line %d (%s): %v", i+1, r.Test, err)
		}

		if states[i+1] == nil {
			states[i+1] = s
		}
		return resultOf(t, s, o)
	}

	// An entry that leaves the caches empty has not consulted them, and need not be applied again.
	cold := map[int]string{}
	caches.Clear()
	for i := range lines {
		result := replay(i)
		if caches.Clear() {
			cold[i] = result
		}
	}
	if len(cold) == 0 {
		t.Fatal("no entry has consulted a cache")
	}

	for _, i := range slices.Sorted(maps.Keys(cold)) {
		if warm := replay(i); warm != cold[i] {
			t.Errorf("line %d (%s):\nwith empty caches: %s\n with warm caches: %s", i+1, lines[i].Test, cold[i], warm)
		}
	}
}

// The released logs have too few services for an index to outlive an edit, so this test generates larger ones.
func TestCachesDoNotChangeGeneratedLogs(t *testing.T) {
	entries := 80
	if testing.Short() {
		entries = 30
	}

	for level := feature.Evidence; level <= feature.Latest; level++ {
		r := rand.New(rand.NewPCG(1, uint64(level)))
		cl := startLargeCluster(t, level)
		restarted := *cl

		var log []Change
		var warm []string
		refused := 0
		for range entries {
			c := Change{Reason: "work", Body: randomLargeClusterChange(r, cl.s)}
			o := cl.apply(c)
			log = append(log, c)
			warm = append(warm, resultOf(t, cl.s, o))
			if o.Refused != nil {
				refused++
			}

			if r.IntN(2) == 0 { // as a node does some time after it has published a state
				safety.Prepare(cl.s)
			}
		}
		if refused < entries/20 || refused > entries/2 {
			t.Errorf("level %d: %d of %d changes are refused, want plenty of both results", level, refused, entries)
		}

		for i, c := range log {
			caches.Clear()
			o := restarted.apply(c)
			if cold := resultOf(t, restarted.s, o); cold != warm[i] {
				t.Errorf("level %d, entry %d, %+v:\nwith empty caches: %.500s\n with warm caches: %.500s", level, i, c.Body, cold, warm[i])
				break
			}
		}
	}
}

// randomLargeClusterChange returns a random change, for a cluster from startLargeCluster, to something that a cache reads.
func randomLargeClusterChange(r *rand.Rand, s *policy.State) Body {
	oneOf := func(list ...string) string { return list[r.IntN(len(list))] }
	region := oneOf("us", "eu", "ap")
	n := r.IntN(numberedPools)
	controls := keys(s.Controls)

	switch kind := r.IntN(12); {
	case kind < 3:
		return PutObject{Config: policy.Config{Pools: []policy.Pool{numberedPool(n, region, 1+r.IntN(2))}}}
	case kind == 3:
		svc := numberedService(r.IntN(manyServices), n, (n+1)%numberedPools)
		return PutObject{Config: policy.Config{Services: []policy.Service{svc}}}
	case kind == 4:
		minimum := &policy.AtLeast{Capacity: units.Percent(10 + r.IntN(50)), Healthy: r.IntN(3) == 0}
		return PutObject{Config: policy.Config{SafetyRules: []policy.SafetyRule{{Name: "keep", AtLeast: minimum}}}}
	case kind < 7:
		checks := s.Checks()
		check := checks[r.IntN(len(checks))]
		status := []policy.Status{policy.Up, policy.Down}[r.IntN(2)]
		verdict := policy.Verdict{Check: check.ID, Status: status, Ramp: 100, Revision: check.Revision}
		return RecordVerdicts{[]policy.VerdictChange{{Verdict: verdict}}}
	case kind < 9 && len(controls) > 0:
		return DeleteControl{ID: oneOf(controls...)}
	}

	address := "address/" + numberedAddress(n, 0).String()
	target := oneOf(address, address, "region/"+region, fmt.Sprint("pool/p", n), fmt.Sprintf("endpoint/p%d/e0", n))
	return PutControl{Target: target, Action: policy.Drain}
}
