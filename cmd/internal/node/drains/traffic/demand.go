package traffic

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

const (
	censusFile     = "census.gz" // in the data directory
	censusInterval = 200 * time.Millisecond
	saveInterval   = 10 * time.Minute
	mergeTimeout   = time.Second
	mergeLifetime  = 2 * time.Second // for how long a merge is reused
)

// Demand keeps this node's census, and merges those of all nodes.
type Demand struct {
	Disabled bool // count no clients; peak loads are still kept
	Edge     bool // merge the nodes' counts only on request, because all edges doing so would cost the square of their number
	State    func() *policy.State
	Compile  func(*policy.State) (*snapshot.Snapshot, error)
	Leading  func() bool // reports whether this node is the leader
	Commit   func(context.Context, change.Body) error
	Yield    func(context.Context) // waits until more urgent work is done; may be nil
	Peers    *rpc.Client
	DNS      *dnsserver.Server
	Dir      *datadir.Dir
	Log      *slog.Logger
	Clock    timing.ClusterClock

	census   census
	observed atomic.Bool // a request has been counted; the first one outdates earlier merges
	drills   drillLoads
	headroom atomic.Pointer[capacity.Report]

	poolsMu  sync.Mutex
	poolsSum uint64
	pools    map[string][]string // subjects, by every name of an endpoint

	mergeMu sync.Mutex
	merges  map[bool]mergedCensus // by whether it is of the week
	recent  atomic.Pointer[mergedCensus]
	wanted  atomic.Bool // Recent has asked for a newer merge
}

// mergedCensus is the cached sum of all nodes' counts.
type mergedCensus struct {
	*capacity.Demand
	at          time.Time
	observed    bool
	retractions uint64
}

// callCensus asks a node for its encoded censusRecord.
var callCensus = peer.Call[censusRequest, []byte]{Name: "census"}

// RegisterHandlers registers the call by which other nodes read this node's census.
func (svc *Demand) RegisterHandlers(port *peer.Port) {
	peer.Handle(port, callCensus, func(_ context.Context, _ string, q censusRequest) ([]byte, error) {
		return svc.census.summary(time.Now(), q.Week).encode()
	})
}

// censusRequest is the body of the census call.
type censusRequest struct {
	Week bool `json:"week"`
}

// Run counts queries and records loads until ctx is done. It loads the saved census first, and saves it at the end.
func (svc *Demand) Run(ctx context.Context) {
	svc.load()
	var sampler *dnsserver.CensusSampler
	if !svc.Disabled {
		sampler = svc.DNS.StartCensus()
	}

	var loadsSum, retractionsSum uint64
	var hour int64
	collect := func() {
		s, now := svc.State(), time.Now()
		clock := svc.Clock.At(s, now)
		svc.drills.record(s, clock)
		c := svc.census.at(now)
		defer c.mu.Unlock()

		if sampler != nil {
			sampler.Drain(func(v dnsserver.CensusSample) { c.queries.add("service/"+v.Service, v.Client, float64(v.Count)) })
		}
		if s.Retractions.Sum() != retractionsSum {
			retractionsSum, loadsSum = s.Retractions.Sum(), 0 // a dropped peak may have covered the current loads
			c.peaks.retract(s, svc.Clock.Lag())
		}
		if s.Loads.Sum() != loadsSum || hourOf(now) != hour {
			loadsSum, hour = s.Loads.Sum(), hourOf(now)
			c.peaks.record(capacity.Peak{At: now.UTC().Truncate(time.Second), Loads: capacity.CurrentLoads(s, clock)})
		}
	}

	var tasks sync.WaitGroup
	tasks.Go(func() {
		for timing.Sleep(ctx, saveInterval); ctx.Err() == nil; timing.Sleep(ctx, saveInterval) {
			svc.save()
		}
	})

	if !svc.Edge {
		tasks.Go(func() { svc.watchHeadroom(ctx) })
		tasks.Go(func() { svc.commitWeights(ctx) })
		tasks.Go(func() {
			_ = timing.Every(ctx, censusInterval, func() {
				if svc.wanted.Swap(false) {
					svc.Merged(ctx, false)
				}
			})
		})
	}

	_ = timing.Every(ctx, censusInterval, collect)
	tasks.Wait()
	collect()
	svc.save()
}

// load restores the saved census. The node works without it.
func (svc *Demand) load() {
	data, err := svc.Dir.Read(censusFile)
	if err == nil && data == nil {
		return
	}

	var r *censusRecord
	if err == nil {
		r, err = decodeCensus(data)
	}
	if err != nil {
		svc.Log.Warn("the saved census cannot be read; starting a new one", "file", svc.Dir.Path(censusFile), "error", err)
		return
	}
	if svc.Disabled {
		r.Requests, r.Queries = nil, nil
	}
	svc.census.restore(time.Now(), r)
}

// save writes the census to the data directory, or removes the file if it is empty. It only logs a failure.
func (svc *Demand) save() {
	r := svc.census.all(time.Now())
	var err error
	if len(r.Requests)+len(r.Queries)+len(r.Peaks) == 0 {
		err = svc.Dir.Remove(censusFile)
	} else if data, e := r.encode(); e != nil {
		err = e
	} else {
		err = svc.Dir.Write(censusFile, data)
	}

	if err != nil {
		svc.Log.Warn("the census cannot be saved; a restart would lose the latest counts", "error", err)
	}
}

// Observe counts the requests in observations, in the hour in which they arrive.
func (svc *Demand) Observe(batch []policy.Observation) {
	if svc.Disabled {
		return
	}

	s := svc.State()
	pools := svc.poolsByName(s)
	c := svc.census.at(time.Now())
	defer c.mu.Unlock()

	for _, o := range batch {
		if o.Client.Bits() <= 0 { // a heartbeat, or a log without clients
			continue
		}

		subjects := pools[o.Endpoint]
		if s.Services.Has(o.Service) {
			subjects = []string{"service/" + o.Service}
		}

		for _, subject := range subjects {
			c.requests.add(subject, o.Client, float64(o.Count)/float64(len(subjects)))
			svc.observed.Store(true)
		}
	}
}

// poolsByName returns the subjects of the pools, by each ID, address and hostname of their endpoints.
func (svc *Demand) poolsByName(s *policy.State) map[string][]string {
	svc.poolsMu.Lock()
	defer svc.poolsMu.Unlock()

	if svc.pools == nil || svc.poolsSum != s.Pools.Sum() {
		svc.pools, svc.poolsSum = map[string][]string{}, s.Pools.Sum()
		for pool, o := range s.Pools.Refs {
			for i := range o.Spec.Endpoints {
				for _, name := range s.ObservableNames(policy.EndpointID(pool, o.Spec.Endpoints[i].Name)) {
					if list := svc.pools[name]; len(list) == 0 || strings.TrimPrefix(list[len(list)-1], "pool/") != pool {
						svc.pools[name] = append(list, "pool/"+pool)
					}
				}
			}
		}
	}

	return svc.pools
}

// Merged returns the sum of all nodes' counts: those that stand for the present, or else the week's with its peak
// loads. It waits at most a second for other nodes.
func (svc *Demand) Merged(ctx context.Context, week bool) *capacity.Demand {
	svc.mergeMu.Lock()
	defer svc.mergeMu.Unlock()

	observed, retractions := svc.observed.Load(), svc.State().Retractions.Sum()
	if m := svc.merges[week]; m.Demand != nil && time.Since(m.at) < mergeLifetime && m.observed == observed && m.retractions == retractions {
		return m.Demand
	}

	d := new(capacity.Demand)
	requests := countTable{}
	queries := countTable{}
	all := peaks{}
	add := func(r *censusRecord) {
		requests.add(r.Requests[0].rows())
		queries.add(r.Queries[0].rows())

		own := peaks{}
		for _, p := range r.Peaks {
			own.record(p)
		}

		own.retract(svc.State(), svc.Clock.Lag()) // the node may be behind
		for _, p := range own.list() {
			all.record(p)
		}
	}

	add(svc.census.summary(time.Now(), week))
	others := find.Nodes(svc.State(), svc.Peers.Self())
	for _, reply := range rpc.Broadcast(context.WithoutCancel(ctx), svc.Peers, others, mergeTimeout, callCensus, censusRequest{week}, nil) {
		if r, err := decodeCensus(reply.Value); err == nil {
			add(r)
		} else {
			d.Missing = append(d.Missing, reply.Node)
		}
	}

	d.Requests = bySubject(requests)
	d.Queries = bySubject(queries)
	d.Peaks = all.list()

	if svc.merges == nil {
		svc.merges = map[bool]mergedCensus{}
	}

	svc.merges[week] = mergedCensus{d, time.Now(), observed, retractions}
	if !week {
		svc.recent.Store(new(svc.merges[week]))
	}
	return d
}

// Recent returns the last result of Merged for the present, or nil if there is none yet. It never waits, so that a hung
// peer cannot delay a scrape. If that result is old, the next call gets a newer one.
func (svc *Demand) Recent() *capacity.Demand {
	m := svc.recent.Load()
	if m == nil || time.Since(m.at) >= refreshInterval {
		svc.wanted.Store(true)
	}
	if m == nil {
		return nil
	}
	return m.Demand
}

// bySubject converts a tally, with each subject's networks in a fixed order.
func bySubject(t countTable) map[string][]capacity.NetworkCount {
	rows := t.rows()
	slices.SortFunc(rows, func(a, b countRow) int { return cmp.Compare(a.network, b.network) })
	m := map[string][]capacity.NetworkCount{}
	for _, r := range rows {
		m[r.subject.Value()] = append(m[r.subject.Value()], capacity.NetworkCount{Network: r.network.prefix(), Count: r.count})
	}
	return m
}
