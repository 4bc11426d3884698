package window

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

var exampleZone = dnszone.MustName("example.com")

// The address in question is 192.0.2.1. In the end, the pool web has it, and www gives that a TTL of 5 seconds.
const (
	webPool    = "pools: [{name: web, endpoints: [{name: a, address: 192.0.2.1}, {name: b, address: 192.0.2.2}]}]\n"
	wwwService = "services: [{name: www.example.com, ttl: 5, steer: {pool: web}}]\n"
	otherPool  = "pools: [{name: old, endpoints: [{name: a, address: 192.0.2.1}, {name: b, address: 192.0.2.3}]}]\n"
	apiService = "services: [{name: api.example.com, ttl: 600, steer: {pool: old}}]\n"
	secondary  = "zoneTransfers: [{name: all, zones: [example.com], secondaries: [192.0.2.53]}]\n"
)

// newZoneFixture returns a fixture whose state has the zone example.com, and changes only through change.Apply.
func newZoneFixture(t failer) *trackerFixture { return newZoneFixtureAt(t, feature.Latest) }

// newZoneFixtureAt is like newZoneFixture, at a feature level.
func newZoneFixtureAt(t failer, level int) *trackerFixture {
	w := newTrackerFixture(t)
	s := policy.NewState()
	s.Feature, s.Cluster.ID = level, "c"
	w.publish(s)
	w.do("zone")
	return w
}

func (w *trackerFixture) apply(b change.Body) {
	w.t.Helper()
	next, out, err := change.Apply(w.state, w.state.Index+1, change.Change{Clock: w.now.UnixNano(), Reason: "r", Body: b})
	if err != nil || out.Refused != nil {
		w.t.Fatal("applying", change.KindOf(b), "gave error", err, "and refusal", out.Refused, "but want neither")
	}

	if !w.restoring {
		w.tracker.NoteCommit(next)
	}

	if w.batched {
		w.state = next
	} else {
		w.publish(next)
	}
}

// batch publishes all the changes that steps makes at once. If restored is set, they arrive in a raft snapshot.
func (w *trackerFixture) batch(restored bool, steps func()) {
	w.batched, w.restoring = true, restored
	steps()
	w.batched, w.restoring = false, false

	s := w.state
	if restored {
		w.tracker.NoteRestore(s)
	}

	w.state = nil
	w.publish(s)
}

// do takes steps such as "zone www 60 A 192.0.2.1", "drain pool/web" and "wait 10s". Any other is a document to merge.
func (w *trackerFixture) do(steps ...string) {
	w.t.Helper()
	must := func(err error) {
		if err != nil {
			w.t.Fatal(err)
		}
	}

	for _, step := range steps {
		switch verb, rest, _ := strings.Cut(step, " "); verb {
		case "zone":
			text := "@ 300 SOA ns1 hostmaster 1 1h 15m 2w 60\n@ 300 NS ns1\nns1 300 A 192.0.2.53\n" + rest + "\n"
			z, _, err := zonefile.Parse(strings.NewReader(text), exampleZone, "", zonefile.Limits{})
			must(err)
			w.apply(change.PutZone{Zone: z})
		case "drain":
			w.apply(change.PutControl{Target: rest, Action: policy.Drain})
		case "undrain":
			for id, c := range w.state.Controls.All {
				if c.Target == rest && c.Active() {
					w.apply(change.DeleteControl{ID: id})
				}
			}
		case "refresh":
			w.apply(change.RaiseSerials{Services: edition.StaleServices(nil, w.state)})
		case "transfer":
			w.tracker.NoteSerial(exampleZone, w.state.Editions.Ref(exampleZone.Key()).Serial)
		case "wait":
			d, err := time.ParseDuration(rest)
			must(err)
			w.advance(d)
		default:
			var c policy.Config
			must(document.DecodeInto([]byte(step), "", &c))
			w.apply(change.PutObject{Config: c, ReplaceRecords: true})
		}
	}
}

// window returns the window of an endpoint for the whole cluster, which has only this node.
func (w *trackerFixture) window(endpoint string) policy.Window {
	q := policy.WindowQuery{Endpoints: []string{endpoint}}
	node := policy.NodeWindow{Reachable: true, PublishedAt: w.now, JournalledAt: w.now}
	node.ClosesAt = w.tracker.cachedUntil(q).closesAt()
	return w.tracker.withSecondaries(q, policy.MergeNodeWindows(q, []policy.NodeWindow{node}, w.now))
}

var waysOfServing = map[string]struct {
	before []string
	want   int // the seconds in the window of a drain, 10 s after www came to be
}{
	"nothing":                       {nil, 5},
	"a record":                      {[]string{"zone www 600 A 192.0.2.1"}, 590},
	"a record with another address": {[]string{"zone www 600 A 192.0.2.9"}, 5},
	"a deleted record":              {[]string{"zone www 600 A 192.0.2.1", "zone", "wait 100s"}, 490},
	"an expired record":             {[]string{"zone www 600 A 192.0.2.1", "zone", "wait 700s"}, 5},
	"a record with a lowered TTL":   {[]string{"zone www 600 A 192.0.2.1", "zone www 1 A 192.0.2.1", "wait 100s"}, 490},
	"a record at another name":      {[]string{"zone ftp 600 A 192.0.2.1", "zone"}, 5},
	"a record that became an alias": {[]string{"zone ftp 600 A 192.0.2.1", "zone ftp 600 CNAME www"}, 590},
	"an alias of the service":       {[]string{webPool, wwwService, "zone ftp 600 CNAME www", "zone ftp 60 CNAME www"}, 5},
	"a CNAME":                       {[]string{"zone www 600 CNAME host\nhost 60 A 192.0.2.1"}, 590},
	"a wildcard":                    {[]string{"zone * 600 A 192.0.2.1"}, 590},
	"a deleted wildcard":            {[]string{"zone * 600 A 192.0.2.1", "zone", "wait 100s"}, 490},
	"a wildcard that never applied": {[]string{webPool, wwwService, "zone * 600 A 192.0.2.1", "zone"}, 5},
	"a former name": {[]string{
		"pools: [{name: web, endpoints: [{name: first, address: 192.0.2.1}]}]", "services: [{name: www.example.com, ttl: 600, steer: {pool: web}}]",
	}, 590},
	"another service":                   {[]string{otherPool, apiService, "drain endpoint/old/a"}, 590},
	"another endpoint's former address": {[]string{otherPool, apiService, strings.Replace(otherPool, "192.0.2.1", "192.0.2.4", 1)}, 590},
	"a flattened hostname": {[]string{
		"zone host 600 A 192.0.2.1", "pools: [{name: old, endpoints: [{name: a, hostname: host.example.com, resolve: flatten}]}]", apiService,
		"zone host 600 A 192.0.2.4",
	}, 590},
	"one of several answers": {[]string{
		otherPool, "services: [{name: api.example.com, ttl: 600, answers: 2, steer: {pool: old}}]", "drain endpoint/old/a",
	}, 590},
	"the rest of several answers": {[]string{
		otherPool, "services: [{name: api.example.com, ttl: 600, answers: 2, steer: {pool: old}}]", "drain endpoint/old/b",
	}, 5},
	"an address hint":                    {[]string{`zone www 600 HTTPS 1 . ipv4hint=192.0.2.1`, "zone"}, 590},
	"a service that goes on":             {[]string{otherPool, apiService}, 5},
	"a service that goes on, with a cut": {[]string{otherPool, apiService, strings.Replace(apiService, "600", "60", 1)}, 5},
}

func TestWindowFollowsTheAddress(t *testing.T) {
	for name, c := range waysOfServing {
		t.Run(name, func(t *testing.T) {
			w, dir := newZoneFixture(t), t.TempDir()
			store := w.newStore(dir, "boot")
			w.do(c.before...)
			w.do(webPool, wwwService, "wait 10s", "drain endpoint/web/a")
			store.save()

			want := time.Duration(c.want) * time.Second
			for when, f := range map[string]*trackerFixture{"at first": w, "after a restart": w.afterRestart(dir, "boot", 0, w.state)} {
				if got := f.timeLeft(epA); got != want {
					t.Errorf("%s, the window is open for %v, want %v", when, got, want)
				}
				if got := f.tracker.OpenWindows().Endpoints[epA] - time.Second; got != want {
					t.Errorf("%s, the metric says %v, want %v", when, got, want)
				}

				latest := f.tracker.latest()
				if got := latest[len(latest)-1].window.until.Sub(f.now); got != want {
					t.Errorf("%s, the departure says %v, want %v", when, got, want)
				}
			}
		})
	}
}

func TestLostFileShortensNoWindow(t *testing.T) {
	for name, c := range waysOfServing {
		if name == "a wildcard that never applied" {
			continue // its window gets longer, because the order of the audit log's entries is not used
		}

		t.Run(name, func(t *testing.T) {
			w := newZoneFixture(t)
			w.do(c.before...)
			w.do(webPool, wwwService, "wait 10s", "drain endpoint/web/a")

			got := w.afterRestart(t.TempDir(), "boot", 0, w.state).timeLeft(epA)
			if want := map[bool]time.Duration{true: 600 * time.Second, false: 5 * time.Second}[c.want > 5]; got != want {
				t.Errorf("the window is open for %v, want %v", got, want)
			}
		})
	}
}

func TestFileOfEarlierReleaseKeepsItsWindows(t *testing.T) {
	w, dir := newZoneFixture(t), t.TempDir()
	store := w.newStore(dir, "boot")
	w.do(otherPool, apiService, "drain endpoint/old/a", webPool, wwwService, "wait 10s", "drain endpoint/web/a")

	contents, _ := store.contents()
	contents.Hosts = nil
	for i := range contents.Departed {
		contents.Departed[i].WindowTTL, contents.Departed[i].Longer = 0, 0
	}
	if _, err := writeFile(filepath.Join(dir, datadir.WindowFile), atomicfile.Options{}, contents); err != nil {
		t.Fatal(err)
	}

	if got := w.afterRestart(dir, "boot", 0, w.state).timeLeft(epA); got != 590*time.Second {
		t.Errorf("the window is open for %v, want the 590 s that the other endpoint has left", got)
	}
}

func TestLargeImportIsRememberedAsAWhole(t *testing.T) {
	w := newZoneFixture(t)
	w.do("pools: [{name: old, endpoints: [{name: a, address: 192.0.2.3}, {name: b, address: 192.0.2.4}]}]", strings.Replace(apiService, "600", "5", 1))
	w.do(fmt.Sprintf("zone $GENERATE 1-%d h$ 600 A 192.0.2.3\nwww 300 A 192.0.2.1", 3*maxRecords), "zone")
	if n := len(w.tracker.hosts.stopped); n > maxRecords+1 {
		t.Errorf("%d records are kept, want at most %d", n, maxRecords+1)
	}

	w.do(webPool, wwwService, "drain endpoint/web/a", "drain endpoint/old/a")
	if got := w.timeLeft(epA); got != 600*time.Second {
		t.Errorf("a service that came afterwards has a window of %v, want the longest TTL that was removed", got)
	}
	if got := w.timeLeft("endpoint/old/a"); got != 5*time.Second {
		t.Errorf("a service that was there before has a window of %v, want its own 5 s", got)
	}
}

func TestHostLogIsBounded(t *testing.T) {
	l, now := newHostLog(), time.Now()
	long := origin{host: "192.0.2.1", endpoint: epA}
	l.stop(long, expiryFrom(now, 3600))

	for i := range 2 * maxStopped {
		o := origin{host: netip.AddrFrom4([4]byte{10, byte(i >> 16), byte(i >> 8), byte(i)}).String()}
		l.stop(o, expiryFrom(now, 30))
		l.await(exampleZone, o, withdrawal{serial: 1, ttl: 60})
	}
	l.prune(now)

	if len(l.stopped) > maxStopped || l.waits > maxStopped+1 {
		t.Errorf("it keeps %d entries and %d withdrawals, want at most %d each", len(l.stopped), l.waits, maxStopped)
	}
	if _, kept := l.stopped[long]; !kept || l.lost.ttl != 30 {
		t.Errorf("the longest entry is kept: %v, and every window lasts %d s; want true and 30", kept, l.lost.ttl)
	}

	l.confirm(exampleZone, func(withdrawal) bool { return true }, now)
	if l.lost.ttl != 60 {
		t.Errorf("after the transfer every window lasts %d s, want the 60 of the withdrawals that did not fit", l.lost.ttl)
	}
}

func TestHostIndexIsBounded(t *testing.T) {
	l, now := newHostLog(), time.Now()
	l.await(exampleZone, origin{host: "192.0.2.1", endpoint: epA}, withdrawal{serial: 1, ttl: 60})

	for range 100 {
		l.stop(origin{host: "192.0.2.2", endpoint: epB}, expiryFrom(now, 5))
		now = now.Add(time.Minute)
		l.prune(now)
	}

	if l.index.added > 2 {
		t.Errorf("the index has %d keys for one entry", l.index.added)
	}
	if len(l.entriesWith([]string{"192.0.2.1"}, nil, now)) != 1 || len(l.entriesWith([]string{"192.0.2.2"}, []string{epA}, now)) != 1 {
		t.Error("the entry is not found by its host and by its endpoint")
	}
}

func TestWindowWaitsForSecondaries(t *testing.T) {
	w, dir := newZoneFixture(t), t.TempDir()
	store := w.newStore(dir, "boot")
	w.do("zone www 600 A 192.0.2.1", secondary, "transfer", webPool, wwwService, "wait 1h")

	expect := func(when string, behind []string, left time.Duration) {
		t.Helper()
		got := w.window(epA)
		if !slices.Equal(got.Secondaries.Behind, behind) || (behind == nil && got.ClosesAt.Sub(w.now) != left) {
			t.Errorf("%s: behind are %q, and it closes in %v; want %q and %v", when, got.Secondaries.Behind, got.ClosesAt.Sub(w.now), behind, left)
		}
	}

	w.do("drain endpoint/web/a")
	expect("before the new version", []string{"example.com"}, 0)
	w.do("refresh", "wait 1h")
	expect("before the transfer", []string{"example.com"}, 0)
	if got := w.tracker.OpenWindows().Endpoints[epA]; got != 601*time.Second {
		t.Errorf("before the transfer, the metric says %v, want the whole TTL of the record", got)
	}

	store.save()
	w = w.afterRestart(dir, "boot", time.Minute, w.state)
	store = w.newStore(t.TempDir(), "boot")
	expect("after a restart", []string{"example.com"}, 0)

	w.do("transfer", "wait 100s")
	expect("after the transfer", nil, 501*time.Second)

	store.save()
	w = w.afterRestart(filepath.Dir(store.path), "boot", time.Minute, w.state)
	expect("after another restart", nil, 441*time.Second)
}

func TestRiseShortensNoWindow(t *testing.T) {
	w, dir := newZoneFixtureAt(t, feature.SafeDefaults-1), t.TempDir()
	store := w.newStore(dir, "boot")
	w.do(webPool, "services: [{name: www.example.com, steer: {pool: web}}]", "wait 10m")
	w.apply(change.RaiseFeature{Level: feature.SafeDefaults})
	w.do("wait 10s", "drain endpoint/web/a")
	store.save()

	const want = 50 * time.Second
	for when, f := range map[string]*trackerFixture{"at first": w, "after a restart": w.afterRestart(dir, "boot", 0, w.state)} {
		if got := f.timeLeft(epA); got != want {
			t.Errorf("%s, the window is open for %v, want %v", when, got, want)
		}
	}
	if got := w.afterRestart(t.TempDir(), "boot", 0, w.state).timeLeft(epA); got < want {
		t.Errorf("without the file, the window is open for %v, want at least %v", got, want)
	}

	w.do("undrain endpoint/web/a", "wait 10m", "drain endpoint/web/a")
	if got := w.timeLeft(epA); got != 30*time.Second {
		t.Errorf("later, the window is open for %v, want 30s", got)
	}
}

func TestStaticSecondaryIsNotInTheMetrics(t *testing.T) {
	w := newZoneFixtureAt(t, feature.LiveTransfers-1)
	w.do(webPool, wwwService, secondary, "drain endpoint/web/a", "wait 1m")

	if got := w.window(epA); !slices.Equal(got.Secondaries.Static, []string{"example.com"}) || got.State != policy.WindowDraining {
		t.Errorf("the window is %s, with the static zones %q; want it to stay open for example.com", got.State, got.Secondaries.Static)
	}
	if got := w.tracker.OpenWindows(); len(got.Endpoints)+len(got.Services) > 0 {
		t.Errorf("the metrics have %+v, want no open window", got)
	}
}

// BenchmarkZoneImport compares the tracking of an import that changes every record with parsing its file.
func BenchmarkZoneImport(b *testing.B) {
	zone := func(address string) string { return "zone $GENERATE 1-60000 h$ 600 A " + address }
	w := newZoneFixture(b)
	w.do(zone("192.0.2.1"))
	old := w.snap

	b.Run("import", func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			w.do(zone(fmt.Sprint("192.0.2.", 2+i%2)))
		}
	})

	b.Run("tracking", func(b *testing.B) {
		next, err := snapshot.Compile(old, w.state, snapshot.Local{})
		if err != nil {
			b.Fatal(err)
		}

		for b.Loop() {
			NewTracker(time.Now).Record(publish.Swap{Old: old, Next: next})
		}
	})
}

func TestWindowAfterPoolsExchangeNames(t *testing.T) {
	const doc = `regions: [{name: us}, {name: eu}]
pools:
- {name: blue, region: us, endpoints: [{name: a, address: 192.0.2.1}]}
- {name: green, region: eu, endpoints: [{name: a, address: 192.0.2.2}]}
services: [{name: www.example.com, ttl: 60, steer: {failover: [{pool: blue}, {pool: green}]}}]`

	configOf := func(text string) change.PutConfig {
		c, err := document.Decode([]byte(text), "")
		if err != nil {
			t.Fatal(err)
		}
		return change.PutConfig{Config: *c, Force: true}
	}

	for _, target := range []string{"endpoint/blue/a", "pool/blue", "region/us", "address/192.0.2.1"} {
		w := newZoneFixture(t)
		w.apply(configOf(doc))
		w.do("drain "+target, "wait 10s")
		w.apply(configOf(strings.NewReplacer("blue", "green", "green", "blue").Replace(doc)))

		for _, c := range w.state.Controls.All {
			got := w.tracker.cachedUntil(w.tracker.withRemoved(w.state.WindowOf(c, 0)))
			if len(got.served) > 0 || !got.isOpen(w.now) {
				t.Errorf("%s: served = %v, open = %v, want an open window with nothing served", target, got.served, got.isOpen(w.now))
			}
		}
	}
}
