package change

import (
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/health"
)

// A team is a cluster with servers that can be switched off. Server n has the addresses 192.0.2.n and 2001:db8::n.
type team struct {
	*testCluster
	t   *testing.T
	off map[int]bool
}

// teamDocument has a service that fails over from the servers 1 and 2 to the server 9.
const teamDocument = `
regions: [{name: us, provider: cloud, azs: [a]}, {name: eu, provider: other}]
monitors: [{name: m, tcp: {port: 80}}]
pools:
- {name: main, region: us, monitor: m, endpoints: [{name: s1, address: 192.0.2.1, az: a, labels: {rack: r1}}, {name: s2, address: 192.0.2.2}]}
- {name: standby, region: eu, monitor: m, endpoints: [{name: s9, address: 192.0.2.9}]}
services:
- {name: www.example.com, steer: {failover: [{pool: main}, {pool: standby}]}}
`

// edited returns a document with some texts replaced. Each must occur in it.
func edited(t *testing.T, doc string, oldNew ...string) string {
	t.Helper()
	for pair := range slices.Chunk(oldNew, 2) {
		if !strings.Contains(doc, pair[0]) {
			t.Fatalf("the document has no %q", pair[0])
		}
	}
	return strings.NewReplacer(oldNew...).Replace(doc)
}

// newTeam returns a team at a feature level, whose servers have all passed their probes.
func newTeam(t *testing.T, level int, doc string) *team {
	t.Helper()
	tm := &team{testCluster: startCluster(t).withLevel(level), t: t, off: map[int]bool{}}
	tm.configure(doc)
	tm.probe()
	return tm
}

// configOf decodes a document.
func configOf(t *testing.T, doc string) PutConfig {
	t.Helper()
	c, err := document.Decode([]byte(doc), "")
	if err != nil {
		t.Fatal(err)
	}
	return PutConfig{Config: *c, Force: true}
}

// configure applies a document, and returns the warnings.
func (tm *team) configure(doc string) string {
	tm.t.Helper()
	return strings.Join(tm.accept(configOf(tm.t, doc)).Warnings, "\n")
}

// later applies a change some time after the last.
func (tm *team) later(d time.Duration, b Body) policy.Outcome {
	tm.t.Helper()
	return tm.acceptChange(Change{Actor: "test", Reason: "because", Clock: tm.s.Clock + int64(d), Body: b})
}

// probe records the verdicts on one probe of every check, half a minute after the last change.
func (tm *team) probe() {
	tm.t.Helper()
	checks, report := tm.s.Checks(), health.VantageReport{Vantage: "n"}
	for _, c := range checks {
		o := policy.Opinion{Key: c.Key, Status: policy.Up}
		if tm.off[serverNumber(netip.MustParseAddr(c.Host))] {
			o.Status = policy.Down
		}
		report.Opinions = append(report.Opinions, o)
	}

	const pause = 30 * time.Second
	rule := health.Rule{Assigned: []health.Vantage{{ID: "n"}}, Reachable: true}
	tm.later(pause, RecordVerdicts{Edges: health.Step(tm.s, checks, []health.VantageReport{report}, rule, tm.s.Clock+int64(pause))})
}

// power switches some servers on or off, and has the probes notice.
func (tm *team) power(on bool, servers ...int) {
	tm.t.Helper()
	for _, n := range servers {
		tm.off[n] = !on
	}
	tm.probe()
}

// drain drains a target, and returns the drain's ID.
func (tm *team) drain(target string) string {
	tm.t.Helper()
	return tm.accept(PutControl{Target: target, Action: policy.Drain}).Made
}

func serverNumber(a netip.Addr) int { return int(a.AsSlice()[len(a.AsSlice())-1]) }

// shares returns the percentage of a service's answers of a kind that has each server.
func (tm *team) shares(service string, kind policy.AnswerKind) map[int]int {
	tm.t.Helper()
	snap, err := snapshot.Compile(nil, tm.s, snapshot.Local{})
	if err != nil {
		tm.t.Fatal(err)
	}

	const draws = 1000
	at, _ := snap.ServiceIndex(service + ".example.com")
	counts := map[int]int{}
	for n := range uint64(draws) {
		if d := snap.Decide(snapshot.Query{Service: at, Kind: kind, Rand: (2*n + 1) * (math.MaxUint64 / (2 * draws))}); d.Set >= 0 {
			a, _ := netip.AddrFromSlice(snap.Services.At(at).Sets[d.Set].Data[0])
			counts[serverNumber(a)]++
		}
	}

	for server, n := range counts {
		counts[server] = int(math.Round(100 * float64(n) / draws))
	}
	return counts
}

// served returns the servers in a service's IPv4 answers, such as "[1 2]".
func (tm *team) served(service string) string {
	tm.t.Helper()
	return fmt.Sprint(slices.Sorted(maps.Keys(tm.shares(service, policy.IPv4))))
}

// mustServe fails the test unless www answers with exactly some servers.
func (tm *team) mustServe(when, want string) {
	tm.t.Helper()
	mustEqual(tm.t, "the list of servers "+when, tm.served("www"), want)
}
