package cli

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// unsureNode commits every write, but reports an unknown outcome for the next few.
type unsureNode struct {
	*webtest.Node
	unknown atomic.Int64
}

func (n *unsureNode) Propose(ctx context.Context, c change.Change) (policy.Outcome, error) {
	out, err := n.Node.Propose(ctx, c)
	if n.unknown.Add(-1) >= 0 {
		err = &apierr.Error{Kind: apierr.Unavailable, Code: message.OutcomeUnknown, Message: "the leader did not answer"}
	}
	return out, err
}

func newUnsureNode(t *testing.T, unknown int64) (n *unsureNode, url string) {
	n = &unsureNode{Node: loadedNode(t)}
	n.unknown.Store(unknown)
	s := httptest.NewServer(web.New(web.Config{Node: n, Log: slog.New(slog.DiscardHandler)}))
	t.Cleanup(s.Close)
	return n, s.URL
}

func TestUnknownOutcomeIsRetried(t *testing.T) {
	t.Parallel()
	node, url := newUnsureNode(t, 1)
	out, code := runArgs(t, url, "drain", "region/us-east", "--reason", "x", "--no-wait")
	if code != 0 || !strings.Contains(out, "The outcome is unknown; retrying") || node.State().Controls.Len() != 1 {
		t.Errorf("exit code %d, %d controls: %s", code, node.State().Controls.Len(), out)
	}

	node.FailWrites(apierr.Errorf(apierr.Unavailable, "no leader"))
	if out, code := runArgs(t, url, "drain", "region/us-east", "--reason", "x", "--no-wait"); code != 1 || strings.Contains(out, "retrying") {
		t.Errorf("a certain refusal: exit code %d: %s", code, out)
	}
}

// newFailingProxy serves a node's API. The first writes reach the node, but get the given responses instead of its own.
func newFailingProxy(t *testing.T, node *webtest.Node, responses ...http.HandlerFunc) (url string) {
	handler := web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})
	var writes atomic.Int64
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.URL.Query().Get("dryRun") != "true" {
			if n := int(writes.Add(1)); n <= len(responses) {
				handler.ServeHTTP(httptest.NewRecorder(), r)
				responses[n-1](w, r)
				return
			}
		}
		handler.ServeHTTP(w, r)
	}))

	s.Config.SetKeepAlivesEnabled(false) // net/http itself repeats a request that fails on a reused connection
	s.Start()
	t.Cleanup(s.Close)
	return s.URL
}

// proxyError returns a handler that responds as a proxy does when it gives up.
func proxyError(status int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "upstream failed", status) }
}

func TestWriteWithoutResponseIsRetried(t *testing.T) {
	t.Parallel()
	for name, response := range map[string]http.HandlerFunc{
		"broken connection": func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		"bad gateway":       proxyError(http.StatusBadGateway),
		"gateway timeout":   proxyError(http.StatusGatewayTimeout),
	} {
		node := loadedNode(t)
		out, code := runArgs(t, newFailingProxy(t, node, response), "drain", "region/us-east", "--reason", "x", "--no-wait")
		if code != 0 || !strings.Contains(out, "The outcome is unknown; retrying") || node.State().Controls.Len() != 1 {
			t.Errorf("%s: exit code %d, %d controls: %s", name, code, node.State().Controls.Len(), out)
		}
	}
}

func TestRefusalAfterUnknownOutcome(t *testing.T) {
	t.Parallel()
	tooMany := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusTooManyRequests)
		io.WriteString(w, `{"kind":"too-many","status":429,"detail":"slow down"}`)
	}
	url := newFailingProxy(t, loadedNode(t), proxyError(http.StatusGatewayTimeout), tooMany)
	out, code := runArgs(t, url, "drain", "region/us-east", "--reason", "x", "--no-wait")
	if code != 1 || !strings.Contains(out, "--request-id") || !strings.Contains(out, "slow down") {
		t.Errorf("a node's own refusal: exit code %d: %s", code, out)
	}

	url = newFailingProxy(t, loadedNode(t), proxyError(http.StatusGatewayTimeout))
	out, code = runArgs(t, url, "drain", "region/atlantis", "--reason", "x", "--no-wait")
	if code == 0 || !strings.Contains(out, "retrying") || strings.Contains(out, "may or may not") {
		t.Errorf("a refusal that the cluster has recorded: exit code %d: %s", code, out)
	}
}

func TestRequestIDRepeatsAnApply(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	for _, want := range []string{"Applied ", "No changes: "} {
		out, code := runLine(t, addr, "apply -f - --request-id first", "regions: [{name: lab}]")
		if code != 0 || !strings.Contains(out, want) {
			t.Errorf("exit code %d, want %q: %s", code, want, out)
		}
	}
}

func TestRequestIDRepeatsAWrite(t *testing.T) {
	node, url := newUnsureNode(t, 2)
	usual := cmdutil.RetryFor
	t.Cleanup(func() { cmdutil.RetryFor = usual })
	cmdutil.RetryFor = time.Nanosecond

	failure, code := runArgs(t, url, "drain", "region/us-east", "--reason", "x", "--no-wait")
	if code == 0 {
		t.Fatalf("the outcome became known: %s", failure)
	}

	_, id, _ := strings.Cut(regexp.MustCompile(`--request-id \w+`).FindString(failure), " ")
	out, code := runArgs(t, url, "drain", "region/us-east", "--reason", "x", "--no-wait", "--request-id", id)
	if code != 0 || node.State().Controls.Len() != 1 {
		t.Errorf("after %q: exit code %d, %d controls: %s", failure, code, node.State().Controls.Len(), out)
	}
}
