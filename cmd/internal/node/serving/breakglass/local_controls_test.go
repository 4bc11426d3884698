package breakglass

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// testController is a break-glass controller with a fake clock and leader. It records the drains published last.
type testController struct {
	*Controller
	at          time.Time
	leaderLabel string
	published   []policy.Control
}

func newTestController(t *testing.T, dir string) *testController {
	t.Helper()
	s := nodetest.State(1)
	g := &testController{at: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}
	g.Controller = &Controller{
		AuditLog: datadir.NewAuditLog(dir), Label: "ns1", Dir: datadir.New(dir), Log: nodetest.DiscardLog(), Now: func() time.Time { return g.at }, State: func() *policy.State { return s },
		Leader: func() string { return g.leaderLabel }, Publish: func(_ context.Context, list []policy.Control) error {
			g.published = slices.Clone(list)
			return nil
		},
	}

	g.Load()
	return g
}

func (g *testController) drain(target string, lasts units.Duration) (policy.Control, error) {
	return g.Drain(context.Background(), policy.Control{Target: target, Reason: "cut off", Actor: "break-glass/ns1"}, lasts)
}

func TestBreakGlassToken(t *testing.T) {
	dir := t.TempDir()
	g := newTestController(t, dir)
	file := filepath.Join(dir, datadir.BreakGlassTokenFile)

	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	token := strings.TrimSpace(string(text))
	if st, err := os.Stat(file); err != nil || st.Mode().Perm() != 0o600 || len(token) != 47 {
		t.Errorf("the token file has mode %v (error %v) and %d characters, want 0600 and 47", st.Mode(), err, len(token))
	}

	again := newTestController(t, dir)
	if !g.Is(token) || !again.Is(token) || g.Is("") || g.Is(token+"x") || newTestController(t, t.TempDir()).Is(token) {
		t.Error("Is must accept the stored token, also after a restart, and reject empty, longer and other nodes' tokens")
	}
}

func TestBreakGlassDrain(t *testing.T) {
	dir := t.TempDir()
	g := newTestController(t, dir)
	g.leaderLabel = "ns2"
	if _, err := g.drain("endpoint/web/a", 0); apierr.KindOf(err) != apierr.Conflict || !strings.Contains(err.Error(), "leader (ns2)") {
		t.Errorf("a drain with a leader returned %v, want a conflict that names ns2", err)
	}

	g.leaderLabel = ""
	for _, c := range []struct {
		target string
		lasts  units.Duration
		kind   apierr.Kind
	}{
		{"endpoint/web/a", units.Duration(25 * time.Hour), apierr.Invalid}, {"endpoint/web/a", -1, apierr.Invalid},
		{"endpoint/web/x", 0, apierr.NotFound}, {"zone/example.com", 0, apierr.Invalid},
		{"pool/web", 0, apierr.Unsafe}, // the only pool
	} {
		if _, err := g.drain(c.target, c.lasts); apierr.KindOf(err) != c.kind {
			t.Errorf("draining %s for %v returned %v, want an error of kind %s", c.target, c.lasts, err, c.kind)
		}
	}

	if _, err := g.Drain(t.Context(), policy.Control{Target: "endpoint/web/a", Reason: " "}, 0); apierr.KindOf(err) != apierr.Invalid {
		t.Errorf("a drain without a reason returned %v, want it refused as invalid", err)
	}
	if len(g.Controls()) != 0 || g.published != nil {
		t.Fatalf("after only refused drains, %+v are in force and %+v published, want none", g.Controls(), g.published)
	}

	first, err := g.drain("endpoint/web/a", 0)
	if err != nil || !first.Local() || first.ExpiresAt != g.at.Add(24*time.Hour).UnixNano() || len(g.published) != 1 {
		t.Fatalf("Drain returned %+v and error %v, with %d published; want one local drain that lasts 24 hours",
			first, err, len(g.published))
	}

	second, err := g.drain("endpoint/web/b", units.Duration(2*time.Hour))
	if err != nil {
		t.Fatal(err)
	}

	// Earlier drains count: a third would remove the last endpoint.
	if _, err := g.drain("endpoint/web/c", 0); apierr.KindOf(err) != apierr.Unsafe {
		t.Errorf("draining the last endpoint returned %v, want it refused as unsafe", err)
	}
	if w := g.Warnings(); len(w) != 2 || !strings.Contains(w[0], "endpoint/web/a") {
		t.Errorf("got the warnings %q, want two, the first about endpoint/web/a", w)
	}

	// The drains survive a restart, and the second expires after its two hours.
	g = newTestController(t, dir)
	if got := g.Controls(); !reflect.DeepEqual(got, []policy.Control{first, second}) {
		t.Fatalf("after a restart the drains are %+v, want %+v and %+v", got, first, second)
	}

	g.at = g.at.Add(2 * time.Hour)
	g.RemoveExpired(t.Context())
	if got := g.Controls(); len(got) != 1 || !reflect.DeepEqual(got[0], first) || len(g.published) != 1 {
		t.Errorf("after two hours the drains are %+v, with %d published; want only %+v", got, len(g.published), first)
	}

	nodetest.Eventually(t, "the expired drain was removed from the file", func() bool {
		return len(newTestController(t, dir).controls) == 1
	})

	g.leaderLabel = "ns2" // drains can be lifted even with a leader
	if err := g.Lift(t.Context(), first.ID); err != nil || len(g.published) != 0 || g.Lift(t.Context(), first.ID) == nil {
		t.Errorf("Lift returned %v and left %+v published; want no error, no drains, and a second Lift to fail",
			err, g.published)
	}
}

// A hung disk does not block expiry or the status.
func TestBreakGlassWhileTheDiskHangs(t *testing.T) {
	g := newTestController(t, t.TempDir())
	if _, err := g.drain("endpoint/web/a", 0); err != nil {
		t.Fatal(err)
	}

	next := g.Dir.Path(datadir.BreakGlassDrainsFile + ".new")
	if err := syscall.Mkfifo(next, 0o600); err != nil { // opening it blocks until there is a reader
		t.Fatal(err)
	}

	g.at = g.at.Add(24 * time.Hour)
	var over atomic.Bool
	go func() {
		g.RemoveExpired(t.Context())
		over.Store(len(g.Warnings()) == 0)
	}()
	nodetest.Eventually(t, "RemoveExpired returned and cleared the warnings while the disk hung", over.Load)

	f, err := os.Open(next)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	nodetest.Eventually(t, "the write ended once the disk responded", g.diskMu.TryLock)
}

func TestBreakGlassWithADamagedFile(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, datadir.BreakGlassDrainsFile), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	if g := newTestController(t, dir); len(g.Controls()) != 0 {
		t.Errorf("loaded the drains %+v from a damaged file, want none", g.Controls())
	}
}

// A local drain with a damaged target drains nothing else, and the intact drains stay in force.
func TestDamagedDrain(t *testing.T) {
	dir := t.TempDir()
	g := newTestController(t, dir)
	first, err := g.drain("endpoint/web/a", 0)
	nodetest.Must(t, err)
	_, err = g.drain("endpoint/web/b", 0)
	nodetest.Must(t, err)
	file := filepath.Join(dir, datadir.BreakGlassDrainsFile)
	text, err := os.ReadFile(file)
	nodetest.Must(t, err)
	nodetest.Must(t, os.WriteFile(file, bytes.Replace(text, []byte("web/b"), []byte("web/c"), 1), 0o600))

	for range 2 { // the second start finds a repaired file
		if got := newTestController(t, dir).Controls(); len(got) != 1 || got[0].Target != first.Target {
			t.Errorf("loaded the drains %+v, want only the intact one of %s", got, first.Target)
		}
	}

	if _, err := os.Stat(file + datadir.DamagedSuffix); err != nil {
		t.Error(err)
	}
}

func TestRepeatedDrainIsCreatedOnce(t *testing.T) {
	g := newTestController(t, t.TempDir())
	want := policy.Control{ID: policy.LocalID("retried"), Target: "endpoint/web/a", Reason: "cut off"}
	for range 2 {
		if got, err := g.Drain(t.Context(), want, 0); err != nil || got.ID != want.ID || len(g.published) != 1 {
			t.Fatalf("Drain returned the ID %q and error %v, with %d published; want %q and one",
				got.ID, err, len(g.published), want.ID)
		}
	}
}

func TestBreakGlassDrainWinsIfTheClusterClockIsAhead(t *testing.T) {
	g := newTestController(t, t.TempDir())
	forced := policy.Control{ID: "c1", Target: "endpoint/web/a", Action: policy.ForceUp, CreatedAt: g.at.Add(time.Hour).UnixNano()}
	g.State().Controls.Set(forced.ID, forced)

	drain, err := g.drain(forced.Target, 0)
	if err != nil {
		t.Fatal(err)
	}
	if drain.ComparePrecedence(&forced) <= 0 {
		t.Errorf("the earlier force-up wins over the drain %+v", drain)
	}
}
