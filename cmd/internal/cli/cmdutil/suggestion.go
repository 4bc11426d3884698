package cmdutil

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxRebuilds limits how often a batch is built again because somebody else has written to its objects.
const maxRebuilds = 10

// A SuggestedBatch holds the changes that a node has suggested. They are passed on undecoded, so that the settings of a
// newer node survive.
type SuggestedBatch struct {
	Conn    *Connection
	Fields  map[string]json.RawMessage // of the suggestion
	body    []byte
	Plan    api.ConfigResult
	Trial   api.Trial    // the result of Probe
	Rebuild func() error // optional: loads the suggestion anew
}

// Load takes the changes from a suggestion.
func (b *SuggestedBatch) Load(suggestion *Response, reason string) error {
	err := json.Unmarshal(suggestion.Body, &b.Fields)
	if err == nil {
		b.body, err = json.Marshal(map[string]any{"reason": reason, "changes": b.Fields["changes"]})
	}
	return err
}

// send passes the batch to call. If it is stale, as after another server has registered in a pool, it rebuilds it.
func (b *SuggestedBatch) send(call func(body io.Reader) (*http.Response, error)) (*Response, error) {
	for n := 0; ; n++ {
		r, err := ReadResponse(call(bytes.NewReader(b.body)))
		if !IsErrorKind(err, string(apierr.Stale)) || b.Rebuild == nil || n == maxRebuilds {
			return r, WithoutPositions(err)
		}
		if err := b.Rebuild(); err != nil {
			return nil, err
		}
	}
}

// Preview checks that the cluster would accept the batch. It stores the plan, and returns it undecoded.
func (b *SuggestedBatch) Preview(ctx context.Context) (json.RawMessage, error) {
	plan, r, err := Decode[api.ConfigResult](b.send(func(body io.Reader) (*http.Response, error) {
		return b.Conn.PlanChangesWithBody(ctx, nil, "application/json", body)
	}))
	if err != nil {
		return nil, err
	}

	b.Plan = plan
	return r.Body, nil
}

// Probe has the nodes try the new health checks. Unless they pass, it fails with "nothing was", the participle, and some
// advice, unless a server could not be probed at all.
func (b *SuggestedBatch) Probe(ctx context.Context, w io.Writer, participle, advice string) error {
	trial, _, err := Decode[api.Trial](b.send(func(body io.Reader) (*http.Response, error) {
		return b.Conn.ProbeChangesWithBody(ctx, nil, "application/json", body)
	}))
	if IsErrorKind(err, "conflict") {
		return fmt.Errorf("%w\nIf you know that the servers work, pass --no-probe", err)
	}
	if err != nil {
		return err
	}

	for i := range trial.Checks { // a mistyped further address would never be served
		if c := &trial.Checks[i]; c.Result == policy.TrialFailed && policy.IsAddressCheck(c.Check) && !c.AlreadyDown {
			c.Blocking, trial.Ok = true, false
		}
	}

	b.Trial = trial
	PrintTrial(w, &trial)
	if trial.Ok {
		return nil
	}

	reason := cmp.Or(trial.Refusal, "a server did not pass its health check")
	return fmt.Errorf("nothing was %s, because %s\n%s", participle, reason, trialAdvice(trial.Checks, advice))
}

// trialAdvice says what to do about the checks that block a change. advice is for those that failed.
func trialAdvice(checks []api.TrialCheck, advice string) string {
	const unprobed = "A server that cannot be probed never fails over. "
	for _, c := range checks {
		switch {
		case !c.Blocking || c.Result != policy.TrialUnknown:
		case strings.Contains(c.Detail, "probing.allow") && host.UnderChart():
			return unprobed + "If its address is private, add its network to " + host.Setting("probing.allow")
		case strings.Contains(c.Detail, "probing.allow"):
			return unprobed + "If its address is private, run sudo meridian init --allow NETWORK on each node, or set probing.allow"
		default:
			advice = unprobed + "Mend what the nodes report above, or give an address that they can reach"
		}
	}
	return advice
}

// Commit makes the change. The result has only the warnings that the plan lacked.
func (b *SuggestedBatch) Commit(ctx context.Context) (api.ChangesResult, error) {
	result, r, err := Decode[api.ChangesResult](b.send(func(body io.Reader) (*http.Response, error) {
		return b.Conn.PostChangesWithBody(ctx, nil, "application/json", body)
	}))
	if err != nil {
		return result, err
	}

	b.Fields["result"] = r.Body
	result.Warnings = UnplannedWarnings(result.Warnings, b.Plan)
	return result, nil
}
