package vantage

import (
	"context"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/probes"
	"github.com/meridian-gtm/meridian/raftstore/peer"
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

// ProbeRequest asks a vantage to run a check once. Key identifies the check's revision.
type ProbeRequest struct {
	Check string `json:"check"`
	Key   uint64 `json:"key"`
}

var (
	// CallEvidence asks a vantage for its prober's samples.
	CallEvidence = peer.Call[EvidenceRequest, EvidenceReply]{Name: "evidence"}
	// callProbe asks a vantage for an immediate probe.
	callProbe = peer.Call[ProbeRequest, policy.ProbeResult]{Name: "probe"}
)

// ServeProber registers the calls by which nodes reach a vantage's prober. find looks a check up in the vantage's list.
func ServeProber(port *peer.Port, p *probes.Prober, find func(check string) *policy.Check) {
	peer.Handle(port, CallEvidence, rpc.Plain(func(_ string, req EvidenceRequest) EvidenceReply { return CollectEvidence(p, req) }))
	peer.Handle(port, callProbe, func(ctx context.Context, _ string, req ProbeRequest) (policy.ProbeResult, error) {
		return handleProbe(ctx, p, find, req)
	})
}

// handleProbe serves callProbe. It probes only what find returns, so a caller cannot choose an arbitrary target.
func handleProbe(ctx context.Context, p *probes.Prober, find func(check string) *policy.Check, req ProbeRequest) (policy.ProbeResult, error) {
	c := find(req.Check)
	if c == nil || c.Key != req.Key {
		return policy.ProbeResult{}, apierr.Errorf(apierr.Conflict, "the node or agent that was asked to probe does not have the latest version of this health check yet; try again in a moment")
	}
	return p.ProbeNow(ctx, *c)
}
