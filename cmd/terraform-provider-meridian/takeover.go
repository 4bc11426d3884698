package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// checkTakeover returns an error if a service without endpoints is about to take over a name that has records. It is
// for the apply only, because a plan cannot tell whether an endpoint will come first.
func (r *managedResource) checkTakeover(ctx context.Context, w *write, changes []nameChange) error {
	if r.Name != "service" || !w.planned.flag("replace_records") {
		return nil
	}

	endpoints, err := r.session.endpointsOf(ctx, w.object)
	if err != nil || len(endpoints) > 0 {
		return err
	}

	for _, c := range changes {
		if c.action != createName {
			continue
		}

		zone, err := r.session.zoneFor(ctx, c.name)
		if err != nil {
			return err
		} else if zone == "" { // the cluster refuses the service
			continue
		}

		var page api.RRsetPage
		res, err := r.session.ListRRsets(ctx, zone, &api.ListRRsetsParams{Name: c.name})
		if err := decode(res, err, &page); err != nil {
			return err
		}

		for _, set := range page.Items {
			if c.excludes(claim{c.name, set.Type}) {
				return fmt.Errorf("the service has no endpoint to answer with, so it cannot replace the %s records of %s. They are unchanged.\n\n"+
					"Check that its pools exist and have endpoints. If a meridian_endpoint adds one, have the service wait for it, with its label in place of NAME:\n\n"+
					"  depends_on = [meridian_endpoint.NAME]", set.Type, c.name)
			}
		}
	}

	return nil
}

// endpointsOf returns the endpoints of all pools that a service uses, whoever owns them.
func (s *session) endpointsOf(ctx context.Context, service tfconfig.Object) (endpoints []policy.Endpoint, err error) {
	used := map[objectKey]bool{}
	if err := s.addSteered(ctx, service, used); err != nil {
		return nil, err
	}

	for key := range used {
		if key.resource != "pool" {
			continue
		}

		var pool struct{ Endpoints []policy.Endpoint }
		if _, err := s.get(ctx, &pool, "pools", key.id); absentIfNotFound(err) != nil {
			return nil, err
		}
		endpoints = append(endpoints, pool.Endpoints...)
	}

	return endpoints, nil
}

// keptTypes returns the types among A, AAAA and CNAME that the service with a name can leave behind with keep_records.
// It returns nil if it cannot tell.
func (s *session) keptTypes(ctx context.Context, name string) (types []string) {
	service, _ := findService(ctx, s, name) // empty after an error
	delete(service.Object, "inside")
	endpoints, _ := s.endpointsOf(ctx, service.Object)

	for _, e := range endpoints {
		if e.IsCNAME() {
			types = append(types, "CNAME")
		}
		if e.Has(policy.IPv4) || e.Flattens() {
			types = append(types, "A")
		}
		if e.Has(policy.IPv6) || e.Flattens() {
			types = append(types, "AAAA")
		}
	}

	slices.Sort(types)
	return slices.Compact(types)
}

// zoneFor returns the innermost of the cluster's zones that contains a name, or "".
func (s *session) zoneFor(ctx context.Context, name string) (zone string, err error) {
	var zones api.ZoneList
	if _, err := s.get(ctx, &zones, "zones"); err != nil {
		return "", err
	}

	for _, z := range zones.Items {
		if id := strings.TrimSuffix(z.Name, "."); len(id) > len(zone) && isUnder(name, id) {
			zone = id
		}
	}
	return zone, nil
}

// isUnder reports whether a name is at or below a zone's apex.
func isUnder(name, zone string) bool {
	n, nameErr := dnszone.ParseName(name)
	apex, zoneErr := dnszone.ParseName(zone)
	return nameErr == nil && zoneErr == nil && n.Under(apex)
}

// warnOfHiddenRecords warns if a new zone would answer for names that have records in its parent.
func (r *managedResource) warnOfHiddenRecords(ctx context.Context, w *write, diags *diag.Diagnostics) {
	if (r.Name != "zone" && r.Name != "secondary_zone") || !w.creates() || w.id == "" {
		return
	}

	parent, err := r.session.zoneFor(ctx, w.id)
	var hidden []string
	if parent != "" && parent != w.id {
		hidden, err = r.session.recordsUnder(ctx, parent, w.id)
	}

	r.report(diags, diag.SeverityWarning, "Cannot check whether zone "+w.id+" hides records", err)
	if len(hidden) == 0 {
		return
	}

	const most = 10
	hidden = message.Shorten(hidden, most)

	diags.AddWarning(fmt.Sprintf("The new zone %s hides records of %s", w.id, parent),
		"These records are no longer served once the new zone exists: "+strings.Join(hidden, ", ")+".\n\n"+
			"To keep them in DNS, the new zone must have them from the start. Create it together with its records, with `meridian zone import`, and then import it here.")
}

// recordsUnder returns the name and type of each record set that a zone serves at or below the name child. It serves
// none if it delegates that name.
func (s *session) recordsUnder(ctx context.Context, zone, child string) (found []string, err error) {
	for after := ""; ; {
		var page api.RRsetPage
		res, err := s.ListRRsets(ctx, zone, &api.ListRRsetsParams{After: after, Limit: 1000})
		if err := decode(res, err, &page); err != nil {
			return nil, err
		}

		for _, set := range page.Items {
			if set.Name == child+"." && set.Type == "NS" {
				return nil, nil
			}
			if isUnder(set.Name, child) {
				found = append(found, strings.TrimSuffix(set.Name, ".")+" "+set.Type)
			}
		}

		if page.Next == "" {
			return found, nil
		}
		after = page.Next
	}
}
