package change

import (
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

const (
	retractionLife = 8 * 24 * time.Hour // longer than any node keeps a peak load
	maxRetractions = 1000
)

// RememberLogs records that access logs or sidecars have reported on endpoints. The node that received their reports
// proposes it. Those whose endpoint does not exist, and those beyond feed.MaxSources, are left out.
type RememberLogs struct {
	Logs []feed.Source `json:"logs"`
}

// level returns the feature level that the change needs.
func (b RememberLogs) level() int {
	if slices.ContainsFunc(b.Logs, func(s feed.Source) bool { return s.Sidecar }) {
		return feature.Sidecars
	}
	return feature.Evidence
}

func (b RememberLogs) apply(tx *txn) error {
	endpoints := tx.EndpointsByName()
	for _, log := range b.Logs {
		source := feed.Source{Target: log.Target, Log: log.Log, Sidecar: log.Sidecar}
		if endpoints[source.Target] != nil && tx.Sources.Len() < feed.MaxSources {
			tx.Sources.Set(source.ID(), source)
		}
	}
	return nil
}

// ForgetSource makes the cluster forget an access log, a load, or a sidecar with its logs, until it reports again.
type ForgetSource struct {
	ID string `json:"id"`
}

func (b ForgetSource) apply(tx *txn) error {
	source, ok := tx.KnownSource(b.ID)
	if !ok {
		return apierr.Errorf(apierr.NotFound, "there is no source %q; list them with meridian get sources", b.ID)
	}

	tx.bumpRevision()
	tx.Sources.Delete(b.ID)
	if source.Load {
		tx.Loads.Delete(source.Target)
	}
	if source.Sidecar {
		tx.forgetSidecarLogs(source.Target)
	}
	return nil
}

// forgetSidecarLogs forgets the logs that the sidecar of a server has reported.
func (tx *txn) forgetSidecarLogs(server string) {
	for id, source := range tx.base.Sources.All {
		if source.Target == server && source.IsSidecarLog() {
			tx.Sources.Delete(id)
		}
	}
}

// scopes returns the objects on which the source reports.
func (b ForgetSource) scopes(s, _ *policy.State) []string {
	source, ok := s.KnownSource(b.ID)
	switch {
	case !ok:
		return []string{subject(b)}
	case source.Load:
		return []string{source.Target}
	}
	return s.EndpointsByName()[source.Target]
}

// dropOrphanSources deletes the sources whose endpoint or target is no longer configured.
func (tx *txn) dropOrphanSources(before *policy.State) {
	if tx.Sources.Len() == 0 {
		return
	}

	var endpoints map[string][]string
	if tx.Pools.Sum() != before.Pools.Sum() {
		endpoints = tx.EndpointsByName()
	}

	var gone []string
	for id, source := range tx.Sources.All {
		if (source.Load && !tx.IDs.Has(source.Target)) || (!source.Load && endpoints != nil && endpoints[source.Target] == nil) {
			gone = append(gone, id)
		}
	}

	for _, id := range gone {
		tx.Sources.Delete(id)
	}
}

// expireLoad deletes a load. From feature.Evidence, it remains as a silent source.
func (tx *txn) expireLoad(target string) {
	if l, ok := tx.Loads.Get(target); ok && tx.Feature >= feature.Evidence {
		source := feed.Source{Target: target, Load: true, At: l.At}
		tx.Sources.Set(source.ID(), source)
	}
	tx.Loads.Delete(target)
}

// RetractLoad withdraws the loads above a value that have been reported for a target. Each node then drops the peaks
// that contain one.
type RetractLoad struct {
	Target string  `json:"target"`
	Above  float64 `json:"above"`
}

func (b RetractLoad) apply(tx *txn) error {
	target, err := tx.loadTarget(b.Target)
	if err == nil {
		err = feed.CheckLoad(b.Above)
	}
	if err != nil {
		return apierr.Errorf(apierr.Invalid, "%v", err)
	}

	for key, r := range tx.base.Retractions.All {
		if tx.Clock-r.At > int64(retractionLife) {
			tx.Retractions.Delete(key)
		}
	}

	if tx.Retractions.Len() >= maxRetractions {
		return apierr.Errorf(apierr.Conflict, "%d loads were retracted in the last eight days, which is the limit; correct the program that reports them", maxRetractions)
	}

	tx.bumpRevision()
	tx.Retractions.Set(fmt.Sprint(target, "@", tx.Revision), feed.Retraction{Target: target, Above: b.Above, At: tx.Clock})
	if l, ok := tx.Loads.Get(target); ok && l.Value > b.Above {
		tx.expireLoad(target)
	}
	return nil
}
