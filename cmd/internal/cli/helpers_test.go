package cli

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// rootCommand returns the root command without the commands that run nodes.
func rootCommand() *cobra.Command { return Command("v0.0.0", "") }

func execute(ctx context.Context, args []string, in io.Reader, out, errs io.Writer) int {
	return Run(ctx, rootCommand(), args, in, out, errs)
}

// runArgs runs a command against the API at addr, and returns its combined output and exit code.
func runArgs(t *testing.T, addr string, args ...string) (out string, code int) {
	t.Helper()
	var b bytes.Buffer
	code = execute(t.Context(), append(args, "--addr", addr, "--token", webtest.Token), strings.NewReader(""), &b, &b)
	return b.String(), code
}

// runLine is like runArgs, but takes a space-separated command line and standard input.
func runLine(t *testing.T, addr, line, input string) (out string, code int) {
	t.Helper()
	var b bytes.Buffer
	args := strings.Fields(strings.Replace(line, "20.mx2", "20§mx2", 1))
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "§", " ")
	}
	code = execute(t.Context(), append(args, "--addr", addr, "--token", webtest.Token), strings.NewReader(input), &b, &b)
	return b.String(), code
}

// apiServer starts an HTTP server for a test node's API.
func apiServer(t *testing.T, node *webtest.Node) *httptest.Server {
	s := httptest.NewServer(web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler)}))
	t.Cleanup(s.Close)
	return s
}

// loadedNode returns a test node with a zone and a configuration, loaded through the CLI.
func loadedNode(t *testing.T) *webtest.Node {
	t.Helper()
	node := webtest.New()
	addr := apiServer(t, node).URL

	for _, c := range []struct{ text, line string }{{webtest.Zone, "zone import -"}, {webtest.Document, "apply -f -"}} {
		var b bytes.Buffer
		args := append(strings.Fields(c.line), "--addr", addr, "--token", webtest.Token)
		if code := execute(t.Context(), args, strings.NewReader(c.text), &b, &b); code != 0 {
			t.Fatalf("%s: exit code %d, want 0: %s", c.line, code, &b)
		}
	}
	return node
}

func setLivenessTimeout(t *testing.T, timeout time.Duration) {
	usual := cmdutil.LivenessTimeout
	cmdutil.LivenessTimeout = timeout
	t.Cleanup(func() { cmdutil.LivenessTimeout = usual })
}

// serveFunc returns the URL of a server with the given handler.
func serveFunc(t *testing.T, handler http.HandlerFunc) string {
	s := httptest.NewServer(handler)
	t.Cleanup(s.Close)
	return s.URL
}
