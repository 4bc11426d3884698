package cli

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// syncBuffer collects output and can be read while it is being written.
type syncBuffer struct {
	mu      sync.Mutex
	b       bytes.Buffer
	written chan struct{} // signalled after each write
}

func newSyncBuffer() *syncBuffer { return &syncBuffer{written: make(chan struct{}, 1)} }

func (s *syncBuffer) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	select {
	case s.written <- struct{}{}:
	default:
	}
	return s.b.Write(b)
}

func (s *syncBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}

// await waits until text has been written the given number of times.
func (s *syncBuffer) await(t *testing.T, text string, times int) {
	t.Helper()
	late := time.After(20 * time.Second)
	for strings.Count(s.String(), text) < times {
		select {
		case <-s.written:
		case <-late:
			t.Fatalf("%q is written %d times: not within 20s: the output is\n%s", text, times, s)
		}
	}
}

// startWatch runs a watch command until stop is called. stop returns the exit code.
func startWatch(t *testing.T, addr string, args ...string) (out, errs *syncBuffer, stop func() int) {
	ctx, cancel := context.WithCancel(t.Context())
	out, errs = newSyncBuffer(), newSyncBuffer()
	ended := make(chan int, 1)
	go func() {
		ended <- execute(ctx, append(args, "--addr", addr, "--token", webtest.Token), strings.NewReader(""), out, errs)
	}()
	return out, errs, func() int {
		cancel()
		return <-ended
	}
}

// stopServer stops a server that has an event stream open. The listener goes first, because Close would wait for ever for
// a stream that reconnects.
func stopServer(s *httptest.Server) {
	s.Listener.Close()
	s.CloseClientConnections()
	s.Close()
}

// TestWatchSurvivesNodeLoss stops the first node, then the second, and restarts the second.
func TestWatchSurvivesNodeLoss(t *testing.T) {
	node := loadedNode(t)
	first, second := apiServer(t, node), apiServer(t, node)
	addr := first.URL + "," + second.URL
	out, errs, stop := startWatch(t, addr, "get", "controls", "-w", "200ms")
	out.await(t, "There are no controls.", 1)

	stopServer(first)
	if text, code := runArgs(t, addr, "drain", "region/us-east", "--reason", "first is gone", "--no-wait"); code != 0 {
		t.Fatalf("drain with the first node stopped: exit code %d, want 0: %s", code, text)
	}
	out.await(t, "first is gone", 1)
	if errs.String() != "" {
		t.Errorf("one node of two is missed: %s", errs)
	}

	at := second.Listener.Addr().String()
	stopServer(second)
	errs.await(t, "nothing is listening at "+second.URL, 1)
	listener, err := net.Listen("tcp", at)
	if err != nil {
		t.Fatal(err)
	}
	back := &httptest.Server{Listener: listener, Config: &http.Server{Handler: web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})}}
	back.Start()
	t.Cleanup(back.Close)
	if text, code := runArgs(t, addr, "undrain", "region/us-east"); code != 0 {
		t.Fatalf("undrain after a node came back: exit code %d, want 0: %s", code, text)
	}
	out.await(t, "There are no controls.", 2)
	if code := stop(); code != 0 {
		t.Errorf("exit code %d: %s", code, errs)
	}
}

// TestWatchPrintsOnlyChanges checks that growing ages do not reprint a page, and that an event triggers an immediate
// refresh.
func TestWatchPrintsOnlyChanges(t *testing.T) {
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	for _, format := range []string{"table", "json", "yaml"} {
		polls := make(chan struct{}, 1000)
		counted := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/cluster") {
				polls <- struct{}{}
			}
			web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)}).ServeHTTP(w, r)
		}))

		out, _, stop := startWatch(t, counted.URL, "cluster", "status", "-w", "200ms", "-o", format)
		for range 4 {
			<-polls
		}

		before := strings.Count(out.String(), "ap-southeast")
		if code := stop(); code != 0 || before != 1 {
			t.Errorf("%s: exit code %d, printed %d times:\n%s", format, code, before, out)
		}
		counted.Close()
	}

	out, _, stop := startWatch(t, addr, "get", "controls", "-w", "1h", "-o", "yaml")
	out.await(t, "items: []", 1)
	if text, code := runArgs(t, addr, "drain", "region/us-east", "--reason", "woken", "--no-wait"); code != 0 {
		t.Fatalf("drain during a watch: exit code %d, want 0: %s", code, text)
	}

	node.AddEvent(notification.Event{Type: "control", Text: "something happened"})
	out.await(t, "reason: woken", 1)
	if code := stop(); code != 0 || strings.Count(out.String(), "---\n") < 2 {
		t.Errorf("exit code %d: documents are not separated:\n%s", code, out)
	}
}

// TestWatchStopsOnPermanentError checks that a watch ends if its first request fails or its object is deleted.
func TestWatchStopsOnPermanentError(t *testing.T) {
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	if out, code := runArgs(t, "http://127.0.0.1:1", "get", "controls", "-w"); code != 1 || !strings.Contains(out, "nothing is listening") {
		t.Errorf("exit code %d: %s", code, out)
	}
	if out, code := runArgs(t, addr, "get", "controls", "--watch=1ms"); code != 1 || !strings.Contains(out, "must be an interval") {
		t.Errorf("exit code %d: %s", code, out)
	}
	if text, code := runArgs(t, addr, "drain", "region/us-east", "--reason", "x", "--no-wait", "-o", "yaml"); code != 0 {
		t.Fatalf("drain -o yaml: exit code %d, want 0: %s", code, text)
	}

	var id string
	for _, c := range node.State().Controls.All {
		id = c.ID
	}

	out, errs, stop := startWatch(t, addr, "get", "control", id, "-w", "200ms")
	out.await(t, id, 1)
	if text, code := runArgs(t, addr, "undrain", id); code != 0 {
		t.Fatalf("undrain of the watched control: exit code %d, want 0: %s", code, text)
	}

	errs.await(t, "there is no drain or other override", 1)
	if code := stop(); code != 1 {
		t.Errorf("exit code %d", code)
	}
}
