package policy

// DownWhen sets the percentage of a failure domain's endpoints that must be down for the whole domain to count as down.
// If a field is unset, that domain never counts as down.
type DownWhen struct {
	AZ     Percent `json:"az,omitempty"`     // of each availability zone of the region
	Region Percent `json:"region,omitempty"` // of the region
}

// Provider holds the settings of a hosting provider that regions refer to.
type Provider struct {
	Name     string  `json:"name"`
	DownWhen Percent `json:"downWhen,omitempty"` // percentage of the endpoints in all its regions
}

// Domains returns the failure domains of an endpoint as targets, the smallest first: "az/us-east/a", "region/us-east",
// "provider/aws".
func (s *State) Domains(pool *Pool, e *Endpoint) []string {
	r := s.Region(e.RegionOr(pool))
	if r == nil {
		return nil
	}
	var list []string
	if e.AZ != "" {
		list = append(list, "az/"+r.Name+"/"+e.AZ)
	}
	list = append(list, "region/"+r.Name)
	if r.Provider != "" {
		list = append(list, "provider/"+r.Provider)
	}
	return list
}

func (d *DownWhen) validate(at string, p *Problems) {
	switch {
	case d == nil:
		return
	case *d == DownWhen{}:
		p.Add(at, "downWhen is empty; set a share of endpoints, such as {az: 50%%, region: 60%%}, or remove it")
	}
	if d.AZ != 0 {
		d.AZ.Validate(at+"/az", "downWhen", p)
	}
	if d.Region != 0 {
		d.Region.Validate(at+"/region", "downWhen", p)
	}
}

func (o *Provider) validate(at string, regions []Region, p *Problems) {
	used := false
	for i := range regions {
		used = used || regions[i].Provider == o.Name
	}
	if o.Name != "" && !used {
		p.Add(at+"/name", "no region uses provider %q; set it on a region, or remove it here", o.Name)
	}
	if o.DownWhen == 0 {
		p.Add(at+"/downWhen", "provider %q has no settings; set the share of its endpoints that must be down, such as downWhen: 70%%", o.Name)
	} else {
		o.DownWhen.Validate(at+"/downWhen", "downWhen", p)
	}
}
