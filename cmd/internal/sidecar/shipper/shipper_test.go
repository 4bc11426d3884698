package shipper

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// request returns a line of nginx for a request at a Unix time.
func request(at int64) string {
	return `91.10.3.77 - - [` + time.Unix(at, 0).Format("02/Jan/2006:15:04:05 -0700") + `] "GET / HTTP/1.1" 200 3 "-" "curl"`
}

// finish closes the period from one Unix time to another, and returns the requests by second and the seconds vouched for.
func finish(s *Shipper, from, to int64, read bool) (counts map[int64]int, vouched time.Duration) {
	s.ClosePeriod(time.Unix(from, 0), time.Unix(to, 0), read)
	counts = map[int64]int{}
	_ = s.Send(func(batch []policy.Observation) error {
		for _, o := range batch {
			vouched += o.Heartbeat
			if o.Count > 0 {
				counts[o.At.Unix()] += o.Count
			}
		}
		return nil
	})
	return counts, vouched
}

func TestVouchesOnlyForWhatItRead(t *testing.T) {
	var s Shipper
	for i, read := range []bool{false, true} { // the second period catches up
		s.Count("a.log", request(1))
		if counts, vouched := finish(&s, int64(i), int64(i+1), read); len(counts) > 0 || vouched > 0 {
			t.Errorf("period %d sends %v for %v", i, counts, vouched)
		}
	}

	s.Count("a.log", "some other format")
	if bad := s.ClosePeriod(time.Unix(2, 0), time.Unix(3, 0), true); bad["a.log"].Line != "some other format" {
		t.Errorf("the bad lines are %v", bad)
	}
	if count, heartbeat := s.backlog[0][0], s.backlog[0][1]; count.Client.String() != "0.0.0.0/0" || count.Count != 1 || heartbeat.Heartbeat != time.Second {
		t.Errorf("an unknown line gives %+v", s.backlog)
	}
}

func TestLongPeriodIsNoBurst(t *testing.T) {
	var s Shipper
	for range 31 {
		s.Count("a.log", request(1))
	}
	if counts, _ := finish(&s, 100, 103, true); counts[100] != 10 || counts[101] != 10 || counts[102] != 11 {
		t.Errorf("the counts are %v", counts)
	}
}

func TestOldLinesAreNotSent(t *testing.T) {
	var s Shipper
	s.ExpectReplay()
	for i, c := range []struct {
		from, to int64 // the times of the period's lines
		sent     int
	}{{0, 0, 0}, {100, 102, 2}, {102, 600, 0}, {600, 1003, 0}, {1003, 1004, 0}, {1004, 1005, 1}, {1005, 1100, 95}} {
		for at := c.from; at < c.to; at++ {
			s.Count("-", request(at))
		}

		now := int64(1000 + i)
		if counts, _ := finish(&s, now, now+1, true); counts[now] != c.sent {
			t.Errorf("period %d sends %v", i, counts)
		}
	}
}

func TestWholeOldLogIsSentAtItsEnd(t *testing.T) {
	var s Shipper
	s.ExpectReplay()
	s.Count("-", request(100))
	s.Count("-", request(200))
	finish(&s, 1000, 1001, true)

	s.EndReplay()
	if counts, vouched := finish(&s, 1002, 1002, true); counts[1001] != 2 || vouched > 0 {
		t.Errorf("it sends %v for %v", counts, vouched)
	}
}

func TestProbesInALogOfConnections(t *testing.T) {
	connection := func(client string) string {
		return client + `:40000 [26/Dec/2026:03:04:05.678] db db/a 1/0/3 0 -- 1/1/0/0/0 0/0`
	}

	for _, c := range []struct {
		client          string
		perSecond, want int
	}{{"192.0.2.53", 2, 0}, {"192.0.2.53", 7, 5}, {"91.10.3.77", 2, 2}} {
		s := Shipper{Probers: []netip.Addr{netip.MustParseAddr("192.0.2.53")}, ProbeRate: 2}
		var counts map[int64]int
		for now := range int64(100) {
			for range c.perSecond {
				s.Count("a.log", connection(c.client))
			}
			counts, _ = finish(&s, now, now+1, true)
		}

		if counts[99] != c.want {
			t.Errorf("%+v: the last second has %v", c, counts)
		}
	}
}

// HAProxy's default log has no User-Agent. If its probes counted as traffic, no drain of a small server would succeed.
func TestProbesOfTheRootWithoutAUserAgent(t *testing.T) {
	request := func(client, agent string) string {
		return client + ` - - [02/Jan/2026:03:04:05 +0000] "GET / HTTP/1.1" 200 3 "-" "` + agent + `"`
	}

	for _, c := range []struct {
		client, monitored string
		hasAgent          bool
		perSecond, want   int
	}{
		{"192.0.2.53", "/", false, 2, 0},
		{"192.0.2.53", "/", false, 7, 5},
		{"192.0.2.53", "/", true, 2, 2},
		{"192.0.2.53", "/healthz", false, 2, 2},
		{"91.10.3.77", "/", false, 2, 2},
	} {
		s := Shipper{ProbePaths: []string{c.monitored}, Probers: []netip.Addr{netip.MustParseAddr("192.0.2.53")}, ProbeRate: 2}
		if c.hasAgent {
			s.Count("a.log", request("192.0.2.53", "meridian-probe/1 (+health check)"))
		}

		var counts map[int64]int
		for now := range int64(100) {
			for range c.perSecond {
				s.Count("a.log", request(c.client, "-"))
			}
			counts, _ = finish(&s, now, now+1, true)
		}

		if counts[99] != c.want {
			t.Errorf("%+v: the last second has %v", c, counts)
		}
	}
}

func TestCountsErrorsOfRealRequestsOnly(t *testing.T) {
	s := Shipper{ProbePaths: []string{"/", "/healthz"}, Probers: []netip.Addr{netip.MustParseAddr("192.0.2.53")}, ProbeRate: 1}
	for range 7 {
		s.Count("a.log", `{"remote_addr":"91.10.3.77","uri":"/","status":500}`)
		s.Count("a.log", `{"remote_addr":"91.10.3.77","uri":"/","status":404}`)
		s.Count("a.log", `{"remote_addr":"91.10.3.77","uri":"/","status":499}`)
		s.Count("a.log", `{"remote_addr":"91.10.3.77","uri":"/","response_code":0}`)
		s.Count("a.log", `{"remote_addr":"198.51.100.1","uri":"/healthz","status":499}`)
		s.Count("a.log", `{"remote_addr":"91.10.3.77","uri":"/"}`)
		s.Count("a.log", `{"remote_addr":"192.0.2.53","uri":"/","status":503}`)
		s.Count("a.log", `{"remote_addr":"198.51.100.1","uri":"/healthz","status":200}`)
	}

	var all, measured, failed int
	for _, o := range s.observations(time.Unix(0, 0), time.Unix(3, 0)) {
		all += o.Count
		failed += o.Errors
		if o.HasStatus {
			measured += o.Count
		}
	}
	if all != 49 || measured != 28 || failed != 21 {
		t.Errorf("got %d requests, %d with a status and %d errors; want 49, 28 and 21", all, measured, failed)
	}
}

func TestMarkedRequestsAreNoTraffic(t *testing.T) {
	const line = `192.0.2.1 - - [02/Jan/2026:03:04:05 +0000] "GET %s HTTP/1.1" 502 3 "-" "%s"`
	for _, c := range []struct {
		path, agent string
		want        int
	}{
		{"/?meridian-logmark=ABCDEFGHIJ23", "-", 0},
		{"/meridian-logmark?meridian-logmark=ABCDEFGHIJ23", "-", 0},
		{"/", "logmark/ABCDEFGHIJ23", 0},
		{"/blog/logmark/is-a-fine-tool", "curl", 1},
	} {
		var s Shipper
		s.Count("a.log", fmt.Sprintf(line, c.path, c.agent))
		if counts, _ := finish(&s, 0, 1, true); counts[0] != c.want {
			t.Errorf("%s by %s counts %d times, want %d", c.path, c.agent, counts[0], c.want)
		}
	}
}

func TestAgeIgnoresTheTimeZone(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 45, 0, time.UTC)
	for text, want := range map[string]time.Duration{
		"[02/Jan/2026:03:04:05 +0000]": 40 * time.Second,
		"[02/Jan/2026:08:49:05.123]":   40 * time.Second,
		"[01/Jan/2026:19:04:47 -0800]": 0,
	} {
		if got, ok := (Line{Text: text}).Age(now); got != want || !ok {
			t.Errorf("%s: age = %v, %v, want %v", text, got, ok, want)
		}
	}
}

func TestGoneNeedsAQuietPeriodBeforeTheProof(t *testing.T) {
	const drained = 60 // the last request comes a second before
	var s Shipper
	for second := range int64(80) {
		for i := 0; second < drained && i < 10; i++ {
			s.Count("a.log", request(second))
		}

		s.Proof = &tail.Proof{Until: second - 10}
		finish(&s, second, second+1, true)
		if got, want := s.HasGone(time.Unix(drained, 0), time.Unix(second+1, 0)), second-10 >= drained+5; got != want {
			t.Errorf("at %d s: gone = %v, want %v", second, got, want)
		}
	}
}
