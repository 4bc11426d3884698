package cmdutil

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// RetryFor is how long a write whose outcome is unknown is sent again, from the first attempt to the start of the last.
// Every attempt has the same request ID, which the cluster applies only once. Tests change it.
var RetryFor = 30 * time.Second

// retryPause is the time between two attempts.
const retryPause = time.Second

// Repeatable annotates a command whose changes can simply be repeated, and so need no --request-id.
const Repeatable = "repeatable"

// addRequestIDFlag adds --request-id to a command that changes the cluster. Those are the commands with --dry-run.
func addRequestIDFlag(c *cobra.Command, g *GlobalFlags) {
	if c.Flags().Lookup("dry-run") != nil && c.Annotations[Repeatable] == "" {
		c.Flags().StringVar(&g.requestID, "request-id", "", "repeat a write whose outcome was unknown; it is applied only once")
	}
}

// attemptResult classifies the attempts to send a request to each address.
type attemptResult struct {
	unknown   bool // a write may have been applied
	transient bool // nothing happened, but a node expects the request to succeed soon
}

// noteProblem classifies a 503 response from the API, and leaves its body readable.
func (r *attemptResult) noteProblem(res *http.Response) {
	body, err := io.ReadAll(res.Body)
	res.Body.Close()
	res.Body = io.NopCloser(bytes.NewReader(body))

	var p api.Problem
	switch {
	case err != nil || json.Unmarshal(body, &p) != nil:
		r.unknown = true
	case p.Code == message.OutcomeUnknown:
		r.unknown = true
	case p.Code == message.SlowLeader, p.Code == message.NodeBehind:
		r.transient = true
	}
}

// nextRequestID returns the Idempotency-Key for a request. The one from --request-id goes to the first real write.
func (f *failoverTransport) nextRequestID(req *http.Request) string {
	if f.requestID != "" && mayWrite(req) && !f.requestIDUsed.Swap(true) {
		return f.requestID
	}
	return rand.Text()
}

// IgnoreRequestID makes all further writes use random request IDs, in spite of --request-id.
func (c *Connection) IgnoreRequestID() { c.transport.requestID = "" }

// isFinal reports whether a response also holds for all earlier attempts with the same request ID. A refusal does only
// if the cluster has recorded it, and so gave it an index. A node's own refusal may be due to an earlier attempt's effect.
func isFinal(res *http.Response) bool {
	return res.StatusCode < 300 || (res.StatusCode != http.StatusServiceUnavailable && res.Header.Get("X-Index") != "")
}

// sendWithRetries sends a request until its outcome is certain, or RetryFor has passed.
func (f *failoverTransport) sendWithRetries(req *http.Request) (*http.Response, error) {
	id := req.Header.Get("Idempotency-Key")
	deadline := time.Now().Add(RetryFor)
	repeatable := req.Body == nil || req.GetBody != nil
	unknown := false

	for attempt := 1; ; attempt++ {
		var result attemptResult
		res, err := f.sendToCurrent(req, &result)
		if f.notices == nil || (err == nil && isFinal(res)) {
			return res, err
		}

		// Once an attempt may have been applied, a later "no leader", "connection refused" or "not found" settles nothing.
		announced := unknown
		unknown = unknown || (result.unknown && mayWrite(req))
		refused := err == nil && res.StatusCode != http.StatusServiceUnavailable
		if !unknown && (refused || !result.transient) {
			return res, err
		}

		_, err = ReadResponse(res, err)
		if !refused && repeatable && req.Context().Err() == nil && (attempt == 1 || time.Now().Before(deadline)) {
			if unknown && !announced {
				fmt.Fprintf(f.notices, "The outcome is unknown; retrying for up to %v with request ID %s, which is applied only once.\n", RetryFor, id)
			} else if attempt == 1 {
				fmt.Fprintf(f.notices, "The cluster is slow to respond; retrying for up to %v.\n", RetryFor)
			}

			select {
			case <-time.After(retryPause):
				continue
			case <-req.Context().Done():
			}
		}

		if unknown { // not wrapped, or a command would act on the refusal
			err = fmt.Errorf("the change may or may not have been applied, and a stalled node may still apply it. To find out, run the same command with --request-id %s, which is applied only once.\nThe last attempt failed: %v", id, err)
		}
		return nil, err
	}
}
