package traffic

import (
	"fmt"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
)

// sampleOf returns a sampled query that a resolver sent for a client subnet, with its response.
func sampleOf(t *testing.T, name, subnet string, answers ...string) dnsserver.Sample {
	t.Helper()
	q := new(dns.Msg).SetQuestion(name, dns.TypeA)
	q.SetEdns0(1232, false)
	e := &dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: 32, Address: net.ParseIP(subnet)}
	q.IsEdns0().Option = append(q.IsEdns0().Option, e)
	r := new(dns.Msg).SetReply(q)
	scoped := *e
	scoped.SourceScope = 16
	r.SetEdns0(1232, false)
	r.IsEdns0().Option = append(r.IsEdns0().Option, &scoped)

	for _, a := range answers {
		rr, err := dns.NewRR(name + " 30 IN A " + a)
		if err != nil {
			t.Fatal(err)
		}
		r.Answer = append(r.Answer, rr)
	}

	s := dnsserver.Sample{At: time.Now(), Client: netip.MustParseAddr("192.0.2.53")}
	var err error
	if s.Query, err = q.Pack(); err == nil {
		s.Response, err = r.Pack()
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Sampling runs only for the requested time, stores only clients' networks, and keeps its tables bounded.
func TestQuerySampler(t *testing.T) {
	var waiting []dnsserver.Sample
	every := -1
	tp := &querySampler{node: "ns1", set: func(n int) { every = n }, country: func(netip.Addr) string { return "DE" }, samples: func(yield func(dnsserver.Sample)) uint64 {
		for _, s := range waiting {
			yield(s)
		}
		waiting = nil
		return 3
	}}

	now := time.Now()
	waiting = []dnsserver.Sample{sampleOf(t, "www.example.com.", "91.10.3.77")}
	tp.collect(now)
	if tp.sampled != 0 || every != -1 {
		t.Error("it samples though nobody has asked for it")
	}

	tp.configure(querystats.SampleRequest{Every: 100, For: units.Duration(time.Minute)}, now)
	waiting = []dnsserver.Sample{sampleOf(t, "WWW.example.com.", "91.10.3.77", "198.51.100.1", "198.51.100.2"), {Query: []byte("nonsense")}}
	tp.collect(now)

	got := tp.result(10, now)
	if every != 100 || len(got.Items) != 1 || got.Dropped != 3 {
		t.Fatalf("result = %+v at 1 in %d, want one query and 3 dropped at 1 in 100", got, every)
	}
	if q := got.Items[0]; q.Name != "www.example.com" || q.Type != "A" || q.Client != netip.MustParsePrefix("91.10.3.0/24") || q.Country != "DE" || len(q.Answers) != 2 || q.Answers[0] != "198.51.100.1" ||
		q.Rcode != "NOERROR" || q.Scope != 16 || q.Node != "ns1" {
		t.Errorf("sampled query = %+v, want ns1's two A answers for www.example.com to 91.10.3.0/24 in DE, scope 16", q)
	}

	for i := range 3 * querystats.MaxSampledQueries {
		s := sampleOf(t, fmt.Sprintf("n%d.example.com.", i), "91.10.3.77")
		if i%3 == 0 {
			s = sampleOf(t, "often.example.com.", "91.10.3.77")
		}
		waiting = append(waiting, s)
	}

	tp.collect(now)
	got = tp.result(1<<20, now)
	if len(got.Items) != querystats.MaxSampledQueries || len(got.Names) != sketchSlots || got.Names[0].Key != "often.example.com" || got.Names[0].Count-got.Names[0].Over > querystats.MaxSampledQueries || got.Names[0].Count < querystats.MaxSampledQueries {
		t.Errorf("%d items, %d names, %+v", len(got.Items), len(got.Names), got.Names[0])
	}
	if len(tp.items) > 2*querystats.MaxSampledQueries {
		t.Errorf("%d are kept", len(tp.items))
	}

	tp.collect(now.Add(time.Minute))
	if every != 0 || tp.result(1, now).Every != 0 || len(tp.result(1, now).Items) != 1 {
		t.Errorf("after its time one of %d is sampled", every)
	}

	tp.collect(now.Add(time.Minute + sampleRetention + 1))
	if len(tp.result(1, now).Items) != 0 || len(tp.result(1, now).Names) != 0 {
		t.Error("it is not forgotten")
	}
}

// Counts are summed, and times are converted to the asking node's clock.
func TestQueriesAreJoined(t *testing.T) {
	now, wrong := time.Now(), time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)
	var out querystats.QuerySample
	for range 2 {
		mergeSample(&out, querystats.QuerySample{
			Every: 5, Sampled: 2, Dropped: 1, ToGo: units.Duration(time.Minute), Ago: units.Duration(time.Second),
			Items: []querystats.SampledQuery{{At: wrong}, {At: wrong.Add(-time.Second)}}, Names: []querystats.Tally{{Key: "a", Count: 2, Over: 1}},
		}, now)
	}

	if out.Every != 5 || out.Sampled != 4 || out.Dropped != 2 || len(out.Names) != 1 || out.Names[0] != (querystats.Tally{Key: "a", Count: 4, Over: 2}) || !out.Until.Equal(now.Add(time.Minute)) ||
		!out.Items[0].At.Equal(now.Add(-time.Second)) || !out.Items[3].At.Equal(now.Add(-2*time.Second)) {
		t.Errorf("merged sample = %+v, want the counts of both added, and their times on this node's clock", out)
	}
}
