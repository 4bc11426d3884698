package cmdutil

import (
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// connectWithHungNode returns a client whose first address accepts connections but never responds.
func connectWithHungNode(t *testing.T) *Connection {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })

	node := web.New(web.Config{Node: webtest.New(), Log: slog.New(slog.DiscardHandler)})
	g := &GlobalFlags{Addr: "http://" + l.Addr().String() + "," + serveFunc(t, node.ServeHTTP), Token: webtest.Token, Output: "table"}
	c, err := g.Connect()
	if err != nil {
		t.Fatal(err)
	}

	c.transport.headerTimeout = time.Second
	return c
}

func TestHungAddressIsSkipped(t *testing.T) {
	c := connectWithHungNode(t)
	if _, err := ReadResponse(c.GetCluster(t.Context())); err != nil {
		t.Error(err)
	}
}

// TestExtendTimeoutSkipsHungNode checks that the client finds a responsive node before it raises its timeout.
func TestExtendTimeoutSkipsHungNode(t *testing.T) {
	c := connectWithHungNode(t)
	c.ExtendTimeout(t.Context(), time.Hour)
	if _, err := ReadResponse(c.GetCluster(t.Context())); err != nil || c.transport.headerTimeout != time.Hour {
		t.Errorf("after extendTimeout: timeout %v and error %v, want 1h and no error", c.transport.headerTimeout, err)
	}
}

func TestReadsPreferANodeThatIsUpToDate(t *testing.T) {
	serve := func(kind string) string {
		return serveFunc(t, func(w http.ResponseWriter, _ *http.Request) {
			if strings.HasPrefix(kind, "behind") {
				w.Header().Set("X-Behind", "20")
			}
			if kind == "refusing" {
				w.WriteHeader(http.StatusUnauthorized)
			}
			io.WriteString(w, kind)
		})
	}

	for nodes, want := range map[string]string{
		"behind":                 "behind",
		"behind current":         "current",
		"behind behind2 current": "current",
		"behind behind2":         "behind",
		"behind refusing":        "behind",
	} {
		var addrs []string
		for kind := range strings.FieldsSeq(nodes) {
			addrs = append(addrs, serve(kind))
		}

		var warnings strings.Builder
		c, err := (&GlobalFlags{Addr: strings.Join(addrs, ","), Token: webtest.Token, Output: "table", warnings: &warnings}).Connect()
		if err != nil {
			t.Fatal(err)
		}

		for range 2 {
			res, err := c.GetCluster(t.Context())
			if err != nil {
				t.Fatal(err)
			}

			got, _ := io.ReadAll(res.Body)
			res.Body.Close()
			if warned := warnings.Len() > 0; string(got) != want || warned != (want == "behind") {
				t.Errorf("%s: got %q with the warning %q, want %q", nodes, got, &warnings, want)
			}
		}
	}
}
