package cli

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

var jargon = regexp.MustCompile(`(?i)endpoint|control|vantage|verdict|circuit|server-\d`)

// A smallTeam has two services on the same three machines, which it made with meridian service create.
type smallTeam struct {
	t    *testing.T
	node *webtest.Node
	addr string
}

func newSmallTeam(t *testing.T) *smallTeam {
	node := loadedNode(t)
	for _, check := range []string{"web-eu/a@web", "web-us-east/a@web", "web-us-east/b@web"} {
		node.SetVerdict(check, policy.Up)
	}

	s := &smallTeam{t, node, apiServer(t, node).URL}
	for _, name := range []string{"one", "two"} {
		s.reads("service create "+name+".example.com --check tcp://:80 --no-probe --server us-east=192.0.2.71,192.0.2.72 --server eu-central=192.0.2.73", "Created")
		for _, endpoint := range []string{"-us-east/server-1@", "-us-east/server-2@", "-eu-central/server-1@"} {
			node.SetVerdict(name+endpoint+name, policy.Up)
		}
	}
	return s
}

func (s *smallTeam) fail(checks ...string) {
	ballots := []policy.Ballot{{Vantage: "ns1", Status: policy.Down, Error: "connection refused"}}
	for _, check := range checks {
		verdict := policy.Verdict{Check: check, Status: policy.Down, Since: webtest.Start.UnixNano(), Ballots: ballots, Ramp: 100}
		s.node.RecordVerdicts(policy.VerdictChange{Was: policy.Up, Verdict: verdict})
	}
}

// reads runs a command, and checks that its output has each part and no jargon.
func (s *smallTeam) reads(line string, parts ...string) string {
	s.t.Helper()

	out, _ := runLine(s.t, s.addr, line, "")
	if word := jargon.FindString(out); word != "" {
		s.t.Errorf("%s: got the word %q in\n%s", line, word, out)
	}
	for _, part := range parts {
		if !strings.Contains(out, part) {
			s.t.Errorf("%s: want %q in\n%s", line, part, out)
		}
	}
	return out
}

func TestFailedServerIsNamedOnce(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	s.fail("one-us-east/server-2@one")
	s.reads("status", "Server 192.0.2.72 in pool one-us-east is down")

	s.fail("two-us-east/server-2@two")
	out := s.reads("status", "Server 192.0.2.72 in us-east is down", "meridian get health 192.0.2.72")
	if n := strings.Count(out, " is down"); n != 1 {
		t.Errorf("got %d problems, want 1:\n%s", n, out)
	}

	s.reads("get health 192.0.2.72", "Pool one-us-east, monitor one: down", "Pool two-us-east, monitor two: down")
	s.reads("get health 192.0.2.7", "no server has the address")
	s.reads("explain one.example.com", "skips 192.0.2.72: down")
	s.reads("server remove 192.0.2.72 --dry-run", "The server 192.0.2.72 is down")
	s.reads("server remove 192.0.2.73 --dry-run", "Keep 192.0.2.73 working")
}

func TestOutageGivesItsErrorAndStart(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	s.fail("one-us-east/server-1@one", "one-us-east/server-2@one", "one-eu-central/server-1@one")
	s.reads("status", "one.example.com is down (connection refused)", "meridian server list --service one.example.com\n          Since ")
}

func TestPreviewsNameServers(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	s.reads("server replace 192.0.2.71 192.0.2.80 --dry-run", "192.0.2.71 -> 192.0.2.80")
	s.reads("server add us-east=192.0.2.80 --service one.example.com --dry-run", "192.0.2.71 -> 192.0.2.80")
	s.reads("server add us-west=192.0.2.80 --service one.example.com --dry-run", "pool/one-us-west")
	s.reads("service delete one.example.com --dry-run", "-> no answer")
}

func TestUndrainNamesOtherDrains(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	wantOutput(t, s.addr, "drain endpoint/one-us-east/server-1 --reason disk --no-wait", 0)
	s.reads("undrain 192.0.2.71", "nothing was changed", `in pool one-us-east, by bootstrap for "disk"; to end that: meridian undrain c`)

	out := s.reads("drain 192.0.2.71 --reason kernel --no-wait", "Drained")
	s.reads("get drain "+regexp.MustCompile(`c\d+`).FindString(out), "192.0.2.71  two-us-east")
	s.reads("undrain 192.0.2.71", "Undrained", "192.0.2.71 stays drained in pool one-us-east")
}

func TestDualStackServerIsListedOnce(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	s.reads("server add us-east=192.0.2.71+2001:db8::71 --service one.example.com --no-probe", "Applied")
	wantOutput(t, s.addr, "drain endpoint/two-us-east/server-1 --reason disk --no-wait", 0)

	out := s.reads("server list 192.0.2.71", "192.0.2.71+2001:db8::71  us-east  up", "drained in pool two-us-east")
	if rows := strings.Count(out, "\n") - 1; rows != 1 {
		t.Errorf("got %d rows, want 1:\n%s", rows, out)
	}
}

func TestServerListNamesWithheldAddresses(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	s.reads("server add eu-central=192.0.2.73+2001:db8::73 --service one.example.com --no-probe", "Applied")
	s.reads("server list 192.0.2.73", "its address 2001:db8::73 has never passed a probe, and is not served")
}

func TestIPv6OnStandbyIsExplainedOnce(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	s.reads("service create three.example.com --check tcp://:80 --no-probe --failover --server us-east=192.0.2.81 --server eu-central=192.0.2.82", "Created")

	out := s.reads("server add eu-central=192.0.2.82+2001:db8::82 --service three.example.com --no-probe", "Applied")
	if n := strings.Count(out, "is served only after a failover"); n != 1 {
		t.Errorf("got %d explanations, want 1:\n%s", n, out)
	}
}

// The node applies one rule to all of a server's endpoints, whichever of its addresses they have.
func TestNodeDecidesStateOfDualStackServer(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	s.reads("server add us-east=192.0.2.71+2001:db8::71 --service one.example.com --no-probe", "Applied")
	s.node.SetVerdict("one-us-east/server-1@one", policy.Unknown)
	s.fail("two-us-east/server-1@two")

	want := regexp.MustCompile(`192.0.2.71\+2001:db8::71 +us-east +down .* down in pool two-us-east, unknown in pool one-us-east\n`)
	for _, line := range []string{"server list", "server list 2001:db8::71", "get health 192.0.2.71"} {
		out, _ := runLine(t, s.addr, line, "")
		if !want.MatchString(out) {
			t.Errorf("%s: want %s in\n%s", line, want, out)
		}
	}

	if out, _ := runLine(t, s.addr, "get health 2001:db8::71", ""); !strings.Contains(out, "Pool two-us-east, monitor two: down") {
		t.Errorf("want the probes of the pool that has only the IPv4 address in\n%s", out)
	}

	var list api.ServerList
	out, _ := runLine(t, s.addr, "server list 192.0.2.71 -o json", "")
	if err := json.Unmarshal([]byte(out), &list); err != nil || len(list.Items) != 2 {
		t.Errorf("got %s (%v), want one item for each set of addresses", out, err)
	}
}

func TestServerIsDrainedAsItIsListed(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	s.reads("server replace 192.0.2.73 lb.example.net --no-probe", "Applied")

	s.reads("drain lb.example.org --reason patch --no-wait", "found no server or service")
	s.reads("drain LB.example.net. --reason patch --no-wait", "Drained address/lb.example.net")
	s.reads("server list lb.example.net", "drained")
	s.reads("undrain lb.example.net", "Undrained address/lb.example.net")
	s.reads("drain 192.0.2.71+2001:db8::71 --reason patch --no-wait", "Drained address/192.0.2.71")

	out, _ := runLine(t, s.addr, "drain endpoint/one-eu-central/server-1 --reason disk --no-wait", "")
	s.reads("undrain lb.example.net", "nothing was changed", "in pool one-eu-central")
	lifted, _ := runLine(t, s.addr, "undrain "+regexp.MustCompile(`c\d+`).FindString(out), "")
	if want := "Undrained lb.example.net in pool one-eu-central"; !strings.Contains(lifted, want) {
		t.Errorf("want %q in\n%s", want, lifted)
	}
}

func TestOutageOfOneFamilySaysSo(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	s.reads("server replace 192.0.2.71 192.0.2.71+2001:db8::71 --service one.example.com --no-probe", "Applied")
	s.node.SetVerdict("one-us-east/server-1@one", policy.Up)
	s.node.SetVerdict("one-us-east/server-1@one#2001:db8::71", policy.Up)

	// By default, AAAA would become empty, and the clients would use IPv4.
	const together = "services: [{name: one.example.com, families: together, steer: {nearest: [{pool: one-us-east}, {pool: one-eu-central}]}}]"
	if out, _ := runLine(t, s.addr, "apply --yes -f -", together); !strings.Contains(out, "Applied") {
		t.Fatal(out)
	}

	s.fail("one-us-east/server-1@one")
	s.reads("status", "one.example.com is down over IPv6")
}

func TestDrainOfTheOnlyIPv6StrandsNobody(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	s.reads("server replace 192.0.2.71 192.0.2.71+2001:db8::71 --service one.example.com --no-probe", "Applied")
	s.node.SetVerdict("one-us-east/server-1@one", policy.Up)
	s.node.SetVerdict("one-us-east/server-1@one#2001:db8::71", policy.Up)
	s.reads("drain 192.0.2.71 --reason patch --no-wait", "Drained")

	if out, _ := runLine(t, s.addr, "status", ""); strings.Contains(out, "nowhere to go") {
		t.Errorf("the clients use IPv4, but the status is\n%s", out)
	}
}

func TestServerMayDieDuringItsReplacement(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	s.node.SetUnreachable("ns3", true) // which keeps the TTL window open
	handler := web.New(web.Config{Node: s.node, Log: slog.New(slog.DiscardHandler)})

	var suggestions atomic.Int32
	raced := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/api/v1/suggestions/edit" && suggestions.Add(1) == 2 {
			s.fail("one-us-east/server-1@one", "two-us-east/server-1@two")
		}
		handler.ServeHTTP(w, r)
	}))
	defer raced.Close()

	s.addr = raced.URL
	s.reads("server replace 192.0.2.71 192.0.2.80 --no-probe", "Applied")
	if got := suggestions.Load(); got < 2 {
		t.Errorf("got %d requests for the edit, want a second before it is applied", got)
	}
}

// Without its only IPv6 address, a region loses its IPv6 clients, although its other server works.
func TestServerThatEmptiesItsRegionSaysSo(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	s.reads("server replace 192.0.2.71 192.0.2.71+2001:db8::71 --no-probe", "Applied")
	s.reads("server replace 192.0.2.73 192.0.2.73+2001:db8::73 --no-probe", "Applied")
	for _, name := range []string{"one", "two"} {
		s.node.SetVerdict(name+"-us-east/server-1@"+name, policy.Up)
		s.node.SetVerdict(name+"-eu-central/server-1@"+name, policy.Up)
		s.node.SetVerdict(name+"-us-east/server-1@"+name+"#2001:db8::71", policy.Up)
		s.node.SetVerdict(name+"-eu-central/server-1@"+name+"#2001:db8::73", policy.Up)
	}

	s.fail("one-us-east/server-1@one", "two-us-east/server-1@two")
	s.reads("status", "is down; its clients are sent to eu-central")
}

func TestServerIsUnknownUntilANewServiceHasProbedIt(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	s.reads("service create three.example.com --check tcp://:80 --no-probe --server us-east=192.0.2.71", "Created")
	s.reads("server list 192.0.2.71", "us-east  unknown", "unknown in pool three-us-east")

	s.node.SetVerdict("three-us-east/server-1@three", policy.Up)
	s.reads("server list 192.0.2.71", "us-east  up")
}

func TestUndrainWarnsOfDownServers(t *testing.T) {
	t.Parallel()
	s := newSmallTeam(t)
	undrain := func(parts ...string) string {
		s.reads("drain pool/one-us-east --reason r --no-wait")
		return s.reads("undrain pool/one-us-east", append(parts, "Undrained pool/one-us-east")...)
	}

	if out := undrain(); strings.Contains(out, " down") {
		t.Errorf("got a warning although the servers are up:\n%s", out)
	}

	s.fail("one-us-east/server-1@one")
	undrain("warning: pool/one-us-east is partly down")

	s.fail("one-us-east/server-2@one")
	undrain("warning: pool/one-us-east is down, so its clients do not return until it is up again")
}
