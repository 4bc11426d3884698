package ttlwindow

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// These tests check the guarantee of a TTL window on five nodes behind three kinds of resolver. After the window, no
// client of a resolver that honors TTLs reaches a drained or failed region, and the window is no longer than necessary.
// `make e2e` repeats them, as often as MERIDIAN_E2E_RUNS says.

const (
	// maxPadding is the longest that a window may outlast its last client, if a resolver fetched within recentFetch
	// before the publication. It allows for recentFetch, the clients' 50 ms interval, and resolvers that count whole
	// seconds.
	maxPadding  = 1250 * time.Millisecond
	recentFetch = 100 * time.Millisecond
	// tolerance is the most that reported and observed times may differ.
	tolerance = 250 * time.Millisecond
)

// departureKind is one way in which regions leave the answers.
type departureKind struct {
	name    string
	regions func(w *windowEnv, run int) []*harness.Site
	// begin removes the regions. It returns functions that read a region's window from the API and that undo the
	// removal.
	begin func(w *windowEnv, run int, regions []*harness.Site) (report func(*harness.Site) (windowReport, error), undo func())
}

// oneRegion selects one of the two preferred sites, alternating between runs.
func oneRegion(w *windowEnv, run int) []*harness.Site { return w.sites[run%2 : run%2+1] }

func bothRegions(w *windowEnv, _ int) []*harness.Site { return w.sites[:2] }

// byDrain returns a begin function that drains the target that it computes from the regions.
func byDrain(target func([]*harness.Site) string) func(*windowEnv, int, []*harness.Site) (func(*harness.Site) (windowReport, error), func()) {
	return func(w *windowEnv, _ int, regions []*harness.Site) (func(*harness.Site) (windowReport, error), func()) {
		id, _ := w.drain(0, target(regions))
		return func(*harness.Site) (windowReport, error) { return w.controlWindow(id) }, func() { w.lift(0, id) }
	}
}

// byFailure is a begin function that makes the regions' health checks fail.
func byFailure(w *windowEnv, _ int, regions []*harness.Site) (func(*harness.Site) (windowReport, error), func()) {
	began := time.Now()
	for _, s := range regions {
		s.SetUnhealthy(true)
	}

	return func(s *harness.Site) (windowReport, error) { return w.failoverWindow(s, began) }, func() {
		for _, s := range regions {
			s.SetUnhealthy(false)
		}
		w.renewEndpoints()
	}
}

// byDrill is a begin function that evacuates a region with a drill, which lasts until it is aborted.
func byDrill(w *windowEnv, _ int, regions []*harness.Site) (func(*harness.Site) (windowReport, error), func()) {
	plan := "away-" + regions[0].Name
	w.Must(w.CallAPI(0, http.MethodPut, "/drill-plans/"+plan, "application/json", fmt.Appendf(nil, `{"name":%q,"evacuate":["region/%s"],"hold":"5m"}`, plan, regions[0].Name), nil))
	var run struct{ ID string }
	w.Must(w.CallAPI(0, http.MethodPost, "/drills", "application/json", fmt.Appendf(nil, `{"plan":%q}`, plan), &run))
	id := ""
	harness.Eventually(w.T, 30*time.Second, "the drill's drain", func() error {
		var list struct {
			Items []struct{ ID, Drill, Phase string }
		}
		if err := w.CallAPI(0, http.MethodGet, "/controls", "", nil, &list); err != nil {
			return err
		}

		for _, c := range list.Items {
			if c.Drill == run.ID && c.Phase == "in-force" {
				id = c.ID
				return nil
			}
		}
		return fmt.Errorf("the drill %s drains nothing yet", run.ID)
	})

	return func(*harness.Site) (windowReport, error) { return w.controlWindow(id) }, func() {
		w.Must(w.CallAPI(0, http.MethodPost, "/drills/"+run.ID+"/abort", "", nil, nil))
		w.awaitAndCheckReport(run.ID)
	}
}

// awaitAndCheckReport waits for a report, and checks its nodes' observations.
func (w *windowEnv) awaitAndCheckReport(id string) {
	w.T.Helper()
	var r evacuationReport
	harness.Eventually(w.T, 30*time.Second, "the report "+id, func() error { return w.CallAPI(0, http.MethodGet, "/reports/"+id, "", nil, &r) })
	w.checkObservations(&r)
}

// evacuationReport holds the fields of a drill or failover report that the tests read.
type evacuationReport struct {
	ID, Kind string
	At       struct{ First, Decided, Published, Closed time.Time }
	Nodes    []struct {
		Node                                  string
		Asked, Answered                       int
		PublishedAt, LastAnswerAt, LastSeenAt time.Time
	}
}

// checkObservations checks that each node answered all of its peers' queries, and was not seen with the old answer
// after its reported publication.
func (w *windowEnv) checkObservations(r *evacuationReport) {
	w.T.Helper()
	if len(r.Nodes) != len(w.Nodes) {
		w.T.Errorf("the report %s has %d nodes", r.ID, len(r.Nodes))
	}

	for _, n := range r.Nodes {
		if n.Asked == 0 || n.Answered != n.Asked {
			w.T.Errorf("the report %s says that %s answered %d of %d questions", r.ID, n.Node, n.Answered, n.Asked)
		}
		if n.LastSeenAt.Sub(n.PublishedAt) > tolerance {
			w.T.Errorf("the report %s says that %s published at %v, and was seen to name what had left at %v", r.ID, n.Node, formatMillis(n.PublishedAt), formatMillis(n.LastSeenAt))
		}
	}
}

// testFailoverReports checks the reports of the automatic failovers.
func (w *windowEnv) testFailoverReports(t *testing.T) {
	var list struct{ Items []evacuationReport }
	harness.Eventually(t, 2*time.Minute, "a report of a failover", func() error {
		if err := w.CallAPI(0, http.MethodGet, "/reports", "", nil, &list); err != nil {
			return err
		}
		list.Items = slices.DeleteFunc(list.Items, func(r evacuationReport) bool { return r.Kind != "failover" })
		if len(list.Items) == 0 { // failures within ten seconds share a report
			return errors.New("there is none")
		}
		return nil
	})

	known := 0
	for i := range list.Items {
		r := &list.Items[i]
		w.checkObservations(r)
		if !r.At.First.IsZero() {
			known++
		}
		if r.At.First.After(r.At.Decided) {
			t.Errorf("the report %s says that the first probe failed at %v, and that it was decided at %v", r.ID, formatMillis(r.At.First), formatMillis(r.At.Decided))
		}
	}

	if known == 0 {
		t.Errorf("none of %d reports says when the first probe failed", len(list.Items))
	}
}

var departureKinds = []departureKind{
	{"planned drain", oneRegion, byDrain(func(r []*harness.Site) string { return "region/" + r[0].Name })},
	{"automatic failover", oneRegion, byFailure},
	{"provider drained", bothRegions, byDrain(func(r []*harness.Site) string { return "provider/" + r[0].Provider })},
	{"provider outage", bothRegions, byFailure},
	{"drill", oneRegion, byDrill},
}

func TestE2EWindowBehindResolvers(t *testing.T) {
	tier.Long(t, "its times need a machine that does little else")

	w := newWindowEnv(t)
	for _, k := range departureKinds {
		w.subtest(k.name, func(t *testing.T) {
			out := windowResults{last: map[string][]time.Duration{}}
			for run := range harness.E2ERuns() {
				w.measureWindow(t, k, run, &out)
			}
			out.print(t, k.name)
		})
	}

	w.subtest("reports of failovers", w.testFailoverReports)
	w.subtest("a node that is cut off", w.testPartitionedNode)
	w.subtest("publication", w.testPublicationDelay)
	w.subtest("static records", w.testStaticRecordWarnings)
}

// subtest runs do as a subtest, and directs the environment's failures to it meanwhile.
func (w *windowEnv) subtest(name string, do func(*testing.T)) {
	whole := w.T
	defer func() { w.T = whole }()
	whole.Run(name, func(t *testing.T) {
		w.T = t
		do(t)
	})
}

// windowResults holds the measurements from all runs of one kind.
type windowResults struct {
	last     map[string][]time.Duration // by resolver: the last hit minus the end of the window
	latest   []time.Duration            // the same, for resolvers that fetched just before the publication
	observed []time.Duration            // per node: observed minus reported publication
}

func (r *windowResults) print(t *testing.T, kind string) {
	for _, res := range resolverPrograms {
		harness.LogPercentiles(t, kind+", behind "+res.program+": last client at the region relative to the reported end of the window", r.last[res.program])
	}
	if len(r.latest) == 0 {
		t.Fatal("in no run had a resolver fetched just before the publication")
	}
	harness.LogPercentiles(t, kind+", the last of unbound and kresd, when they fetched in the 100 ms before publication", r.latest)
	harness.LogPercentiles(t, kind+", a node's publication as observed less as reported", r.observed)
}

// measureWindow removes regions once, waits for their windows to close, and checks them.
func (w *windowEnv) measureWindow(t *testing.T, k departureKind, run int, out *windowResults) {
	t.Helper()
	w.awaitSteadyState()
	regions := k.regions(w, run)
	watches := make([]*nodeObserver, len(w.Nodes))
	stops := make([]func(), len(w.Nodes))
	for i := range w.Nodes {
		watches[i], stops[i] = w.observeNode(i)
	}
	defer func() {
		for _, stop := range stops {
			stop()
		}
	}()

	harness.Eventually(t, 30*time.Second, "each node answers each region", func() error {
		for i, o := range watches {
			for _, s := range regions {
				if !o.currentlyAnswers(s.Host) {
					return fmt.Errorf("%s does not answer %s", w.Nodes[i].Name, s.Name)
				}
			}
		}
		return nil
	})

	report, undo := k.begin(w, run, regions)
	defer undo()

	reports := make([]windowReport, len(regions))
	for i, s := range regions {
		harness.Eventually(t, 60*time.Second, s.Name+" has a window that will close", func() (err error) {
			if reports[i], err = report(s); err == nil && (reports[i].ClosesAt.IsZero() || len(reports[i].Nodes) != len(w.Nodes)) {
				err = fmt.Errorf("its window is %+v", reports[i])
			}
			return err
		})
	}

	for i := range regions {
		<-time.After(time.Until(reports[i].ClosesAt.Add(time.Second))) // so that late clients are seen
	}

	for i, s := range regions {
		after, err := report(s)
		if apart := after.ClosesAt.Sub(reports[i].ClosesAt); err != nil || after.State != "drained" || apart.Abs() > tolerance {
			t.Errorf("run %d, %s: the window was %+v and is %+v a second after it closed, %v", run, s.Name, reports[i], after, err)
		} else if apart > 0 {
			after.ClosesAt = reports[i].ClosesAt // nodes report ages, not times, so use the earlier reading
		}
		w.checkWindow(t, fmt.Sprintf("%s %d, %s", k.name, run, s.Name), s, &after, watches, out)
	}

	for _, c := range w.resolvers {
		if err := c.takeErrors(); err != nil {
			t.Errorf("%s %d: a resolver's clients failed: %v", k.name, run, err)
		}
	}
}

// checkWindow compares a region's reported window with its server's hits and each node's observed answers.
func (w *windowEnv) checkWindow(t *testing.T, what string, s *harness.Site, r *windowReport, watches []*nodeObserver, out *windowResults) {
	t.Helper()
	if r.MaxTTL != windowTTL {
		t.Errorf("%s: the largest TTL handed out is reported as %d", what, r.MaxTTL)
	}
	if r.CommittedAt.Before(r.DecidedAt.Add(-tolerance)) || r.PublishedAt.Before(r.CommittedAt) {
		t.Errorf("%s: decided %v, committed %v, published %v", what, r.DecidedAt, r.CommittedAt, r.PublishedAt)
	}

	for i, o := range watches {
		n := slices.IndexFunc(r.Nodes, func(n nodeReport) bool { return n.Node == w.Nodes[i].Name })
		if n < 0 {
			t.Errorf("%s: nothing is reported of %s", what, w.Nodes[i].Name)
			continue
		}

		node := r.Nodes[n]
		last, without := o.departure(s.Host)
		if apart := without.Sub(node.PublishedAt); without.IsZero() || apart.Abs() > tolerance || last.Sub(node.PublishedAt) > tolerance {
			t.Errorf("%s: %s reports that it published at %v; its last answer with the region came at %v, the first without it at %v", what, node.Node, formatMillis(node.PublishedAt), formatMillis(last), formatMillis(without))
		} else {
			out.observed = append(out.observed, apart)
		}

		if !node.LastAnswerAt.IsZero() && (last.Sub(node.LastAnswerAt) > tolerance || node.LastAnswerAt.Sub(node.PublishedAt) > tolerance) {
			t.Errorf("%s: %s reports its last answer at %v; one came at %v, and it published at %v", what, node.Node, formatMillis(node.LastAnswerAt), formatMillis(last), formatMillis(node.PublishedAt))
		}
	}

	var latest time.Duration
	fetched := false
	for _, c := range w.resolvers {
		hit := s.LastHit(c.name)
		rel := hit.At.Sub(r.ClosesAt)
		out.last[c.name] = append(out.last[c.name], rel)
		if rel > 0 {
			t.Errorf("%s: a client of %s came %v after the window had closed at %v (published %v): it had asked for %s", what, c.name, rel, formatMillis(r.ClosesAt), formatMillis(r.PublishedAt), hit.Question)
		}

		// BIND drops a record up to a second before its TTL ends, so it cannot show padding.
		if f := c.lastDirectFetch(s.Host); c.name != "named" && f.asked.After(r.PublishedAt.Add(-recentFetch)) {
			if !fetched || rel > latest {
				latest = rel
			}
			fetched = true
		}
	}

	if fetched {
		out.latest = append(out.latest, latest)
		if latest < -maxPadding {
			t.Errorf("%s: the last client came %v before the window closed, which was too careful", what, -latest)
		}
	}
}

// currentlyAnswers reports whether the node's latest answer for some name is host.
func (o *nodeObserver) currentlyAnswers(host string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, list := range o.spans {
		if list[len(list)-1].host == host {
			return true
		}
	}
	return false
}

// formatMillis formats a time of day with milliseconds.
func formatMillis(t time.Time) string { return t.Local().Format("15:04:05.000") }

// testPartitionedNode drains a region while one node is cut off from its peers but still answers clients.
func (w *windowEnv) testPartitionedNode(t *testing.T) {
	w.awaitSteadyState()
	lead := w.Leader()
	cut, ask := (lead+1)%len(w.Nodes), (lead+2)%len(w.Nodes)
	p := w.Nodes[cut]
	p.NS.MustRun(harness.RequireProgram(t, "nft"), "table ip cut { chain in { type filter hook input priority 0; tcp dport 7300 drop; tcp sport 7300 drop; }; chain out { type filter hook output priority 0; tcp dport 7300 drop; tcp sport 7300 drop; }; }")
	reconnect := func() { _ = p.NS.Command("nft", "delete", "table", "ip", "cut").Run() }
	defer reconnect()

	east := w.sites[0]
	answers := func(i int) string {
		list, err := w.queryNodeDirectly(i)
		if err != nil {
			return err.Error()
		}
		return strings.Join(list, " ")
	}

	id, _ := w.drain(ask, "region/"+east.Name)
	defer w.lift(ask, id)

	harness.Eventually(t, 60*time.Second, "the window is incomplete for the node that is cut off", func() error {
		r, err := w.controlWindow(id)
		if err != nil {
			return err
		}
		if r.State != "incomplete" {
			return fmt.Errorf("it is %+v", r)
		}

		for _, n := range r.Nodes {
			if n.Reachable != (n.Node != p.Name) || n.PublishedAt.IsZero() != (n.Node == p.Name) {
				return fmt.Errorf("of %s it says %+v", n.Node, n)
			}
		}
		return nil
	})

	for i, n := range w.Nodes {
		if a := answers(i); (a == east.Host) != (i == cut) {
			t.Errorf("%s answers %s", n.Name, a)
		}
	}

	reconnect()
	var r windowReport
	harness.Eventually(t, 60*time.Second, "the window closes when the node is back", func() (err error) {
		if r, err = w.controlWindow(id); err == nil && r.State != "drained" {
			err = fmt.Errorf("it is %+v", r)
		}
		return err
	})

	if a := answers(cut); a == east.Host {
		t.Errorf("%s still answers %s", p.Name, a)
	}

	for _, c := range w.resolvers {
		if hit := east.LastHit(c.name); hit.At.After(r.ClosesAt) {
			t.Errorf("a client of %s came %v after the window had closed: it had asked for %s", c.name, hit.At.Sub(r.ClosesAt), hit.Question)
		}
	}
}

// testPublicationDelay measures the time from a drain's commit to its publication on each node.
func (w *windowEnv) testPublicationDelay(t *testing.T) {
	var nodes, all []time.Duration
	for range min(50, 2*harness.E2ERuns()) {
		w.awaitSteadyState()
		id, _ := w.drain(0, "region/"+w.sites[0].Name)
		var r windowReport
		harness.Eventually(t, 60*time.Second, "the drain is published", func() (err error) {
			if r, err = w.controlWindow(id); err == nil && (r.PublishedAt.IsZero() || r.CommittedAt.IsZero()) {
				err = errors.New("not yet")
			}
			return err
		})

		for _, n := range r.Nodes {
			nodes = append(nodes, n.PublishedAt.Sub(r.CommittedAt))
		}

		all = append(all, r.PublishedAt.Sub(r.CommittedAt))
		w.lift(0, id)
	}

	harness.LogPercentiles(t, "a drain's commit to a node's publication", nodes)
	harness.LogPercentiles(t, "a drain's commit to the publication on the last of five nodes", all)
}

// drain drains a target through node i, and returns the control's ID and the API's warnings.
func (w *windowEnv) drain(i int, target string) (id string, warnings []string) {
	w.T.Helper()
	var made struct {
		ID       string
		Warnings []string
	}
	w.Must(w.CallAPI(i, http.MethodPost, "/controls", "application/json", fmt.Appendf(nil, `{"target":%q,"action":"drain","reason":"test of windows"}`, target), &made))
	return made.ID, made.Warnings
}

func (w *windowEnv) lift(i int, id string) {
	w.T.Helper()
	w.Must(w.CallAPI(i, http.MethodDelete, "/controls/"+id, "", nil, nil))
}

// testStaticRecordWarnings checks that static records still lead clients to a drained region, and that the drain warns
// of them.
func (w *windowEnv) testStaticRecordWarnings(t *testing.T) {
	id, warnings := w.drain(0, "region/"+w.sites[1].Name)
	w.lift(0, id)
	if all := strings.Join(warnings, "\n"); strings.Contains(all, legacyName) {
		t.Errorf("the drain of another region warns: %s", all)
	}

	id, warnings = w.drain(0, "region/"+w.sites[0].Name)
	defer w.lift(0, id)

	for _, qtype := range []uint16{dns.TypeA, dns.TypeHTTPS} {
		kind := dns.TypeToString[qtype]
		if !slices.ContainsFunc(warnings, func(s string) bool { return strings.Contains(s, legacyName) && strings.Contains(s, kind) }) {
			t.Errorf("nothing warns of the %s record of %s: %q", kind, legacyName, warnings)
		}

		for _, c := range w.resolvers {
			conn, err := c.ns.Dial("udp", c.addr)
			w.Must(err)
			hosts, err := c.queryAndVisit(&dns.Conn{Conn: conn}, &fetch{name: legacyName + ".", qtype: qtype})
			conn.Close()
			if err != nil || !slices.Equal(hosts, []string{w.sites[0].Host}) {
				t.Errorf("%s gives %v of %s %s, %v", c.name, hosts, legacyName, kind, err)
			}
		}
	}
}
