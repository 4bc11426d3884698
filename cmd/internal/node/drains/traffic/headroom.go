package traffic

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

const (
	refreshInterval = time.Minute // how often results follow the census alone
	// restFactor is how many times as long as a computation took a loop waits before the next, which bounds its CPU use.
	restFactor = 20
	// loadRestFactor is like restFactor for new loads, which arrive every few seconds even if nothing happens.
	loadRestFactor = 200
)

// repeat calls do until ctx is done: soon after the key of the state changes, and otherwise every refreshInterval. If do
// returns false, it is called again soon.
func repeat[K comparable](ctx context.Context, state func() *policy.State, keyOf func(*policy.State) K, do func(*policy.State) bool) {
	var last K
	var at time.Time
	var rest time.Duration
	done := false
	_ = timing.Every(ctx, time.Second/2, func() {
		s := state()
		if since := time.Since(at); since < rest || (done && keyOf(s) == last && since < refreshInterval) {
			return
		}
		start := time.Now()
		last, done = keyOf(s), do(s)
		at, rest = time.Now(), min(restFactor*time.Since(start), refreshInterval)
	})
}

// layoutKey changes with everything in a state that decides how clients are classified.
func layoutKey(s *policy.State) [6]uint64 {
	return [6]uint64{s.Services.Sum(), s.Templates.Sum(), s.Pools.Sum(), s.Regions.Sum(), s.Places.Sum(), s.SafetyRules.Sum()}
}

// watchHeadroom keeps the forecasts behind the metrics up to date until ctx is done.
func (svc *Demand) watchHeadroom(ctx context.Context) {
	var loads, sheds uint64
	var loadsDue time.Time
	key := func(s *policy.State) [2][6]uint64 {
		if !time.Now().Before(loadsDue) {
			loads, sheds = s.Loads.Sum(), s.Sheds.Sum()
		}
		return [2][6]uint64{layoutKey(s), {loads, sheds, s.Controls.Sum(), s.Verdicts.Sum()}}
	}

	var demand *capacity.Demand
	var merged time.Time
	repeat(ctx, svc.State, key, func(s *policy.State) bool {
		var report *capacity.Report
		defer func() { svc.headroom.Store(report) }()

		if !capacity.Declared(s) {
			return true
		}

		if svc.Yield != nil {
			svc.Yield(ctx)
			s = svc.State()
		}

		snap, err := svc.Compile(s)
		if err != nil { // it has a metric of its own
			return true
		}
		if time.Since(merged) >= refreshInterval/4 {
			demand, merged = svc.Merged(ctx, false), time.Now()
		}

		began := time.Now()
		report, _ = snap.Compare(snap, demand).Losses(snapshot.LossQuery{Now: svc.Clock.Now(snap.State)}) // only bad arguments fail
		loadsDue = time.Now().Add(min(loadRestFactor*time.Since(began), refreshInterval))
		return true
	})
}

var (
	headroomDesc = prometheus.NewDesc("meridian_capacity_headroom_ratio",
		"The smallest unused share of any capacity after the loss of any one region or provider. "+
			"Below 0, such a loss would overload another place (-0.4 means by 40%), or leave clients with nowhere to go (-0.1 or lower for 10% of them, and -1 for all). "+
			"Absent if no loss can be predicted.", nil, nil)
	unknownDesc = prometheus.NewDesc("meridian_capacity_unknown_losses",
		"Regions and providers whose loss cannot be predicted, because a load or capacity is missing. Absent if no capacity is configured.", nil, nil)
)

// Describe implements [prometheus.Collector].
func (svc *Demand) Describe(ch chan<- *prometheus.Desc) {
	ch <- headroomDesc
	ch <- unknownDesc
}

// Collect implements [prometheus.Collector].
func (svc *Demand) Collect(ch chan<- prometheus.Metric) {
	report := svc.headroom.Load()
	if report == nil {
		return
	}

	var worst *float64
	unknown := 0.0
	for _, f := range report.Losses {
		headroom := f.Headroom
		if f.Stranded > 0 && (headroom == nil || *headroom > -f.Stranded) {
			headroom = new(-f.Stranded)
		}
		if headroom != nil && (worst == nil || *headroom < *worst) {
			worst = headroom
		}
		if f.Headroom == nil && f.Moved > 0 {
			unknown++
		}
	}

	ch <- prometheus.MustNewConstMetric(unknownDesc, prometheus.GaugeValue, unknown)
	if worst != nil {
		ch <- prometheus.MustNewConstMetric(headroomDesc, prometheus.GaugeValue, *worst)
	}
}
