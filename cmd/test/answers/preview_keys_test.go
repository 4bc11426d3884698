package answers

import (
	"fmt"
	"maps"
	"math"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// template is a configuration with slots, written as <name> or <name=default>.
const template = `
regions:
  - {name: us, provider: cloud, place: {iata: <place=IAD>}, <region>}
  - {name: eu, place: {iata: FRA}}
monitors:
  - {name: m, <probe=tcp: {port: 80}>, <monitor>}
pools:
  - {name: us, region: us, monitor: m, <pool> endpoints: [{name: <a=a>, address: 192.0.2.1, <endpoint>}, {name: b, address: 192.0.2.2, <b>}]}
  - {name: eu, region: eu, monitor: m, endpoints: [{name: a, address: 192.0.2.11}]}
  - {name: cdn, endpoints: [{name: <cdn=a>, hostname: one.example.net}, {name: b, hostname: two.example.net}]}
  - {name: none, owner: others, endpoints: []}
  <pools>
templates:
  - {name: t, steer: <template={pool: us}>}
services:
  - {name: www.example.com, steer: <steer={failover: [{pool: us}, {pool: eu}]}>, <service>}
  <services>
<more>
`

// slots holds the text for some slots of the template.
type slots map[string]string

var slotPattern = regexp.MustCompile(`<(\w+)=?([^>]*)>`)

// put returns the change that applies the template. Later slots replace earlier ones.
func put(t *testing.T, list ...slots) change.PutConfig {
	text := slotPattern.ReplaceAllStringFunc(template, func(slot string) string {
		parts := slotPattern.FindStringSubmatch(slot)
		for _, s := range slices.Backward(list) {
			if text, ok := s[parts[1]]; ok {
				return text
			}
		}
		return parts[2]
	})

	c, err := document.Decode([]byte(text), "")
	if err != nil {
		t.Fatalf("decoding the configuration: %v\n%s", err, text)
	}
	return change.PutConfig{Config: *c, Force: true}
}

// responses holds, by question and client network, how many of some evenly spaced draws gave each response.
type responses map[string]map[string]int

// respond asks for several names from many networks, and for a private subnet through their resolvers.
func respond(t *testing.T, snap *snapshot.Snapshot) responses {
	view := answer.NewView(nil, snap)
	responder := answer.Responder{UDPSize: 1232}
	found := responses{}
	ask := func(label string, q *dns.Msg, from netip.Addr) {
		packet, err := q.Pack()
		if err != nil {
			t.Fatal(err)
		}

		packets := map[string]int{}
		for i := range uint64(draws) {
			request := answer.Request{Packet: packet, Client: from, Mono: 1, Rand: math.MaxUint64 / (2 * draws) * (2*i + 1)}
			packets[string(responder.Respond(view, nil, &request))]++
		}

		counts := map[string]int{}
		for packet, n := range packets {
			var r dns.Msg
			if err := r.Unpack([]byte(packet)); err != nil {
				t.Fatal(err)
			}
			counts[fmt.Sprint(r.Rcode, r.Answer)] += n
		}
		found[fmt.Sprint(q.Question[0].Name, q.Question[0].Qtype, label, from)] = counts
	}

	for _, client := range clients {
		for _, typ := range queryTypes {
			for _, name := range []string{"shop.app", "www.shop.app", "api.shop.app", "empty"} {
				ask(" ", new(dns.Msg).SetQuestion(name+".example.com.", typ), nearby(client, 0))
			}
			for i := range uint64(16) {
				ask(" ", new(dns.Msg).SetQuestion("www.example.com.", typ), nearby(client, i))
			}
		}

		q := new(dns.Msg).SetQuestion("www.example.com.", dns.TypeA).SetEdns0(1232, false)
		q.IsEdns0().Option = []dns.EDNS0{&dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: 24, Address: []byte{10, 1, 0, 0}}}
		ask(" for 10.1.0.0/24 ", q, nearby(client, 0))
	}
	return found
}

// difference describes one response that differs from those of another snapshot, or returns "".
func (r responses) difference(other responses) string {
	for _, question := range slices.Sorted(maps.Keys(r)) {
		if !maps.Equal(r[question], other[question]) {
			return fmt.Sprintf("%s: %v, then %v", question, r[question], other[question])
		}
	}
	return ""
}

// previewOf applies the template with the slots was, lets the probes settle, and then applies it with is too. It
// returns the preview of that, and a difference that DNS shows at first or after the next probes.
func previewOf(t *testing.T, records string, was, is slots, dead ...string) (*snapshot.Preview, string) {
	cl := newCluster(t, worldOfClients(t, geo.EmptyTable()), records)
	for _, host := range dead {
		cl.dead[host] = true
	}

	cl.mustApply(put(t, was))
	cl.settle()
	before := cl.snapshot()
	answered := respond(t, before)

	cl.mustApply(put(t, was, is))
	after, err := snapshot.Compile(before, cl.state, snapshot.Local{Geo: cl.table}) // as a node does
	if err != nil {
		t.Fatal(err)
	}
	p, err := after.Preview(before, nil)
	if err != nil {
		t.Fatal(err)
	}

	if d := answered.difference(respond(t, cl.snapshot())); d != "" {
		return p, d
	}
	cl.settle()
	return p, answered.difference(respond(t, cl.snapshot()))
}

// TestPreviewOfEachKey changes one key at a time. A preview must say that nothing changes exactly if DNS agrees.
func TestPreviewOfEachKey(t *testing.T) {
	const (
		a, b, eu = "192.0.2.1", "192.0.2.2", "192.0.2.11"
		nearest  = "{nearest: [{pool: us}, {pool: eu}]}"
		split    = "{weighted: [{pool: us}, {pool: cdn}]}"
		wildcard = "- {name: '*.app.example.com', steer: {pool: us}}"
		unused   = "- {name: new, region: us, monitor: m, endpoints: [{name: a, address: 192.0.2.21}, {name: b, address: 192.0.2.22}]}"
		standby  = "{failover: [{pool: us}, {pool: eu}, {pool: new}]}"
		inside   = "inside: {sources: [%s], steer: {pool: eu}}"
		rule     = "safetyRules: [{name: r, appliesTo: [automation], atLeast: {regions: 2}}]"
	)
	sticky := slots{"service": "sticky: client"}

	for _, c := range []struct {
		name    string
		was, is slots
		dead    []string
		same    bool
	}{
		{name: "sticky added", is: sticky},
		{name: "sticky removed", was: sticky, is: slots{"service": ""}},
		{name: "sticky for other IPv4 networks", was: sticky, is: slots{"service": "sticky: {ipv4: 16}"}},
		{name: "sticky for other IPv6 networks", was: sticky, is: slots{"service": "sticky: {ipv6: 32}"}},
		{name: "sticky with one answer", is: sticky, dead: []string{a}, same: true},
		{name: "sticky spelled out", was: sticky, is: slots{"service": "sticky: {ipv4: 24}"}, same: true},
		{name: "sticky weights doubled", was: sticky, is: slots{"endpoint": "weight: 2", "b": "weight: 2"}, same: true},
		{name: "sticky hostname renamed", was: slots{"steer": "{pool: cdn}", "service": "sticky: client"}, is: slots{"cdn": "c"}},
		{name: "sticky beside hostnames", was: slots{"steer": split}, is: sticky},
		{name: "answers", is: slots{"service": "answers: 2"}},
		{name: "ttl", is: slots{"service": "ttl: 59"}},
		{name: "ttl range", is: slots{"service": "ttl: {min: 5, max: 60}"}},
		{name: "interval under a ttl range", was: slots{"service": "ttl: {min: 5, max: 60}"}, is: slots{"monitor": "interval: 15s"}},
		{name: "interval", is: slots{"monitor": "interval: 15s"}, same: true},
		{name: "families", was: slots{"steer": nearest, "b": "addresses: ['2001:db8::2']"}, is: slots{"service": "families: independent"}},
		{name: "last resort", is: slots{"service": "lastResort: nodata"}, dead: []string{a, b, eu}},
		{name: "unused last resort", is: slots{"service": "lastResort: nodata"}, same: true},
		{name: "inside", is: slots{"service": fmt.Sprintf(inside, "91.10.0.0/16")}},
		{name: "inside sources", was: slots{"service": fmt.Sprintf(inside, "91.10.0.0/16")}, is: slots{"service": fmt.Sprintf(inside, "91.10.0.0/24")}},
		{name: "template", was: slots{"steer": "{template: t}"}, is: slots{"template": "{pool: eu}"}},
		{name: "unused template", is: slots{"template": "{pool: eu}"}, same: true},
		{name: "bias", was: slots{"steer": nearest}, is: slots{"steer": "{nearest: [{pool: us, bias: 99}, {pool: eu}]}"}},
		{name: "place of a region", was: slots{"steer": nearest}, is: slots{"place": "SYD"}},
		{name: "place of clients", was: slots{"steer": nearest}, is: slots{"more": "places: [{cidr: 91.10.1.0/24, country: US}]"}},
		{name: "place of private clients", was: slots{"steer": nearest}, is: slots{"more": "places: [{cidr: 10.1.0.0/16, country: US}]"}},
		{name: "place of private sticky clients", was: sticky, is: slots{"more": "places: [{cidr: 10.1.0.0/16, country: US}]"}},
		{name: "place that decides nothing", is: slots{"more": "places: [{cidr: 10.1.0.0/16, country: US}]"}, same: true},
		{name: "minAvailable", is: slots{"pool": "minAvailable: 2,"}, dead: []string{a}},
		{name: "panicThreshold", is: slots{"pool": "panicThreshold: 75%,"}, dead: []string{a}},
		{name: "weight", is: slots{"endpoint": "weight: 3"}},
		{name: "records", is: slots{"endpoint": "records: {TXT: [x]}"}},
		{name: "labels", is: slots{"endpoint": "labels: {x: y}"}, same: true},
		{name: "downWhen of a region", is: slots{"region": "downWhen: {region: 50%}"}, dead: []string{a}},
		{name: "downWhen of a provider", is: slots{"more": "providers: [{name: cloud, downWhen: 50%}]"}, dead: []string{a}},
		{name: "unused pool", was: slots{"region": "downWhen: {region: 50%}"}, is: slots{"pools": unused}, dead: []string{"192.0.2.21", "192.0.2.22"}, same: true},
		{name: "standby pool that trips downWhen", was: slots{"region": "downWhen: {region: 50%}"}, is: slots{"pools": unused, "steer": standby}, dead: []string{"192.0.2.21", "192.0.2.22"}},
		{name: "probe", is: slots{"endpoint": "probe: {address: 192.0.2.99}"}, dead: []string{"192.0.2.99"}},
		{name: "rule for automation added", was: slots{"service": "lastResort: {pool: eu}"}, is: slots{"more": rule}, dead: []string{a, b, eu}},
		{name: "rule for automation removed", was: slots{"service": "lastResort: {pool: eu}", "more": rule}, is: slots{"more": ""}, dead: []string{a, b, eu}},
		{name: "service without endpoints", is: slots{"services": "- {name: empty.example.com, steer: {pool: none}}"}},
		{name: "service like its wildcard", was: slots{"services": wildcard}, is: slots{"services": wildcard + "\n  - {name: api.shop.app.example.com, steer: {pool: us}}"}},
		{name: "service like its wildcard removed", was: slots{"services": wildcard + "\n  - {name: shop.app.example.com, steer: {pool: us}}"}, is: slots{"services": wildcard}},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, difference := previewOf(t, "", c.was, c.is, c.dead...)
			if (difference == "") != c.same {
				t.Fatalf("DNS shows the difference %q, want the same answers: %v", difference, c.same)
			}
			if p.Unchanged() != c.same {
				t.Errorf("got the preview %+v, but DNS shows the difference %q", p, difference)
			}
		})
	}
}

func TestPreviewOfStickyShares(t *testing.T) {
	for service, want := range map[string]float64{"": 0.5, "sticky: {ipv4: 16}": 0.5, "sticky: {ipv6: 32}": 0} {
		p, _ := previewOf(t, "", slots{"service": "sticky: client"}, slots{"service": service})
		if len(p.Effects) != 1 || math.Abs(p.Effects[0].Moved-want) > 0.05 {
			t.Errorf("%q: got the effects %+v, want one that moves %v of the IPv4 clients", service, p.Effects, want)
		}
	}
}

func TestPreviewNamesWhatWildcardsLose(t *testing.T) {
	const (
		wildcard = "- {name: '*.app.example.com', steer: {pool: us}}"
		parent   = "wildcard *.app.example.com, so they stop resolving: shop.app.example.com, *.shop.app.example.com, *.api.shop.app.example.com;"
	)

	for _, c := range []struct{ name, records, services, added, want string }{
		{"a wildcard service", "", wildcard, "api.shop.app", parent},
		{"a wildcard record", "*.app 30 A 192.0.2.9\n", "", "api.shop.app", parent},
		{"a wildcard service beside a challenge", "_acme-challenge.shop.app 30 TXT x\n", wildcard, "api.shop.app", parent},
		{"only names below", "", wildcard, "shop.app", "stop resolving: *.shop.app.example.com;"},
		{"a nearer wildcard", "", wildcard, "*.shop.app", "stop resolving: shop.app.example.com;"},
		{"no wildcard", "", "", "api.shop.app", ""},
		{"a name that existed", "shop.app 30 TXT x\n", wildcard, "api.shop.app", ""},
	} {
		added := fmt.Sprintf("%s\n  - {name: '%s.example.com', steer: {pool: eu}}", c.services, c.added)
		p, _ := previewOf(t, c.records, slots{"services": c.services}, slots{"services": added})
		if got := strings.Join(p.Others, "\n"); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// TestPreviewOfWhatComesLater covers the changes that no node's answers show at once.
func TestPreviewOfWhatComesLater(t *testing.T) {
	const transfer = "zoneTransfers: [{name: t, zones: [example.com], allow: [192.0.2.53], %s}]"
	transferred := slots{"more": fmt.Sprintf(transfer, "")}

	for _, c := range []struct {
		was, is slots
		dead    []string
		want    string
	}{
		{was: transferred, is: slots{"more": ""}, want: "transfers of example.com stop"},
		{is: transferred, want: "the transfers of example.com change"},
		{was: transferred, is: slots{"more": fmt.Sprintf(transfer, "followHealth: true")}},
		{was: transferred, is: slots{"more": fmt.Sprintf(transfer, "requireTLS: true")}, want: "the transfers of example.com change"},
		{was: transferred, is: slots{"more": fmt.Sprintf(transfer, "owner: terraform")}},
		{was: transferred, is: slots{"steer": "{pool: eu}"}, dead: []string{"192.0.2.1", "192.0.2.2"}, want: "secondaries get other records"},
		{is: slots{"more": "secondaryZones: [{name: example.org, primaries: [192.0.2.53]}]"}, want: "example.org from the primaries"},
		{is: slots{"more": "signingPolicies: [{name: example.com}]"}, want: "the DNSSEC signing of example.com changes"},
		{is: slots{"pools": "- {name: lb, endpoints: [{name: a, hostname: lb.example.net, resolve: flatten}]}", "steer": "{failover: [{pool: lb}, {pool: us}]}"}, want: "lookups"},
		{was: slots{"probe": "http: {host: '{service}'}"}, is: slots{"services": "- {name: a.example.com, steer: {pool: us}}"}, want: "checks"},
	} {
		p, _ := previewOf(t, "", c.was, c.is, c.dead...)
		if got := strings.Join(append(p.Others, p.DependsOn...), "\n"); !strings.Contains(got, c.want) || p.Unchanged() != (c.want == "") {
			t.Errorf("%v, then %v: got %q in %+v, want %q", c.was, c.is, got, p, c.want)
		}
	}
}

func TestPreviewOfACapacityThatSheds(t *testing.T) {
	for limit, want := range map[int]int{50: 1, 1000: 0} {
		cl := newCluster(t, geo.EmptyTable(), "")
		cl.mustApply(put(t))
		cl.settle()
		cl.mustApply(change.PutLoad{Loads: []change.TargetLoad{{Target: "pool/us", Value: new(100.0)}}})

		before := cl.snapshot()
		cl.mustApply(put(t, slots{"pool": fmt.Sprintf("capacity: {limit: %d},", limit)}))
		p, err := cl.snapshot().Preview(before, nil)
		if err != nil || p.Rechecked != want {
			t.Errorf("a load of 100 and a limit of %d: got %+v, %v, want %d services that may change", limit, p, err, want)
		}
	}
}

// TestPreviewLeadsWithLostAnswers has more services than a preview lists. The one that matters is the last by name, and
// moves the fewest clients.
func TestPreviewLeadsWithLostAnswers(t *testing.T) {
	services := ""
	for i := range 120 {
		services += fmt.Sprintf("- {name: s%d.example.com, steer: {template: t}}\n  ", i)
	}

	fenced := "{geo: [{match: {countries: [DE]}, pool: none}], default: {pool: us}, fence: true}"
	p, _ := previewOf(t, "", slots{"services": services}, slots{"template": "{pool: eu}", "steer": fenced})
	first := slices.MinFunc(p.Effects, func(a, b snapshot.Effect) int { return a.Rank - b.Rank })
	if first.Service != "www.example.com" || first.Unanswered == 0 || first.Unanswered == 1 || p.More != 21 {
		t.Errorf("got %+v first, and %d more services, want some clients of www.example.com unanswered, and 21 more", first, p.More)
	}
	if r := first.Routes; len(r) != 1 || r[0].To != "nothing" || !slices.Equal(r[0].Countries, []string{"DE"}) {
		t.Errorf("got the routes %+v, want one from DE to nothing", r)
	}
}
