package notify

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/alarms"
	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// A world is a generated configuration at one moment, with the truth about its servers. It is immutable.
type world struct {
	*testing.T
	*generator
	story []string

	state *policy.State
	snap  *snapshot.Snapshot
	dead  map[int]bool // by number
	got   replies
}

// A question is asked by the clients in a network.
type question struct {
	from netip.Prefix
	typ  uint16
}

func (q question) String() string { return q.from.String() + " " + dns.TypeToString[q.typ] }

// replies holds how often the answers to each question have each server. Server 0 stands for an empty answer.
type replies map[question]map[int]int

// newWorld returns the world of a seed, in which every server works. ok is false if its configuration is refused.
func newWorld(t *testing.T, seed uint64) (w world, doc object, ok bool) {
	w = world{T: t, generator: newGenerator(seed), state: webtest.New().State(), dead: map[int]bool{}}
	doc = w.document()
	w.story = []string{jsonOf(doc)}

	zone, _, err := zonefile.Parse(strings.NewReader(webtest.Zone+w.records), dnszone.MustName("example.com"), "zone", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	w, _ = w.apply(change.PutZone{Zone: zone})
	w, ok = w.configure(doc)
	return w.settle(), doc, ok
}

// configure applies a document, and reports whether it was accepted.
func (w world) configure(doc object) (world, bool) {
	c, err := decode(doc)
	if err != nil {
		return w, false
	}

	next, err := w.apply(change.PutConfig{Config: *c, Force: true})
	return next, err == nil
}

// apply applies a change a minute after the last, or returns its refusal.
func (w world) apply(b change.Body) (world, error) {
	next, out, err := change.Apply(w.state, w.state.Index+1, change.Change{Clock: w.state.Clock + int64(time.Minute), Reason: "test", Body: b})
	if err != nil {
		w.Fatal(err)
	}
	if out.Refused != nil {
		return w, out.Refused
	}
	return w.with(next), nil
}

// with returns the world of another state.
func (w world) with(s *policy.State) world {
	snap, err := snapshot.Compile(w.snap, s, snapshot.Local{})
	if err != nil {
		w.Fatal(err)
	}

	w.state, w.snap, w.got = s, snap, w.ask(snap)
	return w
}

// tell returns the world with another line in its story.
func (w world) tell(line string) world {
	w.story = append(slices.Clip(w.story), line)
	return w
}

// require fails the test unless a promise holds.
func (w world) require(holds bool, promise string) {
	w.Helper()
	if !holds {
		w.Errorf("broken promise: %s\n%s\nanswers: %v\npages: %v", promise, strings.Join(w.story, "\n"), w.got.String(), w.pages())
	}
}

var lastNumber = regexp.MustCompile(`(\d+)\D*$`)

// serverOf returns the number of the server that an address, a hostname or a text stands for.
func serverOf(text string) int {
	n, _ := strconv.Atoi(lastNumber.FindStringSubmatch(text)[1])
	return n
}

// covered returns the servers of a target's endpoints, by the ID of the endpoint.
func (w world) covered(target string) map[string]int {
	t, err := policy.ParseTarget(target)
	if err != nil {
		w.Fatal(err)
	}

	servers := map[string]int{}
	for pool, e := range w.state.CoveredEndpoints(t) {
		host := e.Hostname.String()
		if e.Hostname == "" {
			host = e.Addrs()[0].String()
		}
		servers[policy.EndpointID(pool.Name, e.Name)] = serverOf(host)
	}
	return servers
}

// stop returns the world after the servers of a target have stopped, and the probes have noticed.
func (w world) stop(target string) world {
	w.dead = maps.Clone(w.dead)
	for _, server := range w.covered(target) {
		w.dead[server] = true
	}
	return w.tell("stop " + target).settle()
}

// stopIPv6 returns the world after the IPv6 addresses of a pool's dual-stack servers have failed, and those servers by
// endpoint.
func (w world) stopIPv6(pool string) (world, map[string]int) {
	dead := map[string]int{}
	for _, id := range w.state.AddressCheckIDs(&w.state.Pools.Ref(pool).Spec) {
		check, address := policy.SplitCheckID(id)
		if !address.Is6() {
			continue
		}

		endpoint, _, _ := strings.Cut(check, "@")
		dead["endpoint/"+endpoint] = serverOf(address.String())
		for _, status := range []policy.Status{policy.Up, policy.Down} { // an address must pass once to count
			v := policy.Verdict{Check: id, Status: status, Ramp: 100}
			w = w.must(change.RecordVerdicts{Edges: []policy.VerdictChange{{Verdict: v}}})
		}
	}
	return w.tell("stop IPv6 in pool/" + pool), dead
}

// settle records the verdicts on one probe of every check. Under an exclusive monitor only the first endpoint passes, and a
// database has it as its primary.
func (w world) settle() world {
	checks, report := w.state.AllChecks(), health.VantageReport{Vantage: "n"}
	for _, c := range checks {
		first := strings.HasSuffix(c.Endpoint, "/a")
		o := policy.Opinion{Key: c.Key, Status: policy.Up}
		switch {
		case w.dead[serverOf(c.Host)], strings.Contains(c.ID, "@one") && !first && w.state.Verdicts.Len() == 0:
			o.Status = policy.Down
		case strings.Contains(c.ID, "@db") && first:
			o.Roles, o.Standing.Role = true, monitor.RolePrimary
		case strings.Contains(c.ID, "@db"):
			o.Roles, o.Standing.Role = true, monitor.RoleReplica
		}
		report.Opinions = append(report.Opinions, o)
	}

	starting := w.state.Verdicts.Len() == 0
	rule := health.Rule{Assigned: []health.Vantage{{ID: "n"}}, Reachable: true}
	next, err := w.apply(change.RecordVerdicts{Edges: health.Step(w.state, checks, []health.VantageReport{report}, rule, w.state.Clock)})
	if err != nil {
		w.Fatal(err)
	}

	if starting && next.state.Verdicts.Len() > 0 { // now the standbys pass too
		return next.settle()
	}
	return next
}

// draws is how many queries ask each question.
const draws = 48

// ask sends DNS queries for www to a snapshot.
func (w world) ask(snap *snapshot.Snapshot) replies {
	got := replies{}
	for q, answers := range w.sample(snap, draws) {
		got[q] = map[int]int{}
		for _, servers := range answers {
			for _, server := range servers {
				got[q][server]++
			}
		}
	}
	return got
}

// sample asks each question n times, and returns the servers in each answer. The queries come from different networks, with
// evenly spaced random numbers.
func (w world) sample(snap *snapshot.Snapshot, n uint64) map[question][][]int {
	view, responder := answer.NewView(nil, snap), answer.Responder{UDPSize: 1232}
	got, parsed := map[question][][]int{}, map[string][]int{}

	// These are reused, because a run of the tests asks millions of times.
	var request answer.Request
	response := make([]byte, 0, 1232)

	for _, typ := range []uint16{dns.TypeA, dns.TypeAAAA, dns.TypeTXT} {
		packet, _ := new(dns.Msg).SetQuestion(www+".", typ).Pack()
		for _, from := range []netip.Prefix{homes[0].network, homes[1].network, homes[2].network, nowhere, office} {
			answers := make([][]int, n)
			for i := range n {
				client := from.Addr().As4()
				client[2] = byte(i)
				request = answer.Request{Packet: packet, Client: netip.AddrFrom4(client), Mono: 1, Rand: math.MaxUint64 / (2 * n) * (2*i + 1)}

				response = responder.Respond(view, response[:0], &request)
				if answers[i] = parsed[string(response)]; answers[i] == nil {
					answers[i] = w.serversIn(response)
					parsed[string(response)] = answers[i]
				}
			}
			got[question{from, typ}] = answers
		}
	}
	return got
}

// serversIn returns the servers in a response, or 0 if it has none.
func (w world) serversIn(packet []byte) (list []int) {
	var response dns.Msg
	if err := response.Unpack(packet); err != nil {
		w.Fatal(err)
	}

	for _, record := range response.Answer {
		list = append(list, serverOf(record.String()))
	}
	if list == nil {
		return []int{0}
	}
	return list
}

// has reports whether some answer has a server that matches.
func (r replies) has(match func(server int) bool) bool {
	for q := range r {
		if r.gives(q, match) {
			return true
		}
	}
	return false
}

// only returns the replies to the questions of one type.
func (r replies) only(typ uint16) replies {
	kept := maps.Clone(r)
	maps.DeleteFunc(kept, func(q question, _ map[int]int) bool { return q.typ != typ })
	return kept
}

// gives reports whether some answer to a question has a server that matches.
func (r replies) gives(q question, match func(server int) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(r[q])), match)
}

// newlyGives reports whether the answers to some question have a server that matches, and had only other servers earlier.
func (r replies) newlyGives(earlier replies, match func(server int) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(r)), func(q question) bool {
		return r.gives(q, match) && !earlier.gives(q, match) && earlier[q][0] == 0
	})
}

func (r replies) String() string {
	var lines []string
	for q, counts := range r {
		if q.typ == dns.TypeA || counts[0] < draws {
			lines = append(lines, fmt.Sprint(q, " ", counts))
		}
	}

	slices.Sort(lines)
	return strings.Join(lines, "; ")
}

func (r replies) equal(other replies) bool { return maps.EqualFunc(r, other, maps.Equal) }

// among matches the servers of some endpoints.
func among(endpoints map[string]int) func(int) bool {
	return func(server int) bool { return slices.Contains(slices.Collect(maps.Values(endpoints)), server) }
}

// pages returns the keys of the critical notices that fire, sorted.
func (w world) pages() (keys []string) {
	for key, critical := range pages(w.snap) {
		if critical {
			keys = append(keys, key)
		}
	}

	slices.Sort(keys)
	return keys
}

// failsCheck reports whether cluster check fails.
func (w world) failsCheck() bool {
	var check policy.Alarms
	alarms.PrependFindings(&check, assess.Of(w.snap, 0))
	return len(check.Critical) > 0
}

// call makes an API request, and decodes the response.
func (w world) call(method, path string, body, into any) {
	node := &viewNode{Node: webtest.New(), served: w.snap}
	node.SetState(w.state)
	handler := web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})

	req, res := httptest.NewRequest(method, "/api/v1"+path, strings.NewReader(jsonOf(body))), httptest.NewRecorder()
	req.Header.Set("Authorization", "Bearer "+webtest.Token)
	req.Header.Set("Content-Type", "application/json")
	handler.ServeHTTP(res, req)

	if res.Code != http.StatusOK || json.Unmarshal(res.Body.Bytes(), into) != nil {
		w.Fatalf("%s %s returned %d %s", method, path, res.Code, res.Body)
	}
}

// dryRun returns what the API says of a control in advance.
func (w world) dryRun(c policy.Control) (out api.ControlRehearsal) {
	w.call("POST", "/controls?dryRun=true", api.ControlRequest{Target: c.Target, Action: string(c.Action), GiveWay: c.GiveWay, Reason: "test"}, &out)
	return out
}
