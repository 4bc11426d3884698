package client

import (
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestDrainWaitsForTraffic(t *testing.T) {
	for name, c := range map[string]struct {
		rate, seconds int // after the drain; no seconds means no log at all
		code          int
		want          string
	}{
		"not measured": {0, 0, 1, "traffic not measured"},
		"staying":      {50, 60, 1, "traffic is at 50% of its rate before the drain"},
		"log ended":    {0, 20, 1, "traffic unknown: no fresh data"},
		"gone":         {0, 60, 0, "99% gone: after 0s\nsafe to power off: "},
	} {
		node := loadedNode(t)
		addr := apiServer(t, node).URL
		start := time.Unix(0, node.State().Clock).Add(time.Second) // when the drain will begin
		node.SetTime(start.Add(time.Minute))

		for _, id := range node.State().EndpointsOf(policy.Target{Kind: "region", Name: "us-east"}) {
			for second := -60; c.seconds > 0 && second < c.seconds; second++ {
				at, count := start.Add(time.Duration(second)*time.Second), c.rate
				if second < 0 {
					count = 100
				}
				node.Observe([]policy.Observation{{At: at, Endpoint: id, Count: count}, {At: at.Add(time.Second), Endpoint: id, Heartbeat: time.Second}})
			}
		}

		if out, code := runLine(t, addr, "drain region/us-east --reason x --until-below 1% --timeout 1ms", ""); code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("%s: %d: %s", name, code, out)
		}
	}
}

func TestServersLearnOfDrains(t *testing.T) {
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	out, _ := runLine(t, addr, "token create web --role drain-status", "")

	conn, err := (&globalFlags{addr: addr, token: strings.Fields(out)[0], output: "table"}).connect()
	if err != nil {
		t.Fatal(err)
	}

	expect := func(want string) {
		t.Helper()
		got, _, err := decode[api.DrainStatus](readResponse(conn.GetDrained(t.Context(), &api.GetDrainedParams{Endpoint: "192.0.2.11"})))
		if err != nil || got.State != want || got.Drained != (want == "drained") {
			t.Errorf("%+v, %v; want %s", got, err, want)
		}
	}

	expect("serving")
	runLine(t, addr, "drain region/us-east --reason x", "")
	expect("drained")
	node.SetTime(time.Unix(0, node.State().Clock))
	expect("draining")

	if _, err := conn.config(t.Context()); !isErrorKind(err, "forbidden") || !strings.Contains(err.Error(), "can only call GET /api/v1/drained") {
		t.Errorf("reading the configuration: %v", err)
	}
}

func TestObserveCountsClientsOnly(t *testing.T) {
	node := loadedNode(t)
	line := func(client, path, agent string) string {
		return client + ` - - [26/Dec/2026:03:04:05 +0000] "GET ` + path + ` HTTP/1.1" 200 3 "-" "` + agent + "\"\n"
	}
	log := line("91.10.3.77", "/", "curl") + line("91.10.3.78", "/a", "curl") + line("8.8.8.8", "/", "meridian-probe/1") + line("8.8.8.8", "/ping", "lb")
	addr := apiServer(t, node).URL
	if out, code := runLine(t, addr, "observe - --endpoint 192.0.2.11 --ignore-path /ping", log); code != 0 {
		t.Fatal(out)
	}

	total := 0
	for _, r := range node.Residual(t.Context(), policy.ResidualQuery{Names: []string{"192.0.2.11"}}).Items {
		total += r.Count
		if r.Client.String() != "91.10.3.0/24" {
			t.Errorf("counted %+v", r)
		}
	}

	if total != 2 {
		t.Errorf("%d requests", total)
	}
	if out, code := runLine(t, addr, "observe - --endpoint 192.0.2.99", log); code != 1 || !strings.Contains(out, "no endpoint has") {
		t.Errorf("%d: %s", code, out)
	}
}

func TestObserveVouchesOnlyForWhatItRead(t *testing.T) {
	o := &observer{files: 2, counts: map[netip.Prefix]int{netip.MustParsePrefix("192.0.2.0/24"): 1}}
	from := time.Unix(100, 0)
	o.count("some other format")
	if o.closePeriod(from, from.Add(time.Second), nil) == nil || o.closePeriod(from, from.Add(time.Second), errors.New("no file")) == nil || len(o.backlog) > 0 {
		t.Errorf("backlog: %+v", o.backlog)
	}

	o.counts[netip.MustParsePrefix("192.0.2.0/24")] = 1 // from the file that can be read
	if o.closePeriod(from, from.Add(time.Second), errors.New("no file")) == nil || len(o.backlog) > 0 {
		t.Errorf("with one file unread, the backlog is %+v", o.backlog)
	}
	if err := o.closePeriod(from, from.Add(time.Second), nil); err != nil || len(o.backlog) != 1 || o.backlog[0][0].Heartbeat != "1s" {
		t.Errorf("%v, backlog: %+v", err, o.backlog)
	}
}

func TestPulledLoadsAreNeverGuessed(t *testing.T) {
	sample := func(region, value string) promSample {
		return promSample{Metric: map[string]string{"region": region}, Value: [2]any{0, value}}
	}
	p := loadPull{target: "region/{region}", every: time.Minute}
	loads, skipped := p.loads([]promSample{sample("a", "0"), sample("b", "NaN"), sample("", "1"), sample("c", "1"), sample("c", "2"), sample("d", "-1")})
	if len(loads) != 1 || loads[0] != (api.LoadValue{Target: "region/a", MaxAge: "3m0s"}) || len(skipped) != 4 {
		t.Errorf("%+v, %q", loads, skipped)
	}
}
