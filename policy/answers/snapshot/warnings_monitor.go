package snapshot

import (
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// quorumWarnings warns of monitors that require votes from more failure domains than the vantages span, and so can
// never mark an endpoint down. It also warns of monitors that stall when a region or provider is lost, and of exceeded
// probe budgets.
func (s *Snapshot) quorumWarnings() (list []string) {
	vantages := health.Vantages(s.State)
	if len(vantages) == 0 {
		return nil
	}

	losses := health.Losses(s.State)
	for _, o := range s.State.Monitors.All {
		q := o.Spec.Quorum
		for _, part := range []struct {
			want int
			what string
			of   func(health.Vantage) string
		}{
			{q.Regions, "regions", func(a health.Vantage) string { return a.Region }},
			{q.Providers, "providers", func(a health.Vantage) string { return a.Provider }},
			{q.Continents, "continents", func(a health.Vantage) string { return a.Continent }},
		} {
			are := map[string]bool{}
			for _, a := range vantages {
				if name := part.of(a); name != "" {
					are[name] = true
				}
			}

			if part.want > len(are) {
				list = append(list, fmt.Sprintf("monitor %s: its quorum needs %d %s, but the nodes are in %d, so it can never mark a server down", o.Spec.Name, part.want, part.what, len(are)))
				losses = slices.DeleteFunc(losses, func(l health.Loss) bool { return l.Monitor == o.Spec.Name })
			}
		}
	}

	return slices.Concat(list, health.DescribeLosses(losses, health.Never, health.Delayed), s.budgetWarnings(vantages))
}

// budgetWarnings warns of vantages that are assigned more probes than their budget because no other vantage is
// eligible.
func (s *Snapshot) budgetWarnings(vantages []health.Vantage) (list []string) {
	if !slices.ContainsFunc(vantages, func(v health.Vantage) bool { return v.Budget > 0 }) {
		return nil
	}

	checks := s.State.AllChecks()
	for i, r := range health.ProbeRates(checks, health.Assign(s.State, checks, vantages), vantages) {
		if v := vantages[i]; v.Budget > 0 && r > float64(v.Budget) {
			list = append(list, fmt.Sprintf("vantage %s is assigned %.4g probes a second, over its budget of %d, and the monitors allow no other vantage; add agents, raise probing.budget, or probe less often", v.Label, r, v.Budget))
		}
	}
	return list
}

// signalWarnings warns of monitors whose signal is stale or was never set.
func (s *Snapshot) signalWarnings() (list []string) {
	for _, o := range s.State.Monitors.All {
		m := o.Spec.WithDefaults()
		if m.Signal == nil {
			continue
		}

		v, ok := s.State.Signals.Get(m.Signal.Name)
		then := "its servers follow whenStale: " + m.Signal.WhenStale
		switch {
		case !ok:
			list = append(list, fmt.Sprintf("monitor %s: signal %s has never been set, so %s; set it with PUT /signals/%s or meridian signal %s up", m.Name, m.Signal.Name, then, m.Signal.Name, m.Signal.Name))
		case v.Stale:
			list = append(list, fmt.Sprintf("monitor %s: signal %s is stale (last set at %s, valid for %v), so %s", m.Name, v.Name, time.Unix(0, v.At).UTC().Format(time.RFC3339), v.MaxAge, then))
		}
	}

	return list
}

// credentialWarnings warns of monitors that have a credential but do not require a valid certificate. They do not probe
// servers whose certificate is invalid.
func (s *Snapshot) credentialWarnings() (list []string) {
	for _, o := range s.State.Monitors.All {
		m := &o.Spec
		switch {
		case m.HTTPS != nil && m.HTTPS.Insecure && m.HTTPS.Authorization != nil:
			list = append(list, fmt.Sprintf("monitor %s: servers with an invalid certificate are not probed, even with insecure, because the probe would expose its authorization header", m.Name))
		case m.HTTPS != nil && m.HTTPS.Insecure && len(m.HTTPS.SecretHeaders) > 0:
			list = append(list, fmt.Sprintf("monitor %s: servers with an invalid certificate are not probed, even with insecure, because the probe would expose its secretHeaders", m.Name))
		case m.Redis != nil && m.Redis.TLS == monitor.TLSRequire && m.Redis.Password != nil:
			list = append(list, fmt.Sprintf("monitor %s: servers with an invalid certificate are not probed, even with tls: require, because the probe would expose its password", m.Name))
		}
	}
	return list
}
