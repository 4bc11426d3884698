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
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/units"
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
	// Steered returns the names that the cluster steers. It is called only when a redirect leads to another host. Nil: none.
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
	// ExtraRate lowers MaxExtraRate if it is positive.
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

// task holds one check and the track that forms this vantage's opinion of it. The Prober's lock guards it.
type task struct {
	check policy.Check
	job   *job
	track health.Track
	index int           // in Prober.tasks
	group *addressGroup // nil unless the endpoint's addresses have checks of their own
}

// job is one target in the probe schedule. Checks that probe a target in the same way at the same interval share a job,
// and so share its samples. The Prober's lock guards it.
type job struct {
	key         jobKey
	invert      bool          // the monitor treats failure as success
	tasks       []*task       // sorted by check ID; empty once the job is removed
	next        time.Time     // of the next probe; its phase never drifts
	spreadShare float64       // if positive, the next probe is an early first one; the job's share of the interval
	urgent      bool          // it has a new address, whose first probe is due at once
	running     bool          // a scheduled probe is in flight
	hungSince   time.Time     // when that probe was found to have outlived its timeout; zero if it was not
	needed      int           // failures until all its checks vote down; see countNeeded
	replied     bool          // the last probe got a reply
	discarded   bool          // the last probe's result was discarded
	defect      *defect       // that the last probe met, or nil
	waiting     *jobQueue     // where it is in the backlog, or nil
	lastTurn    time.Duration // when it last left the backlog, from Prober.Base
	lastStart   time.Duration // of the latest probe that counts towards rise and fall
	lastPassed  time.Duration // start of the latest such probe that succeeded
	recheck     recheck
	recent      recentSamples
	notes       probeNotes
	order       sampleOrder

	confirm    *confirmation             // nil unless the monitor sets confirm
	deadline   atomic.Pointer[time.Time] // by when the scheduled probe in flight should have finished, or nil
	onSampleMu sync.Mutex                // keeps OnSample calls in order; lock it before the Prober's lock
}

// jobKey holds the settings that checks must have in common to share a job.
type jobKey struct {
	probe     uint64 // from policy.ProbeKeys; covers the target and the request
	otherHost string
	monitor.Sharing
}

// replyCounts counts the targets that have a sample, and those whose last probe got a reply (ok). It ignores probes
// that were not sent, and unanswered probes of inverted monitors.
type replyCounts struct{ sampled, ok int }

// add adds n to the counts that apply to the job's last sample. Pass -1 to remove the job.
func (c *replyCounts) add(j *job, n int) {
	s, ok := j.recent.last()
	if !ok || s.Refused || (j.invert && !j.replied) { // an inverted monitor expects silence, so it proves nothing
		return
	}
	c.sampled += n
	if j.replied {
		c.ok += n
	}
}

// New returns a Prober without checks. It fails if one of its metrics is already registered.
func New(cfg Config) (*Prober, error) {
	if cfg.Concurrency <= 0 {
		cfg.Concurrency = cmp.Or(int(min(pace.MaxOpenFiles()/2, 4*DefaultConcurrency)), DefaultConcurrency)
	}
	if cfg.ExtraRate <= 0 || cfg.ExtraRate > MaxExtraRate {
		cfg.ExtraRate = MaxExtraRate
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

// Changed returns a channel that fires when an opinion's status or replication status changes, and at the first failure
// of a check with confirm. Changes are coalesced until the channel is read.
func (p *Prober) Changed() <-chan struct{} { return p.changed }

// Report returns all of this vantage's opinions, sorted by check ID. A check whose probe hangs is unknown. The caller
// owns the result.
func (p *Prober) Report() policy.Report {
	r := p.buildReport()
	if twin := p.outage.prober.Load(); twin != nil {
		simulated := twin.buildReport().Opinions
		r.Opinions = append(r.Opinions, simulated[:min(len(simulated), max(0, policy.MaxOpinions-len(r.Opinions)))]...)
	}

	// Call Abstaining last, so that it sees the samples behind the opinions, and without the lock, because References
	// calls Answers.
	r.Abstaining = p.cfg.Abstaining() || p.cfg.Paused() != nil
	return r
}

// buildReport returns the current opinions under a new sequence number. It leaves Abstaining unset.
func (p *Prober) buildReport() policy.Report {
	defer p.lockFor("writing a report")()
	p.seq++
	r := policy.Report{Vantage: p.cfg.Vantage, Boot: p.cfg.Boot, Seq: p.seq, Opinions: make([]policy.Opinion, len(p.tasks))}
	for i, t := range p.tasks {
		if t.job.isOutdated() {
			r.Opinions[i] = health.Track{}.Opinion(t.check)
			continue
		}

		r.Opinions[i] = t.track.Opinion(t.check)
		r.Opinions[i].Failures = p.rates.Opinion(i)
		if o := &r.Opinions[i]; o.Status == policy.Up && p.isLossyAddress(t) {
			o.Status, o.Against = policy.Down, 0
			o.Cause = cmp.Or(o.Cause, monitor.CauseOther)
		}
	}
	return r
}

// findTask returns the task of a check, or nil. The lock must be held.
func (p *Prober) findTask(check string) *task {
	i, ok := slices.BinarySearchFunc(p.tasks, check, func(t *task, id string) int { return strings.Compare(t.check.ID, id) })
	if !ok {
		return nil
	}
	return p.tasks[i]
}

// ReplyCounts returns how many targets have been probed, and how many of them replied to their last probe, healthy or not.
// It ignores probes that were not sent, and unanswered probes of inverted monitors.
func (p *Prober) ReplyCounts() (sampled, ok int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.replies.sampled, p.replies.ok
}

// runProbe runs a due probe and records its sample.
func (p *Prober) runProbe(ctx context.Context, d dueProbe) {
	p.pacer.Watch()
	blind := p.cfg.Abstaining()
	began := time.Now()
	timeout := time.Duration(d.check.Monitor.Timeout)
	trace := Trace{extraTime: p.extraTime(timeout, began)}
	if !d.extra {
		limit := 2*timeout + trace.extraTime // Unanswered may probe too
		if p.cfg.Lookups != nil {
			limit += lookupTimeout
		}
		d.job.deadline.Store(new(began.Add(limit)))
	}

	s := p.rawSample(ctx, d.check, &trace)
	if ctx.Err() != nil {
		return // the node is stopping, so the sample is meaningless
	}
	if p.isSpoiled(&s, &d.check.Monitor, &trace, began) {
		p.discard(d, time.Now())
		return
	}

	s.Blind = blind // the network may have returned since, too late for this probe
	s.Started = int64(began.Sub(p.base))
	reply := gotReply(&s, &d.check.Monitor)
	s = applyInvert(s, &d.check.Monitor)
	p.metrics.observe(kindOf(d.check.Monitor), s)
	p.recordEvidence(d, s, reply, trace.defect)

	// Call these two after the reply counts include the sample, which may decide the outcome, and without the lock, because
	// References reads the reply counts.
	if !reply && p.cfg.Unanswered != nil {
		p.cfg.Unanswered(ctx)
	}

	s.Blind = s.Blind || p.cfg.Abstaining()
	p.applySample(d, s, time.Now())
}

// sample probes a check once, and applies the monitor's invert setting.
func (p *Prober) sample(ctx context.Context, check policy.Check, trace *Trace) policy.Sample {
	return applyInvert(p.rawSample(ctx, check, trace), &check.Monitor)
}

// rawSample is like sample, but ignores invert.
func (p *Prober) rawSample(ctx context.Context, check policy.Check, trace *Trace) policy.Sample {
	run := p.cfg.Kinds[kindOf(check.Monitor)]
	if run == nil {
		return policy.Sample{Refused: true, Cause: monitor.CauseNotSent, Error: "not probed: this version does not support the monitor's type"}
	}

	t := p.newTarget(check, trace)
	lookup := units.Duration(t.lookUpAhead(ctx))
	limited, cancel := context.WithTimeout(ctx, time.Duration(check.Monitor.Timeout)+t.Trace.extraTime)
	defer cancel()

	s := run(limited, *t)
	s.Took += lookup
	s.Phases.DNS += lookup
	return s
}

// newTarget returns the Target for one probe of a check. trace may be nil.
func (p *Prober) newTarget(check policy.Check, trace *Trace) *Target {
	t := &Target{
		Check: check, Guard: p.cfg.Guard, Secret: p.cfg.Secret, Resolver: p.cfg.Resolver, Roots: p.cfg.Roots,
		Exec: p.cfg.Exec, Trace: trace, PEMs: &p.pems, prober: p,
	}
	if trace == nil {
		t.Trace = new(Trace)
	}
	if p.cfg.Lookups != nil {
		t.lookups = p.cfg.Lookups()
		t.Resolver = t.lookups.Resolver()
	}
	return t
}

// applyInvert swaps success and failure if the monitor is inverted.
func applyInvert(s policy.Sample, m *monitor.Monitor) policy.Sample {
	if m.Invert && !s.Refused {
		s.OK = !s.OK
		s.Cause = monitor.CauseNone
		s.Detail = 0
		s.Error = ""
		if !s.OK {
			s.Cause = monitor.CauseContent
			s.Error = "the target responds, and the monitor is inverted"
		}
	}
	return s
}

// opinionUpdate is the effect of a sample on one check, to be passed to OnSample.
type opinionUpdate struct {
	check         string
	before, after policy.Opinion
}

// recordEvidence adds a sample to a job's evidence and to the reply counts.
func (p *Prober) recordEvidence(d dueProbe, s policy.Sample, replied bool, met *defect) {
	defer p.lockFor("recording the result of a probe")()

	j := d.job
	if len(j.tasks) == 0 || d.overtaken() {
		return
	}

	j.defect = met
	j.discarded = false
	p.replies.add(j, -1)
	j.recent, j.replied = j.recent.add(s), replied
	p.replies.add(j, 1)
	p.logMassFailure()
}

// applySample updates the opinions of all checks of a job, calls OnSample for each, and marks a scheduled probe as
// finished.
func (p *Prober) applySample(d dueProbe, s policy.Sample, now time.Time) {
	j := d.job

	j.onSampleMu.Lock()
	defer j.onSampleMu.Unlock()

	for _, n := range p.updateTracks(d, s, now) {
		p.cfg.OnSample(n.check, s, n.before, n.after)
	}

	if !d.extra {
		p.mu.Lock()
		p.finishProbe(j)
		p.mu.Unlock()
	}
}

// updateTracks adds a sample to a job's tracks, starts the confirmations that a failure calls for, and returns the
// updates for OnSample.
func (p *Prober) updateTracks(d dueProbe, s policy.Sample, now time.Time) (updates []opinionUpdate) {
	defer p.lockFor("counting the result of a probe")()

	j := d.job
	p.measure(d, &s)
	if d.recheck {
		p.finishRecheck(d, !s.OK, now)
	}
	if d.rateOnly || d.overtaken() || (j.confirm != nil && !j.confirm.Finish(d.at, &s)) {
		return nil
	}
	if s.OK {
		j.lastPassed = time.Duration(d.at)
	}

	suspected := map[string]bool{} // regions
	for _, t := range j.tasks {
		before := t.track.Opinion(t.check)
		if d.extra && !d.recheck && before.Status == policy.Down {
			continue // a confirmation does not hasten a recovery
		}

		t.track = t.track.Next(s, t.check.Monitor)
		after := t.track.Opinion(t.check)
		suspects := j.confirm != nil && health.StartedFailing(&before, &after)
		if suspects {
			suspected[t.check.Region] = true
		}
		if suspects || before.Status != after.Status || before.Standing != after.Standing {
			signal(p.changed)
		}

		if g := t.group; g != nil { // OnSample hears only of the endpoint
			before = g.endpoint.track.Opinion(g.endpoint.check)
			p.followBest(g)
			if g.best != t {
				continue
			}
			t, after = g.endpoint, g.endpoint.track.Opinion(g.endpoint.check)
		}
		if p.cfg.OnSample != nil {
			updates = append(updates, opinionUpdate{t.check.ID, before, after})
		}
	}

	if j.confirm != nil {
		p.confirms.countNeeded(j)
		p.enqueueExtra(j, now)
	}

	p.suspectRegions(suspected, now)
	return updates
}

// logMassFailure logs when most targets stop replying, which suggests a fault at this vantage (I-08), and again when
// they recover.
func (p *Prober) logMassFailure() {
	const minTargets = 4 // with fewer targets, most can plausibly fail together
	failing := p.replies.sampled - p.replies.ok
	most := p.replies.sampled >= minTargets && 2*failing > p.replies.sampled
	if most == p.massFailure {
		return
	}

	p.massFailure = most
	if most {
		p.cfg.Log.Warn("most targets fail from here; if other nodes see them up, check this node's network", "failing", failing, "probed", p.replies.sampled)
		return
	}
	p.cfg.Log.Info("most targets answer again", "failing", failing, "probed", p.replies.sampled)
}

// signal sends on a channel of capacity one, unless a signal is already pending.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
