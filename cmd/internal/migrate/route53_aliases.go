package migrate

import (
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// copyStaticTargets gives a copy of its target's records to each alias that needs no service: one that is not for
// addresses, and that leads to a static record set of the zone without passing a routing policy.
func (r *route53Importer) copyStaticTargets(list []recordSet) {
	for changed := true; changed; { // an alias can lead to another
		changed = false
		for i := range list {
			s := &list[i]
			if !s.needsService() || s.hasRoutingPolicy() || s.Type == "A" || s.Type == "AAAA" {
				continue
			}
			name, _ := parseRoute53Name(s.AliasTarget.DNSName) // translateRecordSet reports an invalid name
			if target := r.setsOf(setKey{name, s.Type}); len(target) == 1 && !target[0].needsService() {
				s.ResourceRecords = target[0].ResourceRecords
				s.TTL = new(target[0].ttl())
				s.copied = true
				changed = true
				r.note(s.at, "%s %s: the alias became a copy of the records of %s, and will not follow changes to them", s.owner, s.Type, name)
			}
		}
	}
}

// aliasTree returns the tree of an alias's target within the hosted zone, or nil. An alias stands only for the target's
// records of its own type.
func (r *route53Importer) aliasTree(s *recordSet, target dnszone.Name) *route53Tree {
	key := setKey{target, s.Type}
	if len(r.setsOf(key)) == 0 {
		r.noteSkipped(s.at, "%s: its target %s has no %s records", s.owner, target, s.Type)
		return nil
	}
	if s.HealthCheckId != "" {
		r.noteSkipped(s.at, "%s: the health check set on this alias is not imported; Meridian uses only the health checks of the alias's target records", s.owner)
	}

	t := r.treeFor(key)
	if t == nil {
		r.noteSkipped(s.at, "%s: this alias is skipped, because its target %s is not translated", s.owner, target)
		return nil
	}

	for _, other := range r.sets[target] {
		if other.needsService() && len(r.setsOf(setKey{s.owner, other.Type})) == 0 {
			r.note(s.at, "alias %[1]s gets separate copies of the endpoints of its target %[3]s, because the target also has %[2]s records and the alias does not; to take an endpoint out of service, drain both the original and its copy", s.owner, other.Type, target)
		}
	}

	if s.AliasTarget.EvaluateTargetHealth {
		return t
	}
	if s.hasRoutingPolicy() {
		r.note(s.at, "%s: EvaluateTargetHealth is false, but Meridian always takes health into account, and skips an alias target whose endpoints are unavailable", s.owner)
	}
	return &route53Tree{steer: t.steer, answers: t.answers, ttl: t.ttl}
}

// noteTargetHealth reports external aliases whose health a routing policy depends on. Route 53 learns it from inside
// AWS, and the export names no port or path. A guessed monitor could fail a healthy target, so none is added.
func (r *route53Importer) noteTargetHealth(aliases []*recordSet) {
	for _, s := range aliases {
		if s.HealthCheckId != "" {
			r.noteSkipped(s.at, "%s: EvaluateTargetHealth cannot be translated, because only AWS knows the health of %s; only health check %s applies", s.owner, s.AliasTarget.DNSName, s.HealthCheckId)
			continue
		}
		r.noteSkipped(s.at, "%s: EvaluateTargetHealth: only AWS knows the health of %s, so it is unmonitored in Meridian and never fails over. To health-check this alias target, give its pool a monitor, such as {name: web, https: {host: %s, path: /healthz}}", s.owner, s.AliasTarget.DNSName, s.owner)
	}
}
