package cmdutil

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/web/api"
)

// DryRunner implements --dry-run for calls that have no dry run in the API. It prints the request instead of sending
// it, along with the impact that the command worked out by reading.
type DryRunner struct {
	Enabled  bool
	Validate func() error // optional: asks the API whether it would accept the request
	Effects  []api.Effect // set by Validate, for structured output

	Services []api.UpgradedService // of an upgrade, likewise
	Warnings []string              // likewise
}

// AddDryRunFlag adds --dry-run to a command and returns the DryRunner that the flag enables.
func AddDryRunFlag(c *cobra.Command) *DryRunner {
	d := &DryRunner{}
	c.Flags().BoolVar(&d.Enabled, "dry-run", false, "show the request and what it affects, without changing anything")
	return d
}

// mayWrite reports whether a request can change the cluster.
func mayWrite(req *http.Request) bool {
	previews := req.URL.Path == "/api/v1/changes/plan" || req.URL.Path == "/api/v1/changes/probe" ||
		strings.HasPrefix(req.URL.Path, "/api/v1/suggestions/")
	return req.Method != http.MethodGet && req.URL.Query().Get("dryRun") != "true" && !previews
}

// capturedRequest is a write that --dry-run prints instead of sending.
type capturedRequest struct {
	Method string          `json:"method"`
	Path   string          `json:"path"`
	Reason string          `json:"reason,omitempty"` // sent as a header
	Body   json.RawMessage `json:"body,omitempty"`
}

// errRequestCaptured is returned by the transport in place of a response when it captures a write for --dry-run.
var errRequestCaptured = errors.New("the request was not sent, because --dry-run only prints it")

// captureRequest records a request for printing. A body that is not JSON is replaced by its size and type.
func captureRequest(req *http.Request) (*capturedRequest, error) {
	w := &capturedRequest{Method: req.Method, Path: req.URL.RequestURI()}
	if req.Body == nil {
		return w, nil
	}

	body, err := io.ReadAll(req.Body)
	if err != nil {
		return nil, err
	}
	if json.Valid(body) {
		w.Body = body
		return w, nil
	}

	w.Body, err = json.Marshal(fmt.Sprintf("%d bytes of %s", len(body), req.Header.Get("Content-Type")))
	return w, err
}

// Preview implements --dry-run: it runs call with writes captured, then prints the request and its impact. Without
// --dry-run, it does nothing and done is false.
func (d *DryRunner) Preview(cmd *cobra.Command, g *GlobalFlags, conn *Connection, call func() (*http.Response, error), impact ...string) (done bool, err error) {
	if !d.Enabled {
		return false, nil
	}

	conn.transport.captureWrites = true
	_, err = call() //nolint:bodyclose // nothing is sent
	conn.transport.captureWrites = false
	if !errors.Is(err, errRequestCaptured) {
		return true, err
	}

	var refusal error
	if d.Validate != nil { // what it prints matters more than the request
		refusal = d.Validate()
	}

	out, sent := cmd.OutOrStdout(), conn.transport.captured
	if g.Output != "table" {
		_, err := g.PrintStructuredValue(out, struct {
			DryRun  bool             `json:"dryRun"`
			Request *capturedRequest `json:"request"`
			Touches []string         `json:"touches"`
			Effects []api.Effect     `json:"effects,omitzero"`

			Services []api.UpgradedService `json:"services,omitzero"`
			Warnings []string              `json:"warnings,omitempty"`
		}{true, sent, impact, d.Effects, d.Services, d.Warnings})
		return true, cmp.Or(err, refusal)
	}

	fmt.Fprintf(out, "Would send %s %s\n", sent.Method, sent.Path)
	if sent.Reason != "" {
		fmt.Fprintf(out, "  Reason: %s\n", sent.Reason)
	}

	if len(sent.Body) > 0 {
		var b bytes.Buffer
		if json.Indent(&b, sent.Body, "  ", "  ") == nil {
			fmt.Fprintf(out, "  %s\n", b.String())
		}
	}

	for _, t := range impact {
		fmt.Fprintf(out, "Impact: %s.\n", t)
	}

	if d.Validate != nil {
		fmt.Fprintln(out, "Dry run: nothing was changed.")
		if refusal != nil {
			return true, refusal
		}
		fmt.Fprintln(out, "The cluster would accept this request now.")
		return true, nil
	}

	fmt.Fprintln(out, "Dry run: nothing was changed. The cluster cannot check this request in advance and may still reject it.")
	return true, nil
}

// SecretPlaceholder replaces a password or secret in a request that --dry-run prints.
const SecretPlaceholder = "(not shown)"
