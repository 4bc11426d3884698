package bench

import (
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/maxmind/mmdbwriter"
	"github.com/maxmind/mmdbwriter/mmdbtype"
	"github.com/miekg/dns"
)

const (
	benchZone       = "bench.test"
	benchNames      = 10_000 // of each kind
	benchQueryCount = 16_384 // of each kind; the load generator cycles through them
	// cityNetworks is chosen so that six regions divide the database into as many ranges as GeoLite2-City, nearly
	// 700,000.
	cityNetworks = 800_000
)

// benchRegions lists the regions of the services. Each has one country, so that servers that steer by country give the
// same answers as those that steer by distance.
var benchRegions = []struct {
	name, iata, country, continent string
	lat, lon                       float64
}{
	{"us", "IAD", "US", "NA", 38.95, -77.45}, {"eu", "FRA", "DE", "EU", 50.03, 8.57}, {"ap", "SIN", "SG", "AS", 1.36, 103.99},
	{"sa", "GRU", "BR", "SA", -23.43, -46.47}, {"au", "SYD", "AU", "OC", -33.95, 151.18}, {"jp", "NRT", "JP", "AS", 35.76, 140.39},
}

// regionAddress returns the address of a region's first endpoint.
func regionAddress(region int) netip.Addr {
	return netip.AddrFrom4([4]byte{198, 51, 100, byte(region + 1)})
}

// secondAddress returns the address of a region's second endpoint.
func secondAddress(region int) netip.Addr {
	return netip.AddrFrom4([4]byte{198, 51, 100, byte(region + 101)})
}

// staticAddress returns the address of static name i.
func staticAddress(i int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, byte(i >> 16), byte(i >> 8), byte(i)})
}

// workload is the data that all servers load, and the queries that they get.
type workload struct {
	cityDatabase string // path of a City database in MaxMind's format
	queries      map[string][]benchQuery

	moreLimits string // for Meridian's dns.rateLimit, starting with a comma
}

// benchKinds lists the kinds of query.
var benchKinds = []string{"static", "steered", "nxdomain", "cname", "cookie"}

func newWorkload(t *testing.T) *workload {
	w := &workload{cityDatabase: t.TempDir() + "/city.mmdb", queries: map[string][]benchQuery{}}
	clients := w.writeCityDatabase(t)
	r := rand.New(rand.NewPCG(1, 2))
	for _, kind := range benchKinds {
		list := make([]benchQuery, benchQueryCount)
		for id := range list {
			n := r.IntN(benchNames)
			m := new(dns.Msg)
			q := benchQuery{address: staticAddress(n).AsSlice()}
			switch kind {
			case "static":
				m.SetQuestion(fmt.Sprintf("s%05d.%s.", n, benchZone), dns.TypeA)
			case "cookie":
				m.SetQuestion(fmt.Sprintf("s%05d.%s.", n, benchZone), dns.TypeA)
				m.SetEdns0(1232, false)
				m.IsEdns0().Option = append(m.IsEdns0().Option, &dns.EDNS0_COOKIE{Code: dns.EDNS0COOKIE, Cookie: hex.EncodeToString([]byte(fmt.Sprintf("%08d", id)))})
			case "cname":
				m.SetQuestion(fmt.Sprintf("c%05d.%s.", n, benchZone), dns.TypeA)
				q.alias = true
			case "nxdomain":
				m.SetQuestion(fmt.Sprintf("x%05d.%s.", n, benchZone), dns.TypeA)
				q = benchQuery{rcode: dns.RcodeNameError}
			case "steered":
				c := clients[r.IntN(len(clients))]
				m.SetQuestion(fmt.Sprintf("w%05d.%s.", n, benchZone), dns.TypeA)
				m.SetEdns0(1232, false)
				m.IsEdns0().Option = append(m.IsEdns0().Option, &dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: 24, Address: c.subnet.AsSlice()})
				q.address, q.other = regionAddress(c.region).AsSlice(), secondAddress(c.region).AsSlice()
			}

			m.Id, m.RecursionDesired = uint16(id), false
			var err error
			if q.packet, err = m.Pack(); err != nil {
				t.Fatal(err)
			}
			list[id] = q
		}
		w.queries[kind] = list
	}

	return w
}

// benchClient is a client subnet and the index of its nearest region.
type benchClient struct {
	subnet netip.Addr
	region int
}

// writeCityDatabase writes a database of adjacent networks from /18 to /26, each near one of the regions. It returns
// clients in those networks.
func (w *workload) writeCityDatabase(t *testing.T) (clients []benchClient) {
	r := rand.New(rand.NewPCG(3, 7))
	tree, err := mmdbwriter.New(mmdbwriter.Options{DatabaseType: "GeoLite2-City", DisableIPv4Aliasing: true, IncludeReservedNetworks: true, KeyGenerator: byCityName{}})
	if err != nil {
		t.Fatal(err)
	}

	const places = 2000
	var records [places]mmdbtype.Map
	for i := range records {
		g := benchRegions[i%len(benchRegions)]
		records[i] = mmdbtype.Map{
			"country": mmdbtype.Map{"iso_code": mmdbtype.String(g.country)}, "continent": mmdbtype.Map{"code": mmdbtype.String(g.continent)},
			"city":     mmdbtype.Map{"names": mmdbtype.Map{"en": mmdbtype.String(fmt.Sprint(i))}},
			"location": mmdbtype.Map{"latitude": mmdbtype.Float64(g.lat + 4*r.Float64() - 2), "longitude": mmdbtype.Float64(g.lon + 4*r.Float64() - 2)},
		}
	}

	next := uint32(1 << 24)
	for range cityNetworks {
		bits := 18 + r.IntN(9)
		for next&(1<<(32-bits)-1) != 0 {
			bits++
		}

		first := netip.AddrFrom4([4]byte{byte(next >> 24), byte(next >> 16), byte(next >> 8), byte(next)})
		at := r.IntN(places)
		if err := tree.Insert(&net.IPNet{IP: first.AsSlice(), Mask: net.CIDRMask(bits, 32)}, records[at]); err != nil {
			t.Fatal(err)
		}
		if first := first.As4(); bits <= 24 && !slices.Contains([]byte{10, 100, 127, 169, 172, 192, 198, 203}, first[0]) { // these contain reserved ranges without a location
			clients = append(clients, benchClient{netip.AddrFrom4(first), at % len(benchRegions)})
		}

		next += 1 << (32 - bits)
		if next>>24 >= 224 {
			break
		}
	}

	file, err := os.Create(w.cityDatabase)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	if _, err := tree.WriteTo(file); err != nil {
		t.Fatal(err)
	}
	return clients
}

// byCityName keys database records by city name, which is cheaper than hashing them.
type byCityName struct{}

func (byCityName) Key(v mmdbtype.DataType) ([]byte, error) {
	return []byte(v.(mmdbtype.Map)["city"].(mmdbtype.Map)["names"].(mmdbtype.Map)["en"].(mmdbtype.String)), nil
}

// zone returns the zone file. For servers that keep steered names in their zones, steered returns the record of such a
// name.
func (w *workload) zone(steered func(name string) string) string {
	var b strings.Builder
	b.WriteString("$TTL 300\n@ IN SOA ns1 hostmaster 1 3600 900 1209600 60\n@ IN NS ns1\nns1 IN A 192.0.2.1\n")
	for i := range benchNames {
		fmt.Fprintf(&b, "s%05d IN A %s\nc%05d IN CNAME s%05d\n", i, staticAddress(i), i, i)
		if steered != nil {
			b.WriteString(steered(fmt.Sprintf("w%05d", i)) + "\n")
		}
	}
	return b.String()
}

const (
	benchSignal = "other"
	benchSteer  = `{"nearest": [{"pool": "us"}, {"pool": "eu"}, {"pool": "ap"}, {"pool": "sa"}, {"pool": "au"}, {"pool": "jp"}]}`
)

// document returns Meridian's configuration.
func (w *workload) document() string {
	var b strings.Builder
	b.WriteString("regions:\n")
	for _, r := range benchRegions {
		fmt.Fprintf(&b, "- {name: %s, place: {iata: %s}}\n", r.name, r.iata)
	}

	fmt.Fprintf(&b, "monitors: [{name: %s, signal: {name: %s}}]\npools:\n", benchSignal, benchSignal)
	for i, r := range benchRegions {
		// The second endpoint stays out of the answers until the signal is set.
		fmt.Fprintf(&b, "- {name: %s, region: %s, endpoints: [{name: a, address: %s}, {name: b, address: %s, monitor: %s}]}\n", r.name, r.name, regionAddress(i), secondAddress(i), benchSignal)
	}

	b.WriteString("services:\n")
	for i := range benchNames {
		fmt.Fprintf(&b, "- {name: w%05d.%s, ttl: 30, steer: %s}\n", i, benchZone, benchSteer)
	}
	return b.String()
}
