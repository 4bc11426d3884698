package policy

import (
	"maps"
	"slices"
)

// Targets returns the sorted targets that a control can have, apart from addresses.
func (c *Config) Targets() []string {
	found := map[string]bool{}
	for _, r := range c.Regions {
		found["region/"+r.Name] = true
		if r.Provider != "" {
			found["provider/"+r.Provider] = true
		}
		for _, az := range r.AZs {
			found["az/"+r.Name+"/"+az] = true
		}
	}

	for i := range c.Pools {
		p := &c.Pools[i]
		found["pool/"+p.Name] = true
		for j := range p.Endpoints {
			found[EndpointID(p.Name, p.Endpoints[j].Name)] = true
			for k, v := range p.Endpoints[j].Labels {
				found["label/"+k+"="+v] = true
			}
		}
	}

	for i := range c.Services {
		found["service/"+c.Services[i].ID()] = true
	}
	return slices.Sorted(maps.Keys(found))
}
