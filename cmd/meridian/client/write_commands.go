package client

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/web/api"
)

// addReasonFlag adds --reason to a command. Its value is sent with every write, for the audit log.
func addReasonFlag(c *cobra.Command, g *globalFlags) {
	c.Flags().StringVar(&g.reason, "reason", "", "reason to record in the audit log")
}

// addOverrideFlag adds --override to a command that safety rules may reject.
func addOverrideFlag(c *cobra.Command, g *globalFlags) {
	c.Flags().StringSliceVar(&g.override, "override", nil, "override this safety rule (admins only); list exactly the rules the change breaks")
}

// overrideHint returns a hint with the exact --override flags that would get a rejected request accepted, or "" if no
// flags would.
func overrideHint(p []api.Mistake) string {
	var flags []string
	for _, m := range p {
		if m.Rule == "" {
			return "" // this problem is not a safety rule, so it cannot be overridden
		}
		flags = append(flags, "--override "+m.Rule)
	}
	if len(flags) == 0 {
		return ""
	}
	return "\nAn admin can override this with: " + strings.Join(flags, " ")
}

// addYesFlag adds --yes (-y) to a command that asks for confirmation.
func addYesFlag(c *cobra.Command, yes *bool) {
	c.Flags().BoolVarP(yes, "yes", "y", false, "skip the confirmation prompt")
}

// Confirm prints a warning and asks the user whether to continue. It returns nil if yes is set or the user agrees.
// Without a terminal, it fails unless yes is set.
func Confirm(cmd *cobra.Command, yes bool, impact string) error {
	if yes {
		return nil
	}
	if !isTerminal(cmd.InOrStdin()) {
		return fmt.Errorf("%s\nNothing was changed. To confirm without a terminal, pass --yes (-y)", impact)
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "%s\nContinue? [y/N] ", impact)
	answer, _ := bufio.NewReader(cmd.InOrStdin()).ReadString('\n') // end of input means no
	switch strings.ToLower(strings.TrimSpace(answer)) {
	case "y", "yes":
		return nil
	}
	return errors.New("cancelled; nothing was changed")
}

// dryRunner implements --dry-run for calls that have no dry run in the API. It prints the request instead of sending
// it, along with the impact that the command worked out by reading.
type dryRunner struct {
	enabled  bool
	validate func() error // optional: asks the API whether it would accept the request
}

// addDryRunFlag adds --dry-run to a command and returns the dryRunner that the flag enables.
func addDryRunFlag(c *cobra.Command) *dryRunner {
	d := &dryRunner{}
	c.Flags().BoolVar(&d.enabled, "dry-run", false, "show the request and what it affects, without changing anything")
	return d
}

// capturedRequest is a write that --dry-run prints instead of sending.
type capturedRequest struct {
	Method string          `json:"method"`
	Path   string          `json:"path"`
	Reason string          `json:"reason,omitempty"` // sent as a header
	Body   json.RawMessage `json:"body,omitempty"`
}

// errRequestCaptured is returned by the transport in place of a response when it captures a write for --dry-run.
var errRequestCaptured = errors.New("the request was withheld")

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

// preview implements --dry-run: it runs call with writes captured, then prints the request and its impact. Without
// --dry-run, it does nothing and done is false.
func (d *dryRunner) preview(cmd *cobra.Command, g *globalFlags, conn *apiClient, call func() (*http.Response, error), impact ...string) (done bool, err error) {
	if !d.enabled {
		return false, nil
	}
	conn.transport.captureWrites = true
	_, err = call() //nolint:bodyclose // nothing is sent
	conn.transport.captureWrites = false
	if !errors.Is(err, errRequestCaptured) {
		return true, err
	}
	out, sent := cmd.OutOrStdout(), conn.transport.captured
	if g.output != "table" {
		body, err := json.MarshalIndent(struct {
			DryRun  bool             `json:"dryRun"`
			Request *capturedRequest `json:"request"`
			Touches []string         `json:"touches"`
		}{true, sent, impact}, "", "  ")
		if err == nil {
			_, err = g.printStructured(out, append(body, '\n'))
		}
		if err == nil && d.validate != nil {
			err = d.validate()
		}
		return true, err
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
	if d.validate != nil {
		fmt.Fprintln(out, "Dry run: nothing was changed.")
		if err := d.validate(); err != nil {
			return true, err
		}
		fmt.Fprintln(out, "The cluster would accept this request now.")
		return true, nil
	}
	fmt.Fprintln(out, "Dry run: nothing was changed. The cluster cannot check this request in advance and may still reject it.")
	return true, nil
}

// sendWrite makes a write call and prints its result: as JSON or YAML, or as the message done followed by the nodes'
// status and the output of printUndoHint.
func sendWrite(cmd *cobra.Command, g *globalFlags, call func() (*http.Response, error), done string, printUndoHint func(io.Writer)) error {
	result, r, err := decode[api.WriteResult](readResponse(call()))
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if done, err := g.printStructured(out, r.body); done || err != nil {
		return err
	}
	fmt.Fprintln(out, done)
	printWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
	printUndoHint(out)
	return nil
}

// printUndo prints the command line that reverses a change.
func printUndo(w io.Writer, words ...string) {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = Quote(word)
	}
	fmt.Fprintf(w, "Undo: meridian %s\n", strings.Join(quoted, " "))
}

// printNoUndo prints why a change cannot be undone, or what to do instead.
func printNoUndo(w io.Writer, why string) { fmt.Fprintf(w, "No undo: %s\n", why) }

// maxUndoFileSize is the size limit of a file saved for undo, in bytes.
const maxUndoFileSize = 64 << 20

// undoDir returns the cache directory for files saved for undo, creating it if needed.
func undoDir() (string, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir = filepath.Join(dir, "meridian")
	return dir, os.MkdirAll(dir, 0o700)
}

// saveForUndo saves the content that a write replaces and returns the file's path. It returns "" on failure, which must
// not stop the write.
func saveForUndo(name string, text []byte) string {
	dir, err := undoDir()
	if err != nil || len(text) > maxUndoFileSize {
		return ""
	}
	file := filepath.Join(dir, strings.ReplaceAll(name, "/", "_"))
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return ""
	}
	return file
}
