package scenarios

import (
	"fmt"
	"maps"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/shed"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// scenario is a running script: a simulated cluster of three vantages and a leader, without sockets between them.
type scenario struct {
	*testing.T
	files   map[string]string
	places  map[string]place // from geo.csv
	table   *geo.Table
	state   *policy.State
	start   int64 // State clock at 0s
	now     int64
	snap    *snapshot.Snapshot
	view    *answer.View
	dns     *loopbackServer // nil to use Explain and Decide
	refused string          // why the last step was rejected, or ""

	tracks     map[string]health.Track   // by vantage, check and its revision
	nonVoting  map[string]string         // vantages that do not vote: "silent" or "abstains"
	down       map[string]bool           // checks that an island considers down
	near       map[string]units.Duration // how soon verdicts may change
	generation uint64                    // generation of down and near
	leadership

	last   lastQuery
	crowds map[string]map[string]string // by query: the answer for each client subnet
	moved  map[string][2]string         // by client subnet: the answers of the previous and the latest crowd step
}

var vantages = []string{"ns1", "ns2", "ns3"}

// runScenario runs a script's steps on top of the files of base. With udp it queries a real server, and with leaders it
// changes the leader in each step.
func runScenario(t *testing.T, base, script scenarioScript, udp, leaders bool) {
	s := &scenario{T: t, files: maps.Clone(base.files), state: policy.NewState(), start: 1_800_000_000e9,
		tracks: map[string]health.Track{}, nonVoting: map[string]string{}, crowds: map[string]map[string]string{}}
	maps.Copy(s.files, script.files)
	s.now, s.leadership = s.start, newLeadership(s.start, leaders)
	s.places, s.table = loadGeo(t, s.files["geo.csv"])

	if udp {
		s.dns = newLoopbackServer(t)
	}

	s.apply("", change.RaiseFeature{Level: feature.Latest})
	s.apply("", change.DeleteObject{Object: "safety-rule/keep-names"}) // a scenario may replace every service
	s.step("zone zone")
	s.step("config base.yaml")
	if s.files["config.yaml"] != "" {
		s.step("config config.yaml")
	}

	s.assertNotRefused("the files")
	for i, line := range strings.Split(s.files["steps"], "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		if !strings.HasPrefix(line, "refused ") {
			s.assertNotRefused(line)
		}

		s.step(line)
		if t.Failed() {
			t.Fatalf("steps:%d: %s", i+1, line)
		}
	}
	s.assertNotRefused("the end")
}

// assertNotRefused fails the test if a step was rejected and no "refused" step expected that.
func (s *scenario) assertNotRefused(before string) {
	s.Helper()
	if s.refused != "" {
		s.Fatalf("before %s: refused: %s", before, s.refused)
	}
}

var stepToken = regexp.MustCompile(`"[^"]*"|\S+`)

// step runs one line of a script.
func (s *scenario) step(line string) {
	verb, rest, _ := strings.Cut(line, " ")
	args := stepToken.FindAllString(rest, -1)
	for i := range args {
		args[i] = strings.Trim(args[i], `"`)
	}

	if verb != "=" && verb != "batch" && len(args) == 0 && verb != "mainland" && verb != "leader" {
		s.Fatalf("%s wants arguments", verb)
	}

	switch verb {
	case "at", "wait":
		s.clockStep(verb, args[0])
		s.maybeChangeLeader()
	case "leader":
		s.leaderStep(args)
	case "flap":
		s.flap(args)
	case "edges":
		s.edgesStep(args)
	case "up", "down", "unknown":
		s.setVerdicts(verb, args)
	case "probe":
		s.probe(args)
	case "silent", "abstain", "votes":
		for _, v := range args {
			s.nonVoting[v] = map[string]string{"silent": health.Silent, "abstain": health.Abstains}[verb]
		}
		s.evaluate()
		s.maybeChangeLeader()
	case "is":
		s.assertVerdict(args[0], args[1])
	case "island", "mainland":
		s.island(args)
	case "drain", "lift", "force-up", "force-down", "share":
		reason, body := s.parseControl(verb, args)
		s.apply(reason, body)
	case "batch":
		s.batch(rest)
	case "switch":
		s.apply("why", change.PutSwitch{Name: args[0], On: args[1] == "on"})
	case "config", "replace":
		s.applyConfig(args[0], verb == "config")
	case "zone":
		z, _, err := zonefile.Parse(strings.NewReader(s.files[args[0]]), dnszone.MustName("example.com"), args[0], zonefile.Limits{})
		s.recordRefusal(err)
		if err == nil {
			s.apply("", change.PutZone{Zone: z})
		}
	case "latency", "load":
		s.measurementStep(verb, args)
	case "beacons":
		s.beacons(args)
	case "signal":
		s.signal(args)
	case "refused":
		if !strings.Contains(s.refused, args[0]) {
			s.Errorf("refused with %q, want %q in it", s.refused, args[0])
		}
		s.refused = ""
	default:
		s.answerStep(verb, rest, args)
	}
}

// apply encodes, decodes and applies a change, as the leader does, and publishes the result.
func (s *scenario) apply(reason string, body change.Body) {
	b, err := change.Encode(change.Change{Actor: "operator", Reason: reason, Clock: s.now, Body: body})
	if err != nil {
		s.recordRefusal(err)
		return
	}

	c, err := change.Decode(b)
	if err != nil {
		s.Fatal(err)
	}

	next, outcome, err := change.Apply(s.state, s.state.Index+1, c)
	if err != nil {
		s.Fatal(err)
	}
	if outcome.Refused != nil {
		s.recordRefusal(outcome.Refused)
	}

	s.state = next
	s.observeClock()
	s.publish()
}

// recordRefusal keeps err, if any, for the next "refused" step.
func (s *scenario) recordRefusal(err error) {
	if err != nil {
		s.refused = strings.TrimSpace(s.refused + "\n" + err.Error())
	}
}

// publish compiles the state, and hands it to the DNS server if there is one.
func (s *scenario) publish() {
	snap, err := snapshot.Compile(s.snap, s.state, snapshot.Local{Geo: s.table, Down: s.down, Near: s.near, Generation: s.generation})
	if err != nil {
		s.Fatal(err)
	}

	s.snap, s.view = snap, answer.NewView(s.view, snap)
	if s.dns != nil {
		if _, ok := s.dns.Publish(s.view); !ok {
			s.Fatal("the server did not take the view")
		}
	}
}

func (s *scenario) parseDuration(text string) int64 {
	d, err := time.ParseDuration(text)
	if err != nil {
		s.Fatal(err)
	}
	return int64(d)
}

// clockStep runs the steps "at" and "wait": it advances time, and does the leader's periodic work.
func (s *scenario) clockStep(verb, text string) {
	by := time.Duration(s.parseDuration(text))
	if verb == "at" {
		by -= s.elapsed
	}
	if by < 0 {
		s.Fatalf("%s has been", text)
	}

	s.advance(by)
	s.expire()
	s.evaluate()
}

// expire removes the controls and measurements that have expired, as the leader does.
func (s *scenario) expire() {
	if change.ControlsDue(s.state, s.now) || change.RampStepsDue(s.state, s.now) {
		s.apply("", change.ExpireControls{})
	}
	if s.state.Loads.Len()+s.state.Latencies.Len()+s.state.Signals.Len() > 0 {
		s.apply("", change.ExpireMeasured{})
	}
	s.shed()
}

// shed takes the leader's next step of shedding, if one is due.
func (s *scenario) shed() {
	if b, ok := shed.Step(s.state, s.snap, s.now); ok {
		s.apply("", b)
	}
}

// beacons runs the step "beacons frankfurt 0-49 us=90 eu=140": these /24s of the place each send three beacons.
func (s *scenario) beacons(args []string) {
	var first, last int
	if _, err := fmt.Sscanf(args[1], "%d-%d", &first, &last); err != nil {
		s.Fatal(err)
	}

	var b change.RecordBeacons
	block := s.places[args[0]].net.Addr().As4()
	for _, a := range args[2:] {
		region, text, _ := strings.Cut(a, "=")
		ms, err := strconv.ParseFloat(text, 64)
		if err != nil {
			s.Fatal(err)
		}
		for i := first; i <= last; i++ {
			b.Measurements = append(b.Measurements, change.Measurement{Subject: fmt.Sprintf("%d.%d.%d.0/24", block[0], block[1], i), Region: region, Ms: ms, Samples: 3})
		}
	}
	s.apply("", b)
}

func (s *scenario) applyConfig(file string, merge bool) {
	c, err := document.Decode([]byte(s.files[file]), file)
	s.recordRefusal(err)
	if err == nil {
		s.apply("", change.PutConfig{Config: *c, Merge: merge})
	}
}

// parseControl parses the arguments of a step that creates a control, `region/us [20] for 1h steps 50,0 every 1m pause
// signal:x back signal:y "why"`, or of lift, `region/us over 1m`.
func (s *scenario) parseControl(verb string, args []string) (reason string, body change.Body) {
	if verb == "lift" {
		b := change.DeleteControl{ID: args[0]}
		for id, c := range s.state.Controls.All {
			if c.Target == args[0] {
				b.ID = id // the newest
			}
		}

		if len(args) == 3 && args[1] == "over" {
			b.Over = units.Duration(s.parseDuration(args[2]))
		}
		return "", b
	}

	b := change.PutControl{Target: args[0], Action: policy.Action(verb)}
	args = args[1:]
	if b.Action == policy.Share {
		percent, err := strconv.Atoi(args[0])
		if err != nil {
			s.Fatal(err)
		}
		b.Share, args = &percent, args[1:]
	}

	var ramp policy.RampPlan
	for ; len(args) > 1; args = args[2:] {
		switch args[0] {
		case "for":
			b.ExpiresIn = units.Duration(s.parseDuration(args[1]))
			continue
		case "over":
			ramp.Over = units.Duration(s.parseDuration(args[1]))
		case "every":
			ramp.Every = units.Duration(s.parseDuration(args[1]))
		case "steps":
			for text := range strings.SplitSeq(args[1], ",") {
				n, err := strconv.Atoi(text)
				if err != nil {
					s.Fatal(err)
				}
				ramp.Steps = append(ramp.Steps, n)
			}
		case "pause":
			ramp.PauseWhen = append(ramp.PauseWhen, args[1])
		case "back":
			ramp.BackWhen = append(ramp.BackWhen, args[1])
		default:
			return strings.Join(args, " "), b
		}
		b.Ramp = &ramp
	}

	return strings.Join(args, " "), b
}

// batch applies several control steps, separated by semicolons, as one change.
func (s *scenario) batch(text string) {
	var b change.Batch
	for one := range strings.SplitSeq(text, ";") {
		args := stepToken.FindAllString(one, -1)
		reason, body := s.parseControl(args[0], args[1:])
		b.Parts = append(b.Parts, change.Part{Reason: strings.Trim(reason, `"`), Body: body})
	}
	s.apply("", b)
}

// measurementStep runs the steps "latency" and "load", which submit measurements.
func (s *scenario) measurementStep(verb string, args []string) {
	number := func(text string) float64 {
		f, err := strconv.ParseFloat(text, 64)
		if err != nil {
			s.Fatal(err)
		}
		return f
	}

	if verb == "load" {
		v := number(args[1])
		s.apply("", change.PutLoad{Loads: []change.TargetLoad{{Target: args[0], Value: &v}}})
		s.shed()
		return
	}

	var b change.PutLatency
	for _, a := range args[1:] {
		region, ms, _ := strings.Cut(a, "=")
		b.Measurements = append(b.Measurements, change.Measurement{Subject: args[0], Region: region, Ms: number(ms)})
	}
	s.apply("", b)
}

// signal runs the steps "signal billing-ok down for 30s" and "signal billing-ok deleted".
func (s *scenario) signal(args []string) {
	if args[1] == "deleted" {
		s.apply("", change.DeleteSignal{Name: args[0]})
		s.evaluate()
		return
	}

	b := change.PutSignal{Name: args[0]}
	if err := b.Status.UnmarshalText([]byte(args[1])); err != nil {
		s.Fatal(err)
	}
	if len(args) > 3 {
		b.MaxAge = units.Duration(s.parseDuration(args[3]))
	}

	s.apply("", b)
	s.evaluate()
}

// checksOf returns the checks of a pool, of an endpoint, or of "all".
func (s *scenario) checksOf(target string) (list []policy.Check) {
	for _, c := range s.allChecks() {
		endpoint, _, _ := strings.Cut(c.ID, "@")
		if pool, _, _ := strings.Cut(endpoint, "/"); target == "all" || target == pool || target == endpoint {
			list = append(list, c)
		}
	}

	if len(list) == 0 {
		s.Fatalf("nothing checks %s", target)
	}
	return list
}

// trackKey returns the key of a vantage's track of a check.
func trackKey(vantage string, c policy.Check) string {
	return vantage + " " + c.ID + " " + strconv.FormatUint(c.Revision, 36)
}

// setVerdicts records verdicts as if all vantages had voted for them, and sets their tracks to match.
func (s *scenario) setVerdicts(verb string, targets []string) {
	var status policy.Status
	if err := status.UnmarshalText([]byte(verb)); err != nil {
		s.Fatal(err)
	}

	var edges []policy.VerdictChange
	for _, target := range targets {
		for _, c := range s.checksOf(target) {
			v := policy.Verdict{Check: c.ID, Status: status, Since: s.now, Revision: c.Revision, Ramp: 100}
			for _, name := range vantages {
				v.Ballots = append(v.Ballots, policy.Ballot{Vantage: name, Status: status})
				var track health.Track
				for range max(c.Monitor.Fall, c.Monitor.Rise) * int(min(status, 1)) {
					track = track.Next(policy.Sample{OK: status == policy.Up, Error: "decreed"}, c.Monitor)
				}
				s.tracks[trackKey(name, c)] = track
			}

			was, _ := s.state.Verdicts.Get(c.ID)
			edges = append(edges, policy.VerdictChange{Verdict: v, Was: was.Status})
		}
	}
	s.apply("", change.RecordVerdicts{Edges: edges})
}

// reports returns the leader's reports from those of the named vantages that are not silent, and the voting rule.
func (s *scenario) reports(names []string) (list []health.VantageReport, rule health.Rule) {
	rule.Reachable = true
	for _, v := range names {
		rule.Assigned = append(rule.Assigned, health.Vantage{ID: v, Label: v})
		if s.nonVoting[v] == health.Silent || (s.reported != nil && !s.reported[v]) {
			continue
		}
		h := health.VantageReport{Vantage: v, Node: v, Abstaining: s.nonVoting[v] == health.Abstains}
		for _, c := range s.allChecks() {
			h.Opinions = append(h.Opinions, s.tracks[trackKey(v, c)].Opinion(c))
		}
		list = append(list, h)
	}

	return list, rule
}

// evaluate turns the vantages' reports into verdicts, as the leader does.
func (s *scenario) evaluate() {
	list, rule := s.reports(vantages)
	if edges := health.Step(s.state, s.allChecks(), list, rule, s.now); len(edges) > 0 {
		s.countEdges(edges)
		s.apply("", change.RecordVerdicts{Edges: edges})
	}
	if s.state.TTLLeadTime() == 0 {
		return
	}

	// Each node also predicts verdict changes, for services with a TTL range.
	checks := s.allChecks()
	all := make([]bool, len(checks))
	for i := range all {
		all[i] = true
	}

	if near := health.TimeToChange(s.state, checks, all, list, rule); !maps.Equal(near, s.near) {
		s.near = near
		s.generation++
		s.publish()
	}
}

// assertVerdict checks the verdicts of all checks of a target.
func (s *scenario) assertVerdict(target, want string) {
	for _, c := range s.checksOf(target) {
		if v, _ := s.state.Verdicts.Get(c.ID); v.Status.String() != want {
			s.Errorf("%s is %s, want %s", c.ID, v.Status, want)
		}
	}
}

// island evaluates as a node without a leader does: it uses only the reachable vantages, and only marks checks down.
// Without vantages it ends island mode.
func (s *scenario) island(reachable []string) {
	s.down = nil
	if len(reachable) > 0 {
		s.down = map[string]bool{}
		list, rule := s.reports(reachable)
		rule.OnlyRemove = true
		for _, e := range health.Step(s.state, s.allChecks(), list, rule, s.now) {
			s.down[e.Check] = true
		}
	}

	s.generation++
	s.publish()
}
