package incidents

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// shared is a configuration in which two services have pools on the same machines.
const shared = `
regions: [{name: sa}, {name: eu}]
monitors: [{name: m, tcp: {port: 80}}]
pools:
  - {name: www, region: sa, monitor: m,
     endpoints: [{name: server-1, address: 192.0.2.1}, {name: big, address: 192.0.2.2}]}
  - {name: shop, region: sa, monitor: m,
     endpoints: [{name: server-1, address: 192.0.2.1}, {name: server-2, address: 192.0.2.2}]}
  - {name: eu, region: eu, monitor: m, endpoints: [{name: server-1, address: 192.0.2.3}]}
services:
  - {name: www.example.com, steer: {geo: [{match: {countries: [BR]}, pool: www}], default: {pool: eu}}}
  - {name: shop.example.com, steer: {failover: [{pool: shop}, {pool: eu}]}}
`

// jargon matches the internal words and generated names that the text of an incident must not have.
var jargon = regexp.MustCompile(`(?i)endpoint|control|vantage|verdict|circuit|server-\d`)

// wantTold fails the test unless the newest incident's timeline has each string in want exactly once, and its text has
// no jargon. It returns the incident.
func (w *world) wantTold(want ...string) api.Incident {
	w.Helper()
	v := w.newest()

	var text string
	for _, e := range v.Timeline {
		text += e.Text + "\n"
	}

	for _, part := range want {
		if got := strings.Count(text, part); got != 1 {
			w.Errorf("%q is told %d times, want once:\n%s", part, got, text)
		}
	}
	if all := text + v.Title + strings.Join(v.Summary, "\n"); jargon.MatchString(all) {
		w.Errorf("%q is in:\n%s", jargon.FindString(all), all)
	}
	return v
}

func TestSharedMachinesAreToldOnce(t *testing.T) {
	simulate(t, stateOf(t, shared), func(w *world) {
		w.set(policy.Down, "www/server-1", "www/big")
		w.pass(4)
		w.set(policy.Down, "shop/server-1", "shop/server-2")
		w.pass(20)
		w.set(policy.Up, "www/server-1", "www/big", "shop/server-1", "shop/server-2")
		w.pass(5)

		v := w.wantTold("went down", "served elsewhere", "Servers 192.0.2.1 and big (192.0.2.2) recovered")
		if v.MachineCount != 2 || v.ServerCount != 4 || v.Machines[0].Failures != 1 {
			w.Errorf("got %d endpoints on %+v, want 4 on two machines that failed once", v.ServerCount, v.Machines)
		}

		m := v.Moves
		if len(m) != 2 || len(m[0].Countries) > 0 || join(m[0].Services) != "shop.example.com" || m[1].Share == 0 {
			w.Errorf("got the moves %+v, want one for all of shop and one for Brazil", m)
		}
	})
}

func TestPoolIsNamedOnlyWhereItDiffers(t *testing.T) {
	simulate(t, stateOf(t, shared), func(w *world) {
		w.set(policy.Down, "www/server-1")
		w.pass(3)
		w.wantTold("Server 192.0.2.1 in pool www went down")

		w.set(policy.Down, "shop/server-1")
		w.pass(3)
		w.set(policy.Up, "shop/server-1")
		w.pass(3)
		v := w.wantTold("Server 192.0.2.1 went down", "Server 192.0.2.1 in pool shop recovered")
		if at := v.Machines[0].Recovered; !at.IsZero() {
			w.Errorf("the machine recovered at %v, although it is still down in one pool", at)
		}
	})
}

// failAndReplace lets the machine 192.0.2.1 fail in both its pools, and then changes to the pools of another state.
func (w *world) failAndReplace(next *policy.State) {
	w.set(policy.Down, "www/server-1", "shop/server-1")
	w.pass(5)
	w.edit(func(s *policy.State) {
		s.Pools = next.Pools
		s.Verdicts = next.Verdicts
		s.ConfigRevision = next.ConfigRevision
	})
	w.pass(20)
}

func TestReplacedServerKeepsItsName(t *testing.T) {
	replaced := stateOf(t, shared, strings.ReplaceAll(shared, "192.0.2.1}", "192.0.2.9}"))
	simulate(t, stateOf(t, shared), func(w *world) {
		w.failAndReplace(replaced)
		w.Recorder = w.start("ns1", w.Dir)
		if at := w.wantTold("Server 192.0.2.1 went down").Machines[0].Recovered; !at.IsZero() {
			w.Errorf("the replaced server recovered at %v, want no recovery", at)
		}
	})
}

func TestDirectoryKnowsFormerServers(t *testing.T) {
	s := stateOf(t, shared, strings.ReplaceAll(shared, "192.0.2.1}", "192.0.2.9}"))
	edit, _ := auditEntry(s, s.Audit.Len()-1)

	names := map[int64]string{edit.Clock - 1: "server 192.0.2.1", edit.Clock: "server 192.0.2.9 in pool www"}
	for at, want := range names {
		if got := newDirectory(s).name("endpoint/www/server-1", at); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	f := &failure{
		target:    "endpoint/www/server-1",
		span:      span{edit.Clock - 1, edit.Clock + 1},
		Recovered: true,
	}
	if f.lookUpServer(newDirectory(s)); f.server.name != "192.0.2.1" || f.Recovered {
		t.Errorf("an old record has the server %q and recovered=%v, want 192.0.2.1 without a recovery",
			f.server, f.Recovered)
	}
}

func TestLostNodeIsInTheTimeline(t *testing.T) {
	simulate(t, stateOf(t, shared), func(w *world) {
		dir := w.start("ns2", w.TempDir()).Dir
		w.start("ns3", w.TempDir())
		w.pass(700) // after so long without a change, heads are renewed only once a minute

		lost := time.Now()
		delete(w.nodes, "ns2")
		w.cutOff["ns3"] = true
		w.set(policy.Down, "www/big")
		w.pass(20)
		w.wantTold("Nodes ns2 and ns3 stopped or lost contact")

		w.start("ns2", dir)
		clear(w.cutOff)
		w.pass(5)
		for _, e := range w.wantTold("lost contact", "Nodes ns2 and ns3 returned").Timeline {
			if e.Kind == "node" && e.At.Before(lost) {
				w.Errorf("%q is dated %v, but the nodes ran until %v", e.Text, e.At, lost)
			}
		}
	})
}

func TestRollingUpgradeLeavesNoDoubt(t *testing.T) {
	var segments []*segment
	for node, s := range map[string]span{"ns1": {minute, 3 * minute}, "ns2": {2 * minute, 4 * minute}} {
		p := &period{
			Kind: kindFailure, span: s, Incident: "i1", Partial: true,
			Targets: []string{"pool/a"},
		}
		segments = append(segments, &segment{Node: node, Periods: []*period{p}},
			&segment{Node: node, Head: &head{Earlier: spans{s}}})
	}

	st := merge(segments, nil)
	if notes := st.account(st.incidents[0], 5*minute, nil).notes(); len(notes) > 0 {
		t.Errorf("got the notes %q, although some node was always up to date", notes)
	}
}

func TestReplacementFailsWithItsRegion(t *testing.T) {
	replaced := stateOf(t, shared, strings.ReplaceAll(shared, "192.0.2.1}", "192.0.2.9}"))
	simulate(t, stateOf(t, shared), func(w *world) {
		w.failAndReplace(replaced)
		w.set(policy.Down, "www/server-1", "shop/server-1")
		w.pass(1)
		w.set(policy.Down, "www/big", "shop/server-2")
		w.pass(5)

		got := w.List(w.Context(), api.ListIncidentsParams{Limit: 9}).Items
		if len(got) != 2 || got[1].Duration != "5s" {
			w.Errorf("got %+v, want two incidents, of which the first ended with the replacement", got)
		}
	})
}

func TestReportNamesTheReplacedServer(t *testing.T) {
	replaced := stateOf(t, shared, strings.ReplaceAll(shared, "192.0.2.1}", "192.0.2.9}"))
	simulate(t, stateOf(t, shared), func(w *world) {
		w.failAndReplace(replaced)
		w.pass(400)

		text := drill.Markdown(w.wantReports(1))
		if !strings.Contains(text, "192.0.2.1 marked down") || strings.Contains(text, "192.0.2.9 marked") {
			w.Errorf("want 192.0.2.1 marked down, and not its replacement, in:\n%s", text)
		}
	})
}
