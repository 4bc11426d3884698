package window

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/shipper"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// twoServers returns a state with the endpoints web/a and web/b.
func twoServers() *policy.State {
	s := policy.NewState()
	s.Feature = feature.Evidence
	s.Pools.Set("web", policy.Object[policy.Pool]{Spec: policy.Pool{Name: "web", Endpoints: []policy.Endpoint{
		{Name: "a", Address: netip.MustParseAddr("192.0.2.1")}, {Name: "b", Address: netip.MustParseAddr("192.0.2.2")},
	}}})
	return s
}

// judge returns the verdict on the data of some nodes, which it gathers as Residual.Tails does.
func judge(s *policy.State, q tail.Query, limit tail.Limit, now int64, nodes ...*rateStore) tail.Verdict {
	wanted := seriesFor([]tail.Query{q})
	var parts []tail.Series
	for _, node := range nodes {
		parts = append(parts, node.find(wanted)...)
	}
	return tail.Judge(q, tail.Measure(q, withSilent(mergeSeries(parts), s, wanted), now), limit, tail.Facts{})
}

// The times of a simulation, in Unix seconds.
const (
	drainAt  = 1_800_000_000
	simBegin = drainAt - 90
	simEnd   = drainAt + 70
)

// The faults of a simulated source. In those that are not described for a load, load pull reports nothing.
const (
	sound    = iota
	dies     // it never reports again
	lags     // no node accepts its reports for a while
	stalls   // its process is frozen, and then reads what has piled up
	restarts // it misses some seconds
	replays  // it restarts, and is fed the whole log again
	resets   // the node that has a log's counts restarts; the counter behind a load returns to zero again and again
	partial  // one of its files cannot be read
	faults
)

// A stream is some true traffic, with the source that measures it.
type stream struct {
	target          string
	rate, stays     int // requests per second before the drain, and after it
	leaves, returns int64
	fault           int
	from, to        int64 // of the fault

	log            *shipper.Shipper // nil for a load
	node           int              // to which the log is sent
	read, closedAt int64            // the next second of the log to read, and the end of the last period

	counter int   // the exporter's
	scrapes []int // its values at intervals of 5 s
}

// truth returns the requests in the second t.
func (s *stream) truth(t int64) int {
	if t < s.leaves || t >= s.returns {
		return s.rate
	}
	return s.stays
}

// faultAt returns the fault that the source has in the second t.
func (s *stream) faultAt(t int64) int {
	if t >= s.from && (t < s.to || s.fault == dies) {
		return s.fault
	}
	return sound
}

// readLog passes the lines up to the end of second t to the shipper. To save time, only the first line of each second is
// in a known format.
func (s *stream) readLog(t int64) {
	for ; s.read <= t; s.read++ {
		line := `91.10.3.77 - - [` + time.Unix(s.read, 0).UTC().Format(time.RFC3339) + `] "GET /"`
		for range s.truth(s.read) {
			s.log.Count("access.log", line)
			line = "x"
		}
	}
}

// observe does what meridian observe does at the end of second t.
func (s *stream) observe(t int64, state *policy.State, nodes []*rateStore) {
	fault := s.faultAt(t)
	switch fault {
	case dies, stalls:
		return
	case restarts, replays:
		s.log = &shipper.Shipper{Endpoint: s.log.Endpoint, Source: s.log.Source}
		s.read, s.closedAt = t+1, t+1
		if fault == replays {
			s.log.ExpectReplay()
			s.read = simBegin - 200
		}
		return
	case resets:
		if t == s.from {
			nodes[s.node] = &rateStore{}
			s.node = 1 - s.node
		}
	}

	if fault != partial {
		s.readLog(t)
	}
	s.log.ClosePeriod(time.Unix(s.closedAt, 0), time.Unix(t+1, 0), fault != partial)
	s.closedAt = t + 1

	_ = s.log.Send(func(batch []policy.Observation) error {
		if fault == lags {
			return errors.New("no node answers")
		}
		nodes[s.node].addObservations(state, batch)
		return nil
	})
}

// pull does what Prometheus and meridian load pull do at the end of second t, for a rate over 15 s.
func (s *stream) pull(t int64, state *policy.State) {
	fault := s.faultAt(t)
	s.counter += s.truth(t)
	if fault == resets && (t-s.from)%23 == 0 {
		s.counter = 0
	}
	if t%5 != 0 {
		return
	}

	s.scrapes = append(s.scrapes, s.counter)
	if len(s.scrapes) < 4 || (fault != sound && fault != resets) {
		return
	}

	increase := 0
	for i := len(s.scrapes) - 3; i < len(s.scrapes); i++ {
		increase += s.scrapes[i]
		if s.scrapes[i] >= s.scrapes[i-1] {
			increase -= s.scrapes[i-1]
		}
	}
	state.Loads.Set(s.target, feed.Load{Target: s.target, Value: float64(increase) / 15, At: t * int64(time.Second), MaxAge: units.Duration(15 * time.Second)})
}

// randomStreams returns one or two streams for each endpoint. Traffic that stays is at least 1.6 times the given share,
// because a reset counter hides up to a third of it.
func randomStreams(r *rand.Rand, q tail.Query, share float64) (streams []*stream) {
	for _, e := range q.Endpoints {
		for n := range 1 + r.IntN(2) {
			s := &stream{target: e.ID, rate: 6 + r.IntN(15), leaves: drainAt + r.Int64N(20), returns: simEnd, node: r.IntN(2), read: simBegin, closedAt: simBegin}
			if n == 0 && r.IntN(3) == 0 {
				s.rate <<= r.IntN(10)
			} else {
				s.log = &shipper.Shipper{Endpoint: e.Names[r.IntN(2)], Source: fmt.Sprint("log", n)}
			}

			switch r.IntN(10) {
			case 0, 1:
				s.stays = int(math.Ceil(float64(s.rate) * (1.6*share + math.Pow(r.Float64(), 4))))
			case 2:
				s.returns = drainAt + 20 + r.Int64N(25)
			}
			if r.IntN(2) == 0 {
				s.fault = 1 + r.IntN(faults-1)
				s.from = simBegin + 20 + r.Int64N(simEnd-simBegin-20)
				s.to = s.from + 1 + r.Int64N(70)
			}
			streams = append(streams, s)
		}
	}
	return streams
}

// TestSafeIsNeverFalse drains endpoints whose true traffic is known, while their sources fail at random. The lines of a
// log pass through the shipper of meridian observe and the stores of two nodes, and loads through the state.
func TestSafeIsNeverFalse(t *testing.T) {
	tier.LongWithRace(t, "mostly computes; make test runs it without the detector")
	const (
		blind     = 22 // seconds for which a report counts as fresh, and so may miss traffic that returns
		logDelay  = 6  // seconds in which a sound log shows that traffic has left
		loadDelay = 20 // the same for a load
	)

	runs := uint64(1000)
	if testing.Short() {
		runs = 100
	}

	limit := tail.Limit{Share: 0.1}
	var safeRuns, soundRuns uint64
	for seed := range runs {
		state, nodes := twoServers(), []*rateStore{{}, {}}
		q, _ := state.TailOf(policy.Control{Target: "pool/web", Action: policy.Drain, CreatedAt: drainAt * int64(time.Second)})
		streams := randomStreams(rand.New(rand.NewPCG(seed, 0)), q, limit.Share)

		allSound, due := true, int64(0)
		for _, s := range streams {
			allSound = allSound && s.fault == sound && s.stays == 0 && s.returns == simEnd
			due = max(due, s.leaves+logDelay)
			if s.log == nil {
				due = max(due, s.leaves+loadDelay)
			}
		}

		wasSafe := false
		for now := int64(simBegin); now < simEnd; now++ {
			for _, s := range streams {
				if s.log != nil {
					s.observe(now, state, nodes)
				} else {
					s.pull(now, state)
				}
			}
			for _, node := range nodes {
				for _, log := range node.follow(state) {
					state.Sources.Set(log.ID(), log)
				}
			}

			if now < drainAt || (now%9 != int64(seed%9) && now != due) {
				continue
			}

			v := judge(state, q, limit, now+1, nodes...)
			wasSafe = wasSafe || v.Result == tail.Safe
			if allSound && now >= due && v.Result != tail.Safe {
				t.Fatalf("seed %d: %d s after it was due: %s", seed, now-due, v.Text)
			}

			for _, s := range streams {
				unseen := now >= s.returns && now < s.returns+blind
				if v.Result == tail.Safe && s.truth(now) > 0 && !unseen {
					t.Fatalf("seed %d: safe at %d s, but %s with fault %d has %d of %d requests/s", seed, now-drainAt, s.target, s.fault, s.truth(now), s.rate)
				}
			}
		}

		if wasSafe {
			safeRuns++
		}
		if allSound {
			soundRuns++
		}
	}

	t.Logf("%d runs were safe at some time, and %d had no fault", safeRuns, soundRuns)
	if soundRuns < runs/50 || safeRuns < 2*soundRuns {
		t.Error("too few runs reach the verdict")
	}
}
