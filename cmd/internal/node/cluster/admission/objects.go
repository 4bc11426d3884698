package admission

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// zoneSize returns the size of the zone with the given key. While a transfer arrives, the larger version counts, so
// that a refresh which replaces records is not taken for growth.
func zoneSize(s *policy.State, key string) size {
	served, arriving := zoneVersions(s, key)
	if arriving.bytes() > served.bytes() {
		return arriving
	}
	return served
}

// zoneVersions returns the size of a zone as it is served, and of what has arrived of its next version.
func zoneVersions(s *policy.State, key string) (served, arriving size) {
	sizeOf := func(z *dnszone.Zone) size {
		if z == nil {
			return size{}
		}
		return size{zones: 1, names: int64(z.Owners.Len()), records: int64(z.Records), text: int64(z.Bytes)}
	}

	zone, _ := s.Zones.Get(key)
	arrival, _ := s.Arrivals.Get(key)
	return sizeOf(zone), sizeOf(arrival.Zone)
}

// arrived returns the most bytes by which an unfinished transfer exceeds its zone, among those that a change advances.
func arrived(from, to *policy.State) (most int64) {
	for _, key := range to.Arrivals.Touched(from.Arrivals) {
		served, arriving := zoneVersions(to, key)
		most = max(most, arriving.bytes()-served.bytes())
	}
	return most
}

// poolSize returns the size of the named pool, with its checks.
func poolSize(s *policy.State, name string) (total size) {
	o := s.Pools.Ref(name)
	if o == nil {
		return total
	}

	total[pools] = 1
	if o.Spec.Monitored() {
		total[monitored] = 1
	}

	for i := range o.Spec.Endpoints {
		e := &o.Spec.Endpoints[i]
		count := countAddresses(s, e)
		total[endpoints]++
		total[addresses] += count
		total[text] += recordBytes(e)
		for key, value := range e.Labels {
			total[text] += int64(len(key) + len(value) + stringBytes)
		}

		// Some kinds of monitor skip the checks of addresses. Counting them anyway means that no edit of a monitor is growth.
		monitors, _ := o.Spec.MonitorsOf(e).Names()
		total[checks] += int64(len(monitors))
		if (count > 1 || e.Flattens()) && (e.Probe == nil || !e.Probe.Address.IsValid()) {
			total[checks] += int64(len(monitors)) * count
		}
	}
	return total
}

// stringBytes is roughly what an element of a list or map takes besides its text.
const stringBytes = 32

// countAddresses returns how many addresses an endpoint has, and at least 1.
func countAddresses(s *policy.State, e *policy.Endpoint) int64 {
	count := len(e.Addresses)
	if e.Address.IsValid() {
		count++
	}
	if e.Flattens() && e.Hostname.Valid() {
		sets, _ := s.Flatten(e.Hostname) // an error leaves them empty
		count = len(sets[policy.IPv4].Data) + len(sets[policy.IPv6].Data)
	}
	return int64(max(count, 1))
}

// recordBytes returns the size of an endpoint's records other than addresses.
func recordBytes(e *policy.Endpoint) (sum int64) {
	for _, list := range e.Records {
		for _, record := range list {
			sum += int64(len(record) + stringBytes)
		}
	}
	return sum
}

// poolAnswers returns how many answers the named pool adds to each tree that uses it. Long ones count as several.
func poolAnswers(s *policy.State, name string) (count int64) {
	o := s.Pools.Ref(name)
	if o == nil {
		return 0
	}

	for i := range o.Spec.Endpoints {
		e := &o.Spec.Endpoints[i]
		count += 1 + int64(len(e.Records)) + recordBytes(e)>>10
		if len(e.Addresses) > 0 && e.Has(policy.IPv4) && e.Has(policy.IPv6) {
			count++
		}
	}
	return count
}

// otherGrowth returns by how much two states differ in all but their zones, pools and services.
func otherGrowth(from, to *policy.State) (growth size) {
	for _, kind := range policy.ObjectKinds {
		if kind.Name == "pool" || kind.Name == "service" {
			continue
		}

		growth[objects] += int64(kind.Len(to) - kind.Len(from))
		for _, name := range kind.Touched(from, to) {
			growth[text] += int64(len(kind.JSON(to, name)) - len(kind.JSON(from, name)))
		}
	}

	growth[objects] += int64(to.Fetched.Len() - from.Fetched.Len()) // a catalog lists these
	growth[objects] += int64(to.Secrets.Len() - from.Secrets.Len())
	for _, name := range to.Secrets.Touched(from.Secrets) {
		was, _ := from.Secrets.Get(name)
		is, _ := to.Secrets.Get(name)
		growth[text] += int64(len(is.Sealed) - len(was.Sealed))
	}

	for _, subject := range to.Latencies.Touched(from.Latencies) {
		was, _ := from.Latencies.Get(subject)
		is, _ := to.Latencies.Get(subject)
		growth[latencies] += int64(len(is.Regions) - len(was.Regions))
	}
	return growth
}

// largestObject returns the ID and the bytes of the largest zone or pool.
func largestObject(s *policy.State) (id string, bytes int64) {
	for key, z := range s.Zones.All {
		if n := zoneSize(s, key).bytes(); n > bytes {
			id, bytes = "zone/"+z.Name.String(), n
		}
	}

	for key, arrival := range s.Arrivals.All {
		if n := zoneSize(s, key).bytes(); n > bytes {
			id, bytes = "zone/"+arrival.Zone.Name.String(), n
		}
	}

	for name := range s.Pools.Refs {
		if n := poolSize(s, name).bytes(); n > bytes {
			id, bytes = "pool/"+name, n
		}
	}
	return id, bytes
}
