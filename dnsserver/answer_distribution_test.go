package dnsserver

import (
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/location"
)

// weightedState returns a state whose services split traffic by endpoint weight, by branch weight, and by both below a
// nearest branch.
func weightedState(t *testing.T) *policy.State {
	t.Helper()
	s := policy.NewState()
	s.Index = 1
	z := parseZone(t, exampleZone)
	s.Zones.Set(z.Name.Key(), z)

	for name, iata := range map[string]string{"us": "IAD", "eu": "FRA"} {
		s.Regions.Set(name, policy.Object[policy.Region]{Rev: 1, Spec: policy.Region{Name: name, Place: &location.Place{IATA: iata}}})
	}

	next := byte(0)
	for name, weights := range map[string][]int{"us-1": {1, 1, 1}, "us-2": {1, 2, 5, 0}, "eu-1": {3, 1}, "eu-2": {7}} {
		p := policy.Pool{Name: name, Region: name[:2]}
		for i, w := range weights {
			next++
			p.Endpoints = append(p.Endpoints, policy.Endpoint{Name: string(rune('a' + i)), Address: netip.AddrFrom4([4]byte{203, 0, 113, next}), Weight: &w})
		}
		s.Pools.Set(name, policy.Object[policy.Pool]{Rev: 1, Spec: p})
	}

	part := func(weight int, pool string) policy.Branch {
		return policy.Branch{Pool: pool, Weight: &weight}
	}
	shared := func(iata string, b ...policy.Branch) policy.Branch {
		return policy.Branch{Weighted: b, Place: &location.Place{IATA: iata}}
	}
	for name, steer := range map[string]policy.Steering{
		"pool":     {Pool: "us-2"},
		"weighted": {Weighted: []policy.Branch{part(1, "us-1"), part(3, "us-2"), part(6, "eu-2")}},
		"nested": {Nearest: []policy.Branch{
			shared("IAD", part(9, "us-1"), part(1, "us-2")), shared("FRA", part(2, "eu-1"), part(3, "eu-2")),
		}},
	} {
		svc := policy.Service{Name: dnszone.MustName(name + ".example.test"), Steer: steer}
		s.Services.Set(svc.ID(), policy.Object[policy.Service]{Rev: 1, Spec: svc})
	}

	return s
}

// TestAnswersMatchExplainedDistribution sends 10,000 queries per service over a real socket, and compares the answers
// with the distribution that explain reports. The choice of clients is seeded but the server's choice of answers is
// not, so the test fails by chance once in a million runs.
func TestAnswersMatchExplainedDistribution(t *testing.T) {
	tier.NotQuick(t)

	table, err := geo.Embedded()
	if err != nil {
		t.Fatal(err)
	}

	compiled, err := snapshot.Compile(nil, weightedState(t), snapshot.Local{Geo: table})
	if err != nil {
		t.Fatal(err)
	}

	s := startServer(t, Config{Listen: []string{"127.0.0.1:0"}})
	s.Publish(answer.NewView(nil, compiled))
	conn, err := net.Dial("udp", s.Addrs()[0].String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	clients := []netip.Prefix{netip.MustParsePrefix("8.8.8.0/24"), netip.MustParsePrefix("91.10.0.0/24"), netip.MustParsePrefix("127.0.0.0/8")}
	chooser := rand.New(rand.NewPCG(1, 2))
	for _, svc := range compiled.Services.All() {
		t.Run(svc.ID, func(t *testing.T) {
			queries := make([]int, len(clients))
			answers := make([]map[string]int, len(clients))
			packets := make([][]byte, len(clients))
			for i, c := range clients {
				answers[i], packets[i] = map[string]int{}, subnetQuery(t, svc.ID, c)
			}

			for n := range 10_000 {
				i := chooser.IntN(len(clients))
				packets[i][0], packets[i][1] = byte(n>>8), byte(n)
				queries[i]++
				answers[i][queryAddress(t, conn, packets[i])]++
			}

			for i, c := range clients {
				x, err := compiled.Explain(snapshot.ExplainQuery{Name: svc.Spec().Name, Type: dnszone.TypeA, Client: c})
				if err != nil {
					t.Fatal(err)
				}
				if p := chiSquareP(t, x, queries[i], answers[i]); p < 1e-6/9 {
					t.Errorf("%s: %v of %d answers, which is one in %.0f\n%s", c, answers[i], queries[i], 1/p, x.Text())
				}
			}
		})
	}
}

// subnetQuery returns a packed A query with an ECS option for client. It omits the option for loopback, which has no
// location.
func subnetQuery(t *testing.T, name string, client netip.Prefix) []byte {
	t.Helper()
	q := new(dns.Msg)
	q.SetQuestion(dns.Fqdn(name), dns.TypeA)
	q.SetEdns0(1232, false)

	if !client.Addr().IsLoopback() {
		q.IsEdns0().Option = append(q.IsEdns0().Option, &dns.EDNS0_SUBNET{
			Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: uint8(client.Bits()), Address: client.Addr().AsSlice(),
		})
	}

	packet, err := q.Pack()
	if err != nil {
		t.Fatal(err)
	}
	return packet
}

// queryAddress sends one query and returns the single address in its answer.
func queryAddress(t *testing.T, conn net.Conn, packet []byte) string {
	t.Helper()
	_ = conn.SetDeadline(time.Now().Add(testTimeout))
	if _, err := conn.Write(packet); err != nil {
		t.Fatal(err)
	}

	b := make([]byte, 1500)
	n, err := conn.Read(b)
	if err != nil {
		t.Fatal(err)
	}

	var m dns.Msg
	if err := m.Unpack(b[:n]); err != nil {
		t.Fatal(err)
	}
	if a, ok := firstRR(m.Answer).(*dns.A); ok && len(m.Answer) == 1 && [2]byte(b) == [2]byte(packet) {
		return a.A.String()
	}

	t.Fatalf("not an answer with one address: %v", &m)
	return ""
}

func firstRR(list []dns.RR) dns.RR {
	if len(list) == 0 {
		return nil
	}
	return list[0]
}

// chiSquareP returns the probability of counts at least this far from the explained distribution (Pearson's chi-square
// test).
func chiSquareP(t *testing.T, x *snapshot.Explanation, queries int, answers map[string]int) float64 {
	t.Helper()
	sum, known := 0.0, 0
	for _, d := range x.Distribution {
		want := d.Probability * float64(queries)
		got := answers[d.Answers[0]]
		known += got
		sum += (float64(got) - want) * (float64(got) - want) / want
	}

	if known != queries {
		t.Errorf("%s: %d of %d answers are not of the distribution: %v\n%s", x.Client, queries-known, queries, answers, x.Text())
	}

	k := float64(len(x.Distribution) - 1)
	if k == 0 {
		return 1
	}

	// Wilson-Hilferty approximation: the cube root is nearly normally distributed.
	z := (math.Cbrt(sum/k) - (1 - 2/(9*k))) / math.Sqrt(2/(9*k))
	return math.Erfc(z/math.Sqrt2) / 2
}

func TestChiSquareP(t *testing.T) {
	x := &snapshot.Explanation{}
	for i := range 5 {
		x.Distribution = append(x.Distribution, snapshot.Share{Answers: []string{fmt.Sprint(i)}, Probability: .2})
	}

	even := map[string]int{"0": 200, "1": 200, "2": 200, "3": 200, "4": 200}
	if p := chiSquareP(t, x, 1000, even); p < .9 {
		t.Errorf("as stated: %v", p)
	}

	even["0"], even["1"] = 300, 100 // chi-square 100 with 4 degrees of freedom
	if p := chiSquareP(t, x, 1000, even); p > 1e-15 {
		t.Errorf("far off: %v", p)
	}

	even["0"], even["1"] = 242, 158 // 17.64: one in 689
	if p := chiSquareP(t, x, 1000, even); p < 1.2e-3 || p > 1.7e-3 {
		t.Errorf("a little off: %v", p)
	}
}
