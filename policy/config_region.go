package policy

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/jsonform"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/location"
)

// Region is a failure domain with a place, a provider and availability zones.
type Region struct {
	Name      string          `json:"name"`
	Owner     *string         `json:"owner,omitempty"` // who manages it; see OwnerName
	Place     *location.Place `json:"place,omitempty"`
	Provider  string          `json:"provider,omitempty"`
	Continent string          `json:"continent,omitempty"` // for quorums that span continents: AF, AN, AS, EU, NA, OC or SA
	AZs       []string        `json:"azs,omitempty"`
	Capacity  *Capacity       `json:"capacity,omitempty"`
	DownWhen  *DownWhen       `json:"downWhen,omitempty"`
}

func (r *Region) validate(at string, p *apierr.Problems) {
	r.Place.Validate(at+"/place", p)
	r.Capacity.validate(at+"/capacity", p)
	r.DownWhen.validate(at+"/downWhen", p)

	if r.Provider != "" {
		if err := apierr.CheckLabel(r.Provider); err != nil {
			p.Add(at+"/provider", "%v", err)
		}
	}

	if r.Continent != "" && !slices.Contains(location.Continents, r.Continent) {
		p.Add(at+"/continent", "%q is not a continent; use one of %s", r.Continent, strings.Join(location.Continents, ", "))
	}

	for i, az := range r.AZs {
		if err := apierr.CheckLabel(az); err != nil {
			p.Add(fmt.Sprintf("%s/azs/%d", at, i), "%v", err)
		} else if slices.Contains(r.AZs[:i], az) {
			p.Add(fmt.Sprintf("%s/azs/%d", at, i), "availability zone %q is listed twice", az)
		}
	}
}

// DownWhen sets the percentage of a failure domain's endpoints that must be down for the whole domain to count as down.
// If a field is unset, that domain never counts as down.
type DownWhen struct {
	AZ     units.Percent `json:"az,omitempty"`     // of each availability zone of the region
	Region units.Percent `json:"region,omitempty"` // of the region
}

// Provider holds the settings of a hosting provider that regions refer to.
type Provider struct {
	Name     string        `json:"name"`
	Owner    *string       `json:"owner,omitempty"`    // who manages it; see OwnerName
	DownWhen units.Percent `json:"downWhen,omitempty"` // percentage of the endpoints in all its regions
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

func (d *DownWhen) validate(at string, p *apierr.Problems) {
	switch {
	case d == nil:
		return
	case *d == DownWhen{}:
		p.Add(at, "downWhen is empty; set a percentage of endpoints that must be down for a whole availability zone or region to count as down, such as {az: 50%%, region: 60%%}, or remove downWhen")
	}

	if d.AZ != 0 {
		d.AZ.Validate(at+"/az", "downWhen", p)
	}
	if d.Region != 0 {
		d.Region.Validate(at+"/region", "downWhen", p)
	}
}

func (o *Provider) validate(at string, regions []Region, p *apierr.Problems) {
	used := false
	for i := range regions {
		used = used || regions[i].Provider == o.Name
	}

	if o.Name != "" && !used {
		p.Add(at+"/name", `no region uses provider %q; name it in a region's "provider" key, or remove it from the list of providers`, o.Name)
	}

	if o.DownWhen == 0 {
		p.Add(at+"/downWhen", "provider %q has no settings; set the percentage of its endpoints that must be down for the whole provider to count as down, such as downWhen: 70%%", o.Name)
	} else {
		o.DownWhen.Validate(at+"/downWhen", "downWhen", p)
	}
}

// Capacity is the load that a region or pool can carry, in the unit in which its load is reported. It sheds clients to
// keep its load between the low and high watermarks.
type Capacity struct {
	Limit float64 `json:"limit"`
	Low   float64 `json:"low,omitempty"`  // fraction of Limit below which shed clients return; default 0.8
	High  float64 `json:"high,omitempty"` // fraction of Limit that shedding keeps the load below; default 1
}

// WithDefaults returns c with the default for each unset watermark.
func (c Capacity) WithDefaults() Capacity {
	if c.Low == 0 {
		c.Low = 0.8
	}
	if c.High == 0 {
		c.High = 1
	}
	return c
}

// UnmarshalText parses the short form, which is the limit alone.
func (c *Capacity) UnmarshalText(text []byte) error {
	f, err := strconv.ParseFloat(string(text), 64)
	if err != nil {
		return fmt.Errorf("%q is not a capacity; write a number, or {limit: 1000, low: 0.8, high: 1}", text)
	}
	*c = Capacity{Limit: f}
	return nil
}

// UnmarshalJSON parses the short form or the mapping.
func (c *Capacity) UnmarshalJSON(b []byte) error {
	type long Capacity
	return jsonform.ShortOrLong(b, c.UnmarshalText, (*long)(c))
}

// MarshalJSON writes the short form if possible.
func (c Capacity) MarshalJSON() ([]byte, error) {
	type long Capacity
	if c.Low == 0 && c.High == 0 {
		return json.Marshal(c.Limit)
	}
	return json.Marshal(long(c))
}

func (c *Capacity) validate(at string, p *apierr.Problems) {
	if c == nil {
		return
	}
	if !(c.Limit > 0) || c.Limit > 1e15 {
		p.Add(at, "capacity must be above 0 and at most 1e15, not %v", c.Limit)
	}
	if d := c.WithDefaults(); !(d.Low > 0 && d.Low < d.High && d.High <= 10) {
		p.Add(at, `the capacity settings low (%v) and high (%v) must satisfy 0 < low < high <= 10; both are fractions of the capacity limit: clients are sent elsewhere when the load is above "high", and return when it is below "low"`, d.Low, d.High)
	}
}
