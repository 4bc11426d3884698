package cli

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// TestFailoverToNextAddress checks that any surviving node accepts a drain.
func TestFailoverToNextAddress(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	good := apiServer(t, node)
	refusing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	t.Cleanup(refusing.Close)

	out, code := runArgs(t, "http://127.0.0.1:1,"+refusing.URL+","+good.URL, "drain", "region/us-east", "--reason", "x", "--no-wait")
	if code != 0 || !strings.Contains(out, "Drained region/us-east") {
		t.Errorf("exit code %d: %s", code, out)
	}

	out, code = runArgs(t, "http://127.0.0.1:1,"+refusing.URL, "cluster", "status")
	if code != 1 || !strings.Contains(out, "nothing is listening at http://127.0.0.1:1") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

// TestRetryAfterLostResponseWritesOnce drops the connection after a write has committed. The retry at the next node
// must use the same idempotency key.
func TestRetryAfterLostResponseWritesOnce(t *testing.T) {
	setLivenessTimeout(t, time.Hour)
	node := loadedNode(t)
	inner := web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})
	lossy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		inner.ServeHTTP(httptest.NewRecorder(), r)
		panic(http.ErrAbortHandler)
	}))
	t.Cleanup(lossy.Close)

	good := apiServer(t, node)
	out, code := runArgs(t, lossy.URL+","+good.URL, "drain", "region/us-east", "--reason", "x", "--no-wait", "-o", "json")
	var created struct{ Replayed bool }
	if err := json.Unmarshal([]byte(out), &created); code != 0 || err != nil || !created.Replayed {
		t.Errorf("exit code %d, %v: %s", code, err, out)
	}
	if n := node.State().Controls.Len(); n != 1 {
		t.Errorf("%d controls", n)
	}
}

// TestApplyFailsOnConcurrentChange commits another user's change between the plan and the write (I-03).
func TestApplyFailsOnConcurrentChange(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	inner := web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})
	var once atomic.Bool
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut && r.URL.Query().Get("dryRun") != "true" && once.CompareAndSwap(false, true) {
			cfg := *node.State().Config()
			cfg.Regions[0].Provider = "theirs"
			if out, err := node.Apply(change.Change{Body: change.PutConfig{Config: cfg}}); err != nil || out.Refused != nil {
				t.Errorf("the competing write: error %v, refusal %v, want neither", err, out.Refused)
			}
		}
		inner.ServeHTTP(w, r)
	}))
	t.Cleanup(s.Close)

	g := []string{"apply", "--prune", "-f", "-", "--addr", s.URL, "--token", webtest.Token}
	var b bytes.Buffer
	code := execute(t.Context(), g, strings.NewReader(strings.Replace(webtest.Document, "ttl: 30", "ttl: 20", 1)), &b, &b)
	if code != 1 || !strings.Contains(b.String(), "this change is based on") {
		t.Errorf("exit code %d: %s", code, b.String())
	}
	if r := node.State().Region("eu-central"); r.Provider != "theirs" {
		t.Errorf("their change is lost: %+v", r)
	}
}

func TestRequestsCarryTheVersion(t *testing.T) {
	t.Parallel()
	node := apiServer(t, loadedNode(t)).Config.Handler
	addr := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		if got, want := r.UserAgent(), "meridian-cli/v0.0.0"; got != want {
			t.Errorf("%s %s: User-Agent = %q, want %q", r.Method, r.URL.Path, got, want)
		}
		node.ServeHTTP(w, r)
	})
	mustRunLine(t, addr, "drain us-east --reason r --no-wait", "")

	unattended, err := cmdutil.ConnectTo(addr, webtest.Token, "") // as a sidecar does
	if err == nil {
		_, err = cmdutil.FetchCluster(t.Context(), unattended)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestMissingRouteReportsOlderNode simulates an older node that lacks a route which the command needs.
func TestMissingRouteReportsOlderNode(t *testing.T) {
	t.Parallel()
	inner := web.New(web.Config{Node: loadedNode(t), Log: slog.New(slog.DiscardHandler)})
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.Path = "/api/v1/later"
		inner.ServeHTTP(w, r)
	}))
	t.Cleanup(s.Close)
	if out, code := runArgs(t, s.URL, "backup", filepath.Join(t.TempDir(), "x")); code != 1 || !strings.Contains(out, "runs an older version that lacks this feature: upgrade it or use another node") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

// TestBreakGlassUsesUnixSocket checks that --break-glass uses the socket next to the token file, or the address if
// there is no socket.
func TestBreakGlassUsesUnixSocket(t *testing.T) {
	dir, err := os.MkdirTemp("", "glass") // t.TempDir may be too long for a socket path
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })

	token := filepath.Join(dir, "breakglass.token")
	if err := os.WriteFile(token, []byte(webtest.Token+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	var asked atomic.Int32
	handler := web.New(web.Config{Node: loadedNode(t), Log: slog.New(slog.DiscardHandler)})
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		handler.ServeHTTP(w, r)
	})}
	t.Cleanup(func() { server.Close() })

	drain := func(addr string) string {
		t.Helper()
		var b bytes.Buffer
		if code := execute(t.Context(), []string{"drain", "region/us-east", "--reason", "r", "--break-glass", "--token-file", token, "--addr", addr}, nil, &b, &b); code != 0 {
			t.Errorf("exit code %d: %s", code, &b)
		}
		return b.String()
	}

	tcp := httptest.NewServer(handler)
	t.Cleanup(tcp.Close)

	drain(tcp.URL)
	if asked.Load() != 0 {
		t.Error("there was no socket yet")
	}

	l, err := net.Listen("unix", filepath.Join(dir, policy.SocketName))
	if err != nil {
		t.Fatal(err)
	}

	go server.Serve(l)
	tcp.Close()
	drain(tcp.URL)
	if asked.Load() == 0 {
		t.Error("the socket was not used")
	}

	var b bytes.Buffer
	if code := execute(t.Context(), []string{"get", "regions", "--token", webtest.Token, "--addr", "unix:" + l.Addr().String()}, nil, &b, &b); code != 0 {
		t.Errorf("an address that is a socket: %s", &b)
	}
}

// A node that failed the check may only have been busy.
func TestStalledNodeIsTriedIfNoOtherResponds(t *testing.T) {
	setLivenessTimeout(t, 50*time.Millisecond)
	inner := web.New(web.Config{Node: webtest.New(), Log: slog.New(slog.DiscardHandler)})
	busy := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/healthz" {
			<-r.Context().Done()
			return
		}
		inner.ServeHTTP(w, r)
	})

	if out, code := runLine(t, busy+",http://127.0.0.1:1", "get pools", ""); code != 0 {
		t.Errorf("exit code %d: %s", code, out)
	}
}
