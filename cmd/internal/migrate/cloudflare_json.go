package migrate

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// cfBalancer is a Cloudflare load balancer.
type cfBalancer struct {
	Name           string
	Enabled        *bool
	Proxied        bool
	TTL            uint32
	SteeringPolicy string              `json:"steering_policy"`
	DefaultPools   []string            `json:"default_pools"`
	FallbackPool   string              `json:"fallback_pool"`
	CountryPools   map[string][]string `json:"country_pools"`
	RegionPools    map[string][]string `json:"region_pools"`
	PopPools       map[string][]string `json:"pop_pools"`
	RandomSteering struct {
		DefaultWeight *float64           `json:"default_weight"`
		PoolWeights   map[string]float64 `json:"pool_weights"`
	} `json:"random_steering"`
	LocationStrategy struct {
		PreferECS string `json:"prefer_ecs"`
		Mode      string
	} `json:"location_strategy"`
	SessionAffinity string `json:"session_affinity"`
	Rules           []map[string]any
	PoolSets        []any `json:"pool_sets"`
	Networks        []string
	ZoneName        string `json:"zone_name"`

	ID, Description irrelevant
	CreatedOn       irrelevant `json:"created_on"`
	ModifiedOn      irrelevant `json:"modified_on"`
	// These apply only with the proxy or session affinity, which are reported.
	AdaptiveRouting    irrelevant `json:"adaptive_routing"`
	AffinityTTL        irrelevant `json:"session_affinity_ttl"`
	AffinityAttributes irrelevant `json:"session_affinity_attributes"`

	origin
}

// cfPool is a Cloudflare pool.
type cfPool struct {
	ID, Name, Monitor   string
	MonitorGroup        string `json:"monitor_group"`
	Enabled             *bool
	MinimumOrigins      int `json:"minimum_origins"`
	Origins             []cfOrigin
	Latitude, Longitude *float64
	CheckRegions        []string                `json:"check_regions"`
	HealthSources       []string                `json:"health_sources"`
	OriginSteering      struct{ Policy string } `json:"origin_steering"`
	LoadShedding        struct {
		DefaultPercent float64    `json:"default_percent"`
		SessionPercent float64    `json:"session_percent"`
		DefaultPolicy  irrelevant `json:"default_policy"`
		SessionPolicy  irrelevant `json:"session_policy"`
	} `json:"load_shedding"`
	NotificationEmail string `json:"notification_email"`

	Description, Healthy, Networks irrelevant
	NotificationFilter             irrelevant `json:"notification_filter"`
	CreatedOn                      irrelevant `json:"created_on"`
	ModifiedOn                     irrelevant `json:"modified_on"`
	DisabledAt                     irrelevant `json:"disabled_at"`

	origin

	copies int // how many pools have been made from it
}

// cfOrigin is an endpoint of a Cloudflare pool.
type cfOrigin struct {
	Name, Address    string
	Enabled          *bool
	Weight           *float64
	Port             int
	Header           map[string][]string
	FlattenCNAME     *bool  `json:"flatten_cname"`
	VirtualNetworkID string `json:"virtual_network_id"`

	Healthy       irrelevant
	FailureReason irrelevant `json:"failure_reason"`
	DisabledAt    irrelevant `json:"disabled_at"`
}

// cfMonitor is a Cloudflare monitor.
type cfMonitor struct {
	ID, Type, Method, Path  string
	Port, Interval, Timeout int
	Retries                 *int
	Header                  map[string][]string
	ConsecutiveUp           int    `json:"consecutive_up"`
	ConsecutiveDown         int    `json:"consecutive_down"`
	ExpectedBody            string `json:"expected_body"`
	ExpectedCodes           string `json:"expected_codes"`
	FollowRedirects         bool   `json:"follow_redirects"`
	AllowInsecure           bool   `json:"allow_insecure"`
	ProbeZone               string `json:"probe_zone"`

	Description irrelevant
	CreatedOn   irrelevant `json:"created_on"`
	ModifiedOn  irrelevant `json:"modified_on"`

	origin
}

// cfRegions is the result of Cloudflare's Regions API.
type cfRegions struct {
	Regions []struct {
		Code      string `json:"region_code"`
		Countries []struct {
			Code         string     `json:"country_code_a2"`
			Name         irrelevant `json:"country_name"`
			Subdivisions []struct {
				Code string     `json:"subdivision_code_a2"`
				Name irrelevant `json:"subdivision_name"`
			} `json:"country_subdivisions"`
		}
	}
	Standard irrelevant `json:"iso_standard"`

	origin
}

// enabled returns the value of a flag that defaults to true.
func enabled(flag *bool) bool { return flag == nil || *flag }

// cfObjects holds undecoded objects by kind.
type cfObjects struct{ balancers, pools, monitors, regions []jsonValue }

// total returns the number of load balancers, pools and monitors.
func (c *cfObjects) total() int { return len(c.balancers) + len(c.pools) + len(c.monitors) }

// add files an object under the kind that its keys reveal.
func (c *cfObjects) add(v jsonValue) error {
	var fields []jsonValue
	if v.isObject() {
		fields = v.children()
	}

	has := func(keys ...string) bool {
		return slices.ContainsFunc(fields, func(f jsonValue) bool { return slices.Contains(keys, f.key) })
	}
	switch {
	case has("default_pools", "fallback_pool"):
		c.balancers = append(c.balancers, v)
	case has("origins"):
		c.pools = append(c.pools, v)
	case has("regions"):
		c.regions = append(c.regions, v)
	case has("content"):
		return fmt.Errorf("%s:%d: this is a DNS record; export the zone as a zone file and use meridian zone import", v.at.file, v.at.line)
	case has("type", "interval", "expected_codes"):
		c.monitors = append(c.monitors, v)
	default:
		return fmt.Errorf("%s:%d: this is not a load balancer, pool, monitor or list of regions from Cloudflare's API", v.at.file, v.at.line)
	}

	return nil
}

// readCloudflareFile adds a file's objects to c. The file holds API responses, or just their results.
func (b *builder) readCloudflareFile(f File, c *cfObjects) error {
	text, err := jsonText(f.Text, f.Name)
	if err != nil {
		return err
	}

	pages, err := jsonObjects(text, f.Name)
	if err != nil {
		return err
	}
	if len(pages) == 0 && strings.TrimSpace(string(text)) != "[]" {
		return fmt.Errorf("%s: expected a JSON response of Cloudflare's API, with a list under \"result\"", f.Name)
	}

	before, announced := c.total(), 0
	for _, page := range pages {
		results, total, err := b.cloudflareResults(page)
		announced = max(announced, total)
		if err != nil {
			return err
		}

		for _, v := range results {
			if err := c.add(v); err != nil {
				return err
			}
		}
	}

	if n := c.total() - before; n < announced {
		b.noteSkipped(position{file: f.Name}, "the list is truncated: it has %d of %d entries; append the remaining pages to this file", n, announced)
	}
	return nil
}

// cfResponse is the envelope of an API response.
type cfResponse struct {
	Success    *bool
	Errors     []map[string]any
	ResultInfo map[string]any `json:"result_info"`
	Result     json.RawMessage
	Messages   irrelevant

	origin
}

// cloudflareResults returns the objects in an API response, or page itself if it is not one. total is the length
// of the whole list, if the response gives it.
func (b *builder) cloudflareResults(page jsonValue) (list []jsonValue, total int, err error) {
	fields := page.children()
	if !slices.ContainsFunc(fields, func(f jsonValue) bool { return f.key == "result" || f.key == "success" }) {
		return []jsonValue{page}, 0, nil
	}

	responses, err := decodeElements[cfResponse]([]jsonValue{page})
	if err != nil {
		return nil, 0, err
	}

	r := responses[0]
	if !enabled(r.Success) {
		why := "no reason given"
		if len(r.Errors) > 0 {
			why = fmt.Sprint(r.Errors[0]["message"])
		}
		return nil, 0, fmt.Errorf("%s:%d: this is an error from Cloudflare's API (%s); check the token's permissions and export it again", r.at.file, r.at.line, why)
	}

	b.noteUnknown(r.at, "the response", r.unknown...)
	for _, f := range fields {
		if f.key == "result" && f.isArray() {
			list = f.children()
		} else if f.key == "result" && string(f.text) != "null" {
			list = []jsonValue{f}
		}
	}

	count, _ := r.ResultInfo["total_count"].(float64)
	return list, int(count), nil
}
