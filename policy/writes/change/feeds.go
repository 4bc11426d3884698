package change

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

const (
	// MaxMeasured is the most measurements or loads that one change can carry.
	MaxMeasured = 10_000
	// maxExpired limits the subjects that one ExpireMeasured removes, so that it never delays the log for long.
	maxExpired = 10_000
	// MaxSamples is the largest count of samples that is kept.
	MaxSamples = 1_000_000
)

// PutLatency atomically records measured round-trip times. Each replaces the value for its subject and region, and
// other values stay. A pointer in a rejection identifies the item ("/measurements/2/region").
type PutLatency struct {
	Measurements []Measurement  `json:"measurements"`
	MaxAge       units.Duration `json:"maxAge,omitempty"` // for all the measurements; default feed.DefaultLatencyAge
}

// Measurement is the round-trip time from a group of clients to a region. One with only a subject deletes that subject.
type Measurement struct {
	Subject string  `json:"subject"` // the clients, in the form of feed.ParseLatencySubject
	Region  string  `json:"region,omitempty"`
	Ms      float64 `json:"ms,omitempty"`
	Samples int     `json:"samples,omitempty"` // default 1
}

// scopes returns the IDs of the measured regions.
func (b PutLatency) scopes(_, _ *policy.State) (list []string) {
	for _, m := range b.Measurements {
		if m.Region == "" { // this deletes the subject in every region
			list = append(list, "latency/"+m.Subject)
		} else {
			list = append(list, "region/"+m.Region)
		}
	}
	return list
}

func (b PutLatency) apply(tx *txn) error {
	return b.store(tx, false)
}

// RecordBeacons is like [PutLatency] for the times that clients measured. They steer only together with those of other
// networks, and never replace a time that an operator set.
type RecordBeacons struct {
	Measurements []Measurement `json:"measurements"`
}

func (b RecordBeacons) apply(tx *txn) error {
	return PutLatency{Measurements: b.Measurements}.store(tx, true)
}

// store validates and stores the measurements.
func (b PutLatency) store(tx *txn, beacon bool) error {
	var p apierr.Problems
	checkCount(&p, "/measurements", len(b.Measurements))
	if b.MaxAge != 0 {
		checkAge(&p, "/maxAge", b.MaxAge, feed.MaxLatencyAge)
	}

	type place struct{ subject, region string }
	seen := make(map[place]int, len(b.Measurements))
	for i, m := range b.Measurements {
		at := fmt.Sprintf("/measurements/%d", i)
		subject, err := feed.ParseLatencySubject(m.Subject)
		switch {
		case m.Subject == "":
			p.Add(at, "a latency measurement must say which clients it is for: set exactly one of client (a network), country or asn")
		case err != nil:
			p.Add(at, "%v", err)
		}

		before := len(p)
		key := subject.String()
		gone := m.Region == "" && m.Ms == 0 && m.Samples == 0
		if !gone {
			tx.checkMeasurement(&p, at, m)
		}
		if err != nil || len(p) > before {
			continue
		}
		if j, ok := seen[place{key, m.Region}]; ok {
			p.Add(at, "this request has two latency measurements for clients %s and region %q; the first is at /measurements/%d; send only one for each client group and region", key, m.Region, j)
			continue
		}

		seen[place{key, m.Region}] = i
		if gone {
			tx.Latencies.Delete(key)
			continue
		}

		l, _ := tx.Latencies.Get(key)
		if old, ok := l.Region(m.Region); ok && beacon && !old.FromBeacons() {
			continue
		}

		l.Subject = key
		l = l.With(feed.RTT{Region: m.Region, Ms: m.Ms, At: tx.Clock, Samples: max(1, m.Samples), MaxAge: b.MaxAge, Beacon: beacon})
		if len(l.Regions) > feed.MaxLatencyRegions {
			p.Add(at, "%s would have %d regions; the limit is %d", key, len(l.Regions), feed.MaxLatencyRegions)
			continue
		}
		tx.Latencies.Set(key, l)
	}

	if n := tx.Latencies.Len(); n > feed.MaxLatencies && n > tx.base.Latencies.Len() {
		p.Add("/measurements", "there would be latencies for %d client groups, but the limit is %d; measure wider networks, or delete some", n, feed.MaxLatencies)
	}

	tx.outcome.Revision = tx.Revision
	return p.Err("the latencies are not valid; nothing was changed")
}

// checkMeasurement adds a problem to p for an unknown region, or a round-trip time or sample count out of range.
func (tx *txn) checkMeasurement(p *apierr.Problems, at string, m Measurement) {
	if !tx.Regions.Has(m.Region) {
		p.Add(at+"/region", "%s", NoRegion(tx.State, m.Region))
	}
	if err := feed.CheckRTT(m.Ms); err != nil {
		p.Add(at+"/ms", "%v", err)
	}
	if m.Samples < 0 || m.Samples > MaxSamples {
		p.Add(at+"/samples", "the number of samples must be between 0 and %d, not %d", MaxSamples, m.Samples)
	}
}

// NoRegion returns the error text for an unknown region, with a list of some that exist.
func NoRegion(s *policy.State, name string) string {
	var known []string
	for n := range s.Regions.All {
		known = append(known, n)
		if len(known) == 8 {
			known = append(known, "…")
			break
		}
	}

	if len(known) == 0 {
		return fmt.Sprintf("there is no region %q; the configuration has none yet", name)
	}
	return fmt.Sprintf("there is no region %q; there are %s", name, strings.Join(known, ", "))
}

// PutLoad atomically records the load of regions, pools, endpoints or services. A pointer in a rejection identifies the
// item ("/loads/2/value").
type PutLoad struct {
	Loads []TargetLoad `json:"loads"`
}

// TargetLoad is the reported load of one target.
type TargetLoad struct {
	Target string         `json:"target"`
	Value  *float64       `json:"value"`
	MaxAge units.Duration `json:"maxAge,omitempty"` // default feed.DefaultLoadAge
}

// scopes returns the targets of the loads.
func (b PutLoad) scopes(_, _ *policy.State) (list []string) {
	for _, l := range b.Loads {
		list = append(list, l.Target)
	}
	return list
}

func (b PutLoad) apply(tx *txn) error {
	var p apierr.Problems
	checkCount(&p, "/loads", len(b.Loads))
	seen := make(map[string]int, len(b.Loads))
	for i, l := range b.Loads {
		at := fmt.Sprintf("/loads/%d", i)
		before := len(p)
		target, err := tx.loadTarget(l.Target)
		if err != nil {
			p.Add(at+"/target", "%v", err)
		} else if j, ok := seen[target]; ok {
			p.Add(at+"/target", "this request has two load values for %s; the first is at /loads/%d; send only one for each target", target, j)
		}

		if l.Value == nil {
			p.Add(at+"/value", `the value is missing; set the field "value" to the target's current load`)
		} else if err := feed.CheckLoad(*l.Value); err != nil {
			p.Add(at+"/value", "%v", err)
		}

		if l.MaxAge == 0 {
			l.MaxAge = feed.DefaultLoadAge
		}

		checkAge(&p, at+"/maxAge", l.MaxAge, feed.MaxLoadAge)
		if len(p) > before {
			continue
		}

		seen[target] = i
		tx.Loads.Set(target, feed.Load{Target: target, Value: *l.Value, At: tx.Clock, MaxAge: l.MaxAge})
		tx.Sources.Delete(feed.Source{Target: target, Load: true}.ID()) // it is no longer silent
	}

	if n := tx.Loads.Len(); n > feed.MaxLoads && n > tx.base.Loads.Len() {
		p.Add("/loads", "the cluster would have to store the reported loads of %d targets; the limit is %d, so report the load of fewer targets", n, feed.MaxLoads)
	}

	tx.outcome.Revision = tx.Revision
	return p.Err("the loads are not valid; nothing was changed")
}

// loadTarget returns the canonical ID of a load's target, or an error if the target does not exist. Every configuration
// object has a numeric ID, so it looks there.
func (tx *txn) loadTarget(id string) (string, error) {
	if err := feed.CheckLoadTarget(id); err != nil {
		return "", err
	}

	if name, ok := strings.CutPrefix(id, "service/"); ok {
		if n, err := dnszone.ParseName(name); err == nil {
			id = "service/" + n.String()
		}
	}

	if !tx.IDs.Has(id) {
		kind, _, _ := strings.Cut(id, "/")
		return "", message.Errorf("there is no %s; list them with meridian get %ss", id, strings.Replace(kind, policy.TargetEndpoint, policy.TargetPool, 1))
	}
	return id, nil
}

// checkCount validates that a list has between 1 and MaxMeasured items.
func checkCount(p *apierr.Problems, at string, n int) {
	switch {
	case n == 0:
		p.Add(at, "the list is empty; send at least one measurement")
	case n > MaxMeasured:
		p.Add(at, "the list has %d items; the limit is %d per request, so send them in several requests", n, MaxMeasured)
	}
}

// checkAge validates that a maximum age is between feed.MinMeasuredAge and limit.
func checkAge(p *apierr.Problems, at string, age, limit units.Duration) {
	if age < feed.MinMeasuredAge || age > limit {
		p.Add(at, "a maximum age must be between %v and %v, not %v", feed.MinMeasuredAge, limit, age)
	}
}

// ExpireMeasured deletes the latencies and loads that are past their maximum age at the change's clock, and marks such
// signals as stale. It deletes a bounded number, and leaves the rest to the next one.
type ExpireMeasured struct{}

func (b ExpireMeasured) apply(tx *txn) error {
	var old []string
	for target, l := range tx.Loads.All {
		if l.ExpiresAt() <= tx.Clock {
			old = append(old, target)
		}
	}

	for _, target := range old { // there are never more than MaxLoads
		tx.expireLoad(target)
	}

	tx.markStaleSignals()
	tx.filterRTTs(maxExpired, func(r feed.RTT) bool { return r.ExpiresAt() > tx.Clock })
	return nil
}

// MeasurementsExpired reports whether ExpireMeasured would change anything at the time now on the state's clock.
func MeasurementsExpired(s *policy.State, now int64) bool {
	for _, v := range s.Signals.All {
		if v.StaleAt() <= now && !v.Stale {
			return true
		}
	}

	for _, l := range s.Loads.All {
		if l.ExpiresAt() <= now {
			return true
		}
	}

	for _, l := range s.Latencies.All {
		for i := range l.Regions {
			if l.Regions[i].ExpiresAt() <= now {
				return true
			}
		}
	}
	return false
}

// filterRTTs deletes the round-trip times that keep rejects, from at most limit subjects. It deletes subjects that are
// left without any.
func (tx *txn) filterRTTs(limit int, keep func(feed.RTT) bool) {
	var touched []feed.Latency
	for _, l := range tx.Latencies.All {
		if !slices.ContainsFunc(l.Regions, func(r feed.RTT) bool { return !keep(r) }) {
			continue
		}
		l.Regions = slices.DeleteFunc(slices.Clone(l.Regions), func(r feed.RTT) bool { return !keep(r) })
		touched = append(touched, l)
		if len(touched) == limit {
			break
		}
	}

	for _, l := range touched {
		if len(l.Regions) == 0 {
			tx.Latencies.Delete(l.Subject)
		} else {
			tx.Latencies.Set(l.Subject, l)
		}
	}
}

// dropOrphanMeasured deletes the latencies of regions, and the loads and sources of targets, that are no longer
// configured. It scans all subjects only if a region was deleted.
func (tx *txn) dropOrphanMeasured(before *policy.State) {
	tx.dropOrphanSources(before)

	var gone []string
	for target := range tx.Loads.All {
		if !tx.IDs.Has(target) {
			gone = append(gone, target)
		}
	}

	for _, target := range gone {
		tx.Loads.Delete(target)
	}

	gone = nil
	for name := range before.Regions.All {
		if !tx.Regions.Has(name) {
			gone = append(gone, name)
		}
	}

	if len(gone) > 0 {
		tx.filterRTTs(feed.MaxLatencies, func(r feed.RTT) bool { return !slices.Contains(gone, r.Region) })
	}
}
