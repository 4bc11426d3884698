package bench

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// TestBenchIncomingTransfer has Knot DNS, then Meridian, transfer 1,000,000 records from the same primary.
// Meanwhile it times queries, and verdicts and writes until they are published. `make bench` runs it.
func TestBenchIncomingTransfer(t *testing.T) {
	const zone = "example.org"
	n, records := startScaleNode(t), benchSetting(t, "RECORDS", 1_000_000)
	n.timedRequest(http.MethodPut, "/zones/example.com", scaleZone, nil)
	primary := peertest.NewNameserver(t, peertest.Knot)
	knot := peertest.NewNameserver(t, peertest.Knot)
	primary.Start(peertest.Zone{Name: zone, Text: harness.SerialZone(1, records)})

	began := time.Now()
	knot.Start(peertest.Zone{Name: zone, Primary: primary.Addr})
	knot.AwaitSerial(zone, 1)
	t.Logf("| Knot DNS | AXFR %v | CPU %v | %d MiB at rest, %d at the peak |",
		time.Since(began).Round(time.Millisecond), cpuTime(t, knot.Pid()), residentBytes(knot.Pid())>>20, procStatusBytes(knot.Pid(), "VmHWM")>>20)
	knot.Stop()

	verdict := n.prepareVerdicts()
	transfer := func(serial int, method, path, body string) time.Duration {
		began := time.Now()
		n.timedRequest(method, "/secondary-zones/"+zone+path, body, nil)
		n.AwaitResponse(0, fmt.Sprintf("v%d.%s", serial, zone), "CNAME")
		return time.Since(began).Round(time.Millisecond)
	}
	report := n.timeSlowest(verdict)
	axfr := transfer(1, http.MethodPut, "", fmt.Sprintf(`{"name":%q,"primaries":[%q]}`, zone, primary.Addr))
	cpu := cpuTime(t, n.pid())
	report("during the AXFR")
	primary.Load(zone, harness.SerialZone(2, records))
	t.Logf("| Meridian | AXFR %v | CPU %v | IXFR %v | %s |", axfr, cpu, transfer(2, http.MethodPost, "/refresh", ""), n.measureFootprint())

	n.timedRequest(http.MethodPut, "/zone-transfers/onward", `{"name":"onward","zones":["example.org"],"allow":["127.0.0.1"]}`, nil)
	if out, err := n.RunCLI(0, "zone", "sign", zone, "--parent", "none", "--denial", "nsec3"); err != nil {
		t.Fatalf("meridian zone sign: %v\n%s", err, out)
	}
	primary.Load(zone, harness.SerialZone(3, records))
	report = n.timeSlowest(verdict)
	axfr = transfer(3, http.MethodPost, "/refresh?full=true", "")
	report(fmt.Sprintf("during an AXFR of %v, signed and transferred onward", axfr))
	report = n.timeSlowest(verdict)
	<-time.After(axfr)
	report("idle for as long")
}

// prepareVerdicts returns a function that fails an endpoint and waits until it has left the answers. Each call takes
// another endpoint, so that flap damping plays no part.
func (n scaleNode) prepareVerdicts() func(int) error {
	const count = 300
	var monitors, pools, services string
	for i := range count {
		monitors += fmt.Sprintf("\n- {name: s%d, signal: {name: s%[1]d}}", i)
		pools += fmt.Sprintf("\n- {name: s%d, monitor: s%[1]d, endpoints: [{name: a, address: 127.0.0.2}]}", i)
		services += fmt.Sprintf("\n- {name: s%d.example.com, steer: {failover: [{pool: s%[1]d}, {pool: spare}]}}", i)
	}

	pools += "\n- {name: spare, endpoints: [{name: a, address: 127.0.0.3}]}"
	n.Must(n.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte("monitors:"+monitors+"\npools:"+pools+"\nservices:"+services), nil))
	signal := func(i int, status, want string) error {
		err := n.CallAPI(0, http.MethodPut, fmt.Sprint("/signals/s", i), "application/json", fmt.Appendf(nil, `{"status":%q,"maxAge":"1h"}`, status), nil)
		for began, tick := time.Now(), time.Tick(5*time.Millisecond); err == nil && time.Since(began) < time.Minute; <-tick {
			var m *dns.Msg
			m, err = dns.Exchange(new(dns.Msg).SetQuestion(fmt.Sprintf("s%d.example.com.", i), dns.TypeA), n.Nodes[0].DNSAddr)
			if err == nil && slices.Contains(harness.AnswerAddresses(m), want) {
				return nil
			}
		}
		return fmt.Errorf("service %d of %d does not answer %s: %v", i, count, want, err)
	}

	for i := range count {
		n.Must(signal(i, "up", "127.0.0.2"))
	}

	used := 0
	return func(int) error {
		used++
		return signal(used-1, "down", "127.0.0.3")
	}
}

// timeSlowest repeats queries, writes and verdicts until report is called, which logs the slowest of each.
func (n scaleNode) timeSlowest(fail func(int) error) (report func(when string)) {
	t := n.T
	ctx, stop := context.WithCancel(t.Context())
	query := slowestCall(ctx, t, 2*time.Millisecond, func(int) error {
		_, err := dns.Exchange(new(dns.Msg).SetQuestion("ns1.example.com.", dns.TypeA), n.Nodes[0].DNSAddr)
		return err
	})
	write := slowestCall(ctx, t, 50*time.Millisecond, func(i int) error {
		return n.CallAPI(0, http.MethodPut, "/zones/example.com/rrsets/w.example.com/A", "application/json", fmt.Appendf(nil, `{"ttl":%d,"records":["192.0.2.1"]}`, 60+i), nil)
	})
	verdict := slowestCall(ctx, t, 300*time.Millisecond, fail)
	return func(when string) {
		stop()
		t.Logf("| Meridian, %s | slowest query %v | slowest write %v | slowest verdict %v |", when, <-query, <-write, <-verdict)
	}
}

// slowestCall repeats a call until ctx ends, then sends its longest duration.
func slowestCall(ctx context.Context, t *testing.T, pace time.Duration, call func(i int) error) <-chan time.Duration {
	result := make(chan time.Duration, 1)
	go func() {
		var slowest time.Duration
		for i, tick := 0, time.Tick(pace); ctx.Err() == nil; i++ {
			began := time.Now()
			if err := call(i); err != nil && t.Context().Err() == nil {
				t.Error(err)
			}
			slowest = max(slowest, time.Since(began))
			<-tick
		}
		result <- slowest.Round(100 * time.Microsecond)
	}()
	return result
}
