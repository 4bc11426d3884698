package web

import (
	"context"
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// follower is a node that gets its outcomes from the leader, as JSON.
type follower struct{ *webtest.Node }

func (n follower) Propose(ctx context.Context, c change.Change) (policy.Outcome, error) {
	sent, _ := n.Node.Propose(ctx, c)
	data, err := json.Marshal(sent)

	var out policy.Outcome
	if err == nil {
		err = json.Unmarshal(data, &out)
	}
	if err == nil && out.Refused != nil {
		err = out.Refused
	}
	return out, err
}

func TestSentencesOfForwardedAndRepeatedWrites(t *testing.T) {
	const (
		coded   = `{"putObject": {"zoneTransfer": {"name": "x", "zones": ["example.com"], "key": "k"}}}`
		uncoded = `{"deleteObject": {"object": "pool/p"}}`
		listed  = "[unknown-transfer-key]"
	)

	for name, c := range map[string]struct {
		change       string
		level        int
		first, retry string
	}{
		"with a code":    {change: coded, level: feature.Codes, first: listed, retry: listed},
		"without a code": {change: uncoded, level: feature.Codes, first: "[batch-refused]", retry: "absent"},
		"hashed text":    {change: coded, level: feature.Codes - 1, first: listed, retry: "absent"},
	} {
		node := webtest.New()
		node.SetFeature(c.level)
		s := newTestServer()
		s.cfg.Registry = nil
		s.cfg.Node = follower{node}

		for attempt, want := range []string{c.first, c.retry} {
			r := httptest.NewRequest("POST", basePath+"/changes", strings.NewReader(`{"changes": [`+c.change+`]}`))
			r.Header.Set("Authorization", "Bearer "+webtest.Token)
			r.Header.Set("Content-Type", "application/json")
			r.Header.Set("Idempotency-Key", "key")
			body := serve(s, r).Body.Bytes()

			var p api.Problem
			if err := json.Unmarshal(body, &p); err != nil {
				t.Fatal(err)
			}
			if got := sentenceCodes(p.Sentences); got != want {
				t.Errorf("%s, attempt %d: the sentences are %s, want %s: %s", name, attempt+1, got, want, body)
			}
		}
	}
}

// sentenceCodes formats the codes of some sentences.
func sentenceCodes(list []api.Sentence) string {
	if list == nil {
		return "absent"
	}

	var codes []string
	for _, s := range list {
		codes = append(codes, s.Code)
	}
	return "[" + strings.Join(codes, " ") + "]"
}
