package bench

import (
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// TestBenchOutgoingTransfer sends 1,000,000 records beside Knot DNS, and times queries, writes and verdicts meanwhile.
func TestBenchOutgoingTransfer(t *testing.T) {
	n, hosts := startScaleNode(t), benchSetting(t, "RECORDS", 1_000_000)
	c := n.Cluster
	text := harness.SerialZone(1, hosts)
	addr := n.Nodes[0].DNSAddr
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/example.com", "text/dns", []byte(text), nil))
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(`
monitors: [{name: told, signal: {name: told}}]
pools:
  - {name: a, monitor: told, endpoints: [{name: a, address: 127.0.0.2}]}
  - {name: b, endpoints: [{name: b, address: 127.0.0.3}]}
services: [{name: app.example.com, steer: {failover: [{pool: a}, {pool: b}]}}]
zoneTransfers: [{name: all, zones: ["*"], allow: [127.0.0.1]}]`), nil))
	n.awaitIdle(heapReleaseDelay)
	measureTransfer(t, "Meridian", addr, n.pid(), hosts)

	n.timeWork("idle")
	done := make(chan struct{})
	var clients sync.WaitGroup
	stop := sync.OnceFunc(func() {
		close(done)
		clients.Wait()
	})
	defer stop()
	for range 4 {
		clients.Go(func() {
			for readTransfer(t, addr, hosts) > 0 {
				select {
				case <-done:
					return
				default:
				}
			}
		})
	}
	n.timeWork("during four transfers")
	stop()
	c.RunZoneCommand("sign", "example.com", "--parent", "none")
	began := time.Now()
	size := readTransfer(t, addr, 4*hosts)
	t.Logf("| Meridian, signing as it sends | %v | %d MiB sent |", time.Since(began).Round(time.Millisecond), size>>20)
	n.Nodes[0].Kill()

	knot := peertest.NewNameserver(t, peertest.Knot)
	knot.Start(peertest.Zone{Name: "example.com", Text: text})
	measureTransfer(t, "Knot DNS", knot.Addr, knot.Pid(), hosts)
}

// measureTransfer logs the time, size, CPU and memory of a server's outgoing AXFR.
func measureTransfer(t *testing.T, name, addr string, pid, records int) {
	const rounds = 5
	before, cpu := residentBytes(pid), cpuTime(t, pid)
	most, size := before, 0
	var took []time.Duration
	for range rounds {
		began := time.Now()
		size = readTransfer(t, addr, records)
		took, most = append(took, time.Since(began)), max(most, residentBytes(pid))
	}

	t.Logf("| %s | %v | %d MiB sent | %v CPU | %d MiB before, %d after |", name, median(took).Round(time.Millisecond), size>>20,
		((cpuTime(t, pid) - cpu) / rounds).Round(time.Millisecond), before>>20, most>>20)
}

// readTransfer reads the given number of records of an AXFR, and returns their size in bytes. It does not parse them,
// which would cost more than sending them.
func readTransfer(t *testing.T, addr string, records int) (size int) {
	conn, err := dns.Dial("tcp", addr)
	if err == nil {
		defer conn.Close()
		conn.SetDeadline(time.Now().Add(10 * time.Minute))
		err = conn.WriteMsg(new(dns.Msg).SetAxfr("example.com."))
	}

	for err == nil && records > 0 {
		var header dns.Header
		var msg []byte
		msg, err = conn.ReadMsgHeader(&header)
		size, records = size+len(msg), records-int(header.Ancount)
	}

	if err != nil {
		t.Errorf("%d records are missing: %v", records, err)
		return 0
	}
	return size
}

// timeWork logs how long queries, writes and a verdict take.
func (n scaleNode) timeWork(when string) {
	var queries, writes []time.Duration
	ask := func() []string {
		began := time.Now()
		m, err := dns.Exchange(new(dns.Msg).SetQuestion("app.example.com.", dns.TypeA), n.Nodes[0].DNSAddr)
		n.Must(err)
		queries = append(queries, time.Since(began))
		return harness.AnswerAddresses(m)
	}

	for i := range 100 {
		writes = append(writes, n.timedRequest(http.MethodPut, "/zones/example.com/rrsets/edited.example.com/A", fmt.Sprintf(`{"ttl":60,"records":["10.0.0.%d"]}`, i), nil))
		for range 10 {
			ask()
		}
	}

	signal := func(status, want string) time.Duration {
		began := time.Now()
		n.timedRequest(http.MethodPut, "/signals/told", fmt.Sprintf(`{"status":%q,"maxAge":"1h"}`, status), nil)
		harness.Eventually(n.T, time.Minute, "the verdict", func() error {
			if got := ask(); got[0] != want {
				return fmt.Errorf("the answer is %v", got)
			}
			return nil
		})
		return time.Since(began).Round(time.Millisecond)
	}

	signal("up", "127.0.0.2")
	n.T.Logf("verdict, %s: %v", when, signal("down", "127.0.0.3"))
	harness.LogPercentiles(n.T, "query, "+when, queries)
	harness.LogPercentiles(n.T, "write, "+when, writes)
}
