package suggest

import (
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	maxNamedNameservers   = 20 // nameservers to add and remove, each of which visits every zone
	maxNameserverWarnings = 50
)

type nameserverPlanner struct {
	recordEditor
	found *assess.Nameservers
	stale map[dnszone.Name][]assess.StaleNameserver // by zone
	zones []dnszone.Name                            // those to edit
}

// Nameservers returns the changes that an outline asks for, and those for the parent zones. It corrects the addresses
// that package assess finds stale, and adds or removes only the nameservers that the user names.
func Nameservers(s *policy.State, in api.NameserverOutline) (*api.NameserverSuggestion, error) {
	if len(in.Add)+len(in.Remove) > maxNamedNameservers {
		return nil, invalidf("add and remove at most %d nameservers at a time", maxNamedNameservers)
	}

	p := &nameserverPlanner{before: s, after: s.Clone(), touched: map[rrsetKey]bool{}}
	for _, host := range in.Keep {
		former, ok := s.FormerAddresses.Get(host)
		if !ok {
			return nil, invalidf("%q is not a former address of a node; see meridian cluster check", host)
		}

		former.Kind = policy.FormerKept
		p.after.FormerAddresses.Set(host, former)
	}

	if err := p.survey(in.Zones); err != nil {
		return nil, err
	}

	p.correct()
	for _, item := range in.Add {
		if err := p.add(item); err != nil {
			return nil, err
		}
	}
	for _, item := range in.Remove {
		if err := p.remove(item); err != nil {
			return nil, err
		}
	}

	return &api.NameserverSuggestion{Changes: p.changes(), Steps: parentSteps(s, p.after), Warnings: p.finalWarnings()}, nil
}

func invalidf(format string, args ...any) error {
	return apierr.Errorf(apierr.Invalid, format, args...)
}

// survey finds the stale nameservers and the zones to edit. By default those are the zones that lead to a node, or did.
func (p *nameserverPlanner) survey(named []string) error {
	p.found = assess.NameserversOf(p.after)
	p.stale = map[dnszone.Name][]assess.StaleNameserver{}
	for _, s := range p.found.Stale {
		p.stale[s.Zone] = append(p.stale[s.Zone], s)
	}

	for _, text := range named {
		zone, err := dnszone.ParseName(text)
		if err != nil || !p.before.Zones.Has(zone.Key()) {
			return invalidf("there is no zone %q; see meridian zone list", text)
		}
		p.zones = append(p.zones, zone)
	}
	if len(named) > 0 {
		return nil
	}

	likely := func(s assess.StaleNameserver) bool { return s.Severity != policy.SeverityNote }
	for _, z := range p.before.Zones.All {
		if slices.ContainsFunc(p.stale[z.Name], likely) || len(p.found.Behind(nameserversOf(p.before, z.Name)...)) > 0 {
			p.zones = append(p.zones, z.Name)
		}
	}
	return nil
}

// correct replaces the stale addresses whose successor is clear.
func (p *nameserverPlanner) correct() {
	for _, zone := range p.zones {
		for _, s := range p.stale[zone] {
			old, err := netip.ParseAddr(s.Host)
			if err != nil || !s.To.IsValid() {
				continue
			}

			p.replaceAddress(s.Name, old, s.To)
			if s.Guessed {
				p.warnf("the backup does not say where its nodes were, so only the nameserver's name suggests that %s was node %s; "+
					"if the address is still right, pass --keep %[1]s", old, s.Node)
			}
		}
	}
}

// finalWarnings returns the plan's warnings, and what is still wrong after it.
func (p *nameserverPlanner) finalWarnings() []string {
	if p.before.Feature < feature.Nodes {
		p.warnf("former addresses are not known until the cluster's new features are switched on (meridian cluster upgrade)")
	}

	slices.Sort(p.warnings)
	list := append([]string{}, slices.Compact(p.warnings)...)
	for _, f := range assess.NameserversOf(p.after).Findings() {
		list = append(list, f.String())
	}
	return message.Shorten(list, maxNameserverWarnings)
}
