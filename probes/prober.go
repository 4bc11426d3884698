package probes

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"log/slog"
	mathrand "math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/probes/internal/pace"
	"github.com/meridian-gtm/meridian/probes/internal/trust"
)

// Config configures a Prober. Fields without a stated default must be set.
type Config struct {
	Vantage string // this node's member ID, for reports
	Guard   Guard  // the zero Guard allows only public addresses

	// Exec maps the command names that exec monitors may use to programs (Target.Exec).
	Exec map[string]string
	// Secret returns a credential by name. If it is nil, checks that need one are not probed.
	Secret func(name string) (string, error)
	// Abstaining reports whether the vantage abstains; use References.Abstaining. Nil: never.
	Abstaining func() bool
	// Unanswered is called after a probe that got no reply, before Abstaining decides whether it counts:
	// References.TryStandbys. It may be nil.
	Unanswered func(context.Context)
	// Paused returns why the owner is delaying Run, or nil. Meanwhile reports abstain and Now fails. Nil: never.
	Paused func() error
	// OnSample, if set, is called with every sample that counted, in order for each check, and with the opinion before
	// and after it. Sample.Started counts from Prober.Base. A slow call delays only that target.
	OnSample func(check string, s policy.Sample, before, after policy.Opinion)
	// Address is the vantage's own IP address. The error of a probe that leaves from another one names that.
	Address netip.Addr
	// Steered returns the names that the cluster steers. Only probes of hostnames and redirects call it. Nil: none.
	Steered func() *policy.SteeredNames
	// Lookups returns the name lookups for one probe, in place of Resolver. If it is nil, every failed lookup counts
	// against the target.
	Lookups func() Lookups
	// SilentResolvers returns the addresses of the resolvers behind Lookups that do not answer. It may be nil.
	SilentResolvers func() []string
	// Concurrency limits how many probes run at once; the others wait. The default is half of the files that the process
	// may have open, up to four times DefaultConcurrency, which bounds the memory of probes that hang.
	Concurrency int
	// Batch is about how many scheduled probes may start together, if that delays none by over a fiftieth of its interval.
	// Waking an idle core for each one would cost nearly as much as the probe. The default is to delay none.
	Batch int
	// ExtraRate lowers health.MaxExtraRate if it is positive.
	ExtraRate int
	Log       *slog.Logger          // nil: no log
	Registry  prometheus.Registerer // nil: no metrics

	// Test hooks; leave them zero in production.
	Resolver *net.Resolver   // nil: the system's configuration
	Roots    *x509.CertPool  // nil: the system's
	Kinds    map[string]Kind // nil: Kinds()
	Rand     func() float64  // in [0, 1); nil: math/rand/v2
	Boot     uint64          // identifies this run in reports; 0: random
}

// DefaultConcurrency limits concurrent probes where the limit on open files is unknown.
const DefaultConcurrency = 2048

// maxFirstDelay bounds the wait before the first probe of a target that is rarely probed, so that a new endpoint is not
// unknown for an hour.
const maxFirstDelay = 30 * time.Second

// Prober probes every check of a configuration, each at its own interval, and
// holds this vantage's opinions. Its methods may be called at any time, also
// before and after Run.
type Prober struct {
	cfg     Config
	base    time.Time
	metrics *metrics
	pacer   *pace.Pacer
	running atomic.Int64  // probes, each of which holds one of Config.Concurrency slots
	wake    chan struct{} // the schedule has changed
	changed chan struct{}

	mu          sync.Mutex
	seq         uint64
	tasks       []*task // sorted by check ID
	jobs        map[jobKey]*job
	schedule    schedule
	slack       time.Duration // how long a job that is due waits for others, to start with them
	backlog     backlog
	load        loadMeter
	confirms    confirmScheduler
	rechecks    jobQueue // by the earliest time at which each probe may start
	rates       rateMeter
	replies     replyCounts
	massFailure bool

	outage   outageSimulation
	stalls   stallTracker
	onDemand onDemandLimiter
	pems     PEMCache
	bundle   trust.Bundle
	chains   trust.Cache
}

// New returns a Prober without checks. It fails if one of its metrics is already registered.
func New(cfg Config) (*Prober, error) {
	if cfg.Concurrency <= 0 {
		cfg.Concurrency = cmp.Or(int(min(pace.MaxOpenFiles()/2, 4*DefaultConcurrency)), DefaultConcurrency)
	}
	if cfg.ExtraRate <= 0 || cfg.ExtraRate > health.MaxExtraRate {
		cfg.ExtraRate = health.MaxExtraRate
	}
	if cfg.Abstaining == nil {
		cfg.Abstaining = func() bool { return false }
	}
	if cfg.Paused == nil {
		cfg.Paused = func() error { return nil }
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Resolver == nil {
		cfg.Resolver = &net.Resolver{PreferGo: true}
	}
	if cfg.Kinds == nil {
		cfg.Kinds = Kinds()
	}
	if cfg.Rand == nil {
		cfg.Rand = mathrand.Float64
	}

	if cfg.Boot == 0 {
		var b [8]byte
		_, _ = rand.Read(b[:]) // crashes rather than fail
		cfg.Boot = binary.BigEndian.Uint64(b[:]) | 1
	}

	p := &Prober{
		cfg: cfg, base: time.Now(), pacer: pace.New(),
		wake: make(chan struct{}, 1), changed: make(chan struct{}, 1), jobs: map[jobKey]*job{},
	}
	p.metrics = newMetrics(cfg.Kinds, p)
	if cfg.Registry != nil {
		if err := p.metrics.register(cfg.Registry); err != nil {
			return nil, errors.New("probes: metrics: " + err.Error())
		}
	}

	return p, nil
}

// Base returns the time from which Sample.Started counts. It carries the monotonic clock.
func (p *Prober) Base() time.Time { return p.base }

// signal sends on a channel of capacity one, unless a signal is already pending.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
