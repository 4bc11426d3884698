package vantage

import (
	"context"
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/probes"
)

// EvidenceRequest asks a vantage for its recent samples of some checks.
type EvidenceRequest struct {
	Checks []string `json:"checks"`
}

// EvidenceReply holds a vantage's recent samples by check ID.
type EvidenceReply map[string][]policy.SampleView

// CollectEvidence returns a prober's recent samples of the requested checks.
func CollectEvidence(p *probes.Prober, req EvidenceRequest) EvidenceReply {
	answer := EvidenceReply{}
	for _, check := range req.Checks {
		answer[check] = p.Evidence(check)
	}
	return answer
}

// HandleEvidence serves another node's request for a prober's samples.
func HandleEvidence(p *probes.Prober, body []byte) ([]byte, error) {
	var req EvidenceRequest
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "cannot read the request: %v", err)
	}
	return json.Marshal(CollectEvidence(p, req))
}

// ProbeRequest asks a vantage to run a check once. Key identifies the check's revision.
type ProbeRequest struct {
	Check string `json:"check"`
	Key   uint64 `json:"key"`
}

// HandleProbe serves another node's request for an immediate probe. It looks the check up in the vantage's own list, so
// a caller cannot choose an arbitrary target.
func HandleProbe(ctx context.Context, p *probes.Prober, find func(check string) *policy.Check, body []byte) ([]byte, error) {
	var req ProbeRequest
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "cannot read the request: %v", err)
	}

	c := find(req.Check)
	if c == nil || c.Key != req.Key {
		return nil, apierr.Errorf(apierr.Conflict, "the node or agent that was asked to probe does not have the latest version of this health check yet; try again in a moment")
	}

	r, err := p.ProbeNow(ctx, *c)
	if err != nil {
		return nil, err
	}
	return json.Marshal(r)
}
