package client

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

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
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
	node, url := newUnsureNode(t, 1)
	out, code := runArgs(t, url, "drain", "region/us-east", "--reason", "x")
	if code != 0 || !strings.Contains(out, "The outcome is unknown; retrying") || node.State().Controls.Len() != 1 {
		t.Errorf("exit code %d, %d controls: %s", code, node.State().Controls.Len(), out)
	}

	node.FailWrites(apierr.Errorf(apierr.Unavailable, "no leader"))
	if out, code := runArgs(t, url, "drain", "region/us-east", "--reason", "x"); code != 1 || strings.Contains(out, "retrying") {
		t.Errorf("a certain refusal: exit code %d: %s", code, out)
	}
}

func TestWriteWithoutResponseIsRetried(t *testing.T) {
	node := loadedNode(t)
	handler := web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)})
	var lost atomic.Bool
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if mayWrite(r) && !lost.Swap(true) {
			handler.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		handler.ServeHTTP(w, r)
	}))
	s.Config.SetKeepAlivesEnabled(false) // net/http itself repeats a request that fails on a reused connection
	s.Start()
	defer s.Close()

	out, code := runArgs(t, s.URL, "drain", "region/us-east", "--reason", "x")
	if code != 0 || !strings.Contains(out, "The outcome is unknown; retrying") || node.State().Controls.Len() != 1 {
		t.Errorf("exit code %d, %d controls: %s", code, node.State().Controls.Len(), out)
	}
}

func TestRequestIDRepeatsAWrite(t *testing.T) {
	node, url := newUnsureNode(t, 2)
	g := &globalFlags{addr: url, token: webtest.Token, output: "table", notices: io.Discard}
	c, err := g.connect()
	if err != nil {
		t.Fatal(err)
	}

	c.transport.retryFor = time.Nanosecond
	_, err = readResponse(c.CreateControl(t.Context(), nil, api.ControlRequest{Target: "region/us-east", Action: "drain", Reason: "x"}))
	if err == nil {
		t.Fatal("the outcome became known")
	}

	_, id, _ := strings.Cut(regexp.MustCompile(`--request-id \w+`).FindString(err.Error()), " ")
	out, code := runArgs(t, url, "drain", "region/us-east", "--reason", "x", "--request-id", id)
	if code != 0 || node.State().Controls.Len() != 1 {
		t.Errorf("after %q: exit code %d, %d controls: %s", err, code, node.State().Controls.Len(), out)
	}
}
