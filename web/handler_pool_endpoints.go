package web

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// GetPoolEndpoint responds with one endpoint of a pool.
func (s *server) GetPoolEndpoint(c *gin.Context, name, endpoint string) {
	state := s.cfg.Node.State()
	pool, ok := state.Pools.Get(name)
	switch i := pool.Spec.EndpointIndex(endpoint); {
	case !ok:
		s.writeError(c, apierr.Errorf(apierr.NotFound, "there is no pool %q", name))
	case i < 0:
		s.writeError(c, apierr.Errorf(apierr.NotFound, "pool %q has no endpoint %q", name, endpoint))
	default:
		objectRoutes{s: s}.respond(c, state, pool.Rev, &pool.Spec.Endpoints[i])
	}
}

// PutPoolEndpoint creates or replaces one endpoint of a pool. The name in the body must match the path.
func (s *server) PutPoolEndpoint(c *gin.Context, name, endpoint string, params api.PutPoolEndpointParams) {
	ifMatch, err := putCondition(params.IfMatch, params.IfNoneMatch)
	if err != nil {
		s.writeError(c, err)
		return
	}

	state := s.cfg.Node.State()
	body := change.PutEndpoint{Pool: name, ReplaceRecords: params.ReplaceRecords != nil && *params.ReplaceRecords}
	data, err := readJSON(c, maxObjectBody, &body.Endpoint)
	if got := body.Endpoint.Name; err == nil && got != endpoint {
		err = &apierr.Error{Kind: apierr.Invalid, Message: "the name in the body does not match the path", Problems: []apierr.Problem{
			{Pointer: "/name", Message: fmt.Sprintf("the path names endpoint %q, but the body names %q; to rename an endpoint, create a new one and delete the old one", endpoint, got)}}}
	}
	if err == nil {
		err = checkEndpoint(state, name, &body.Endpoint)
	}

	var ch change.Change
	if err == nil {
		ch, err = s.newChange(c, ifMatch, params.IdempotencyKey, sha256Sum(data))
	}

	var out policy.Outcome
	ch.Body = body
	if err == nil {
		out, err = s.propose(c, ch)
	}
	if err != nil {
		s.writeError(c, document.Locate(data, "", err))
		return
	}

	status := http.StatusOK
	if pool, _ := state.Pools.Get(name); pool.Spec.EndpointIndex(endpoint) < 0 {
		status = http.StatusCreated
	}
	s.writePoolResult(c, status, name, out)
}

// DeletePoolEndpoint deletes one endpoint of a pool.
func (s *server) DeletePoolEndpoint(c *gin.Context, name, endpoint string, params api.DeletePoolEndpointParams) {
	ch, err := s.newChange(c, params.IfMatch, params.IdempotencyKey, nil)
	if err != nil {
		s.writeError(c, err)
		return
	}
	ch.Body = change.DeleteEndpoint{Pool: name, Name: endpoint}
	if out, ok := s.proposeOrAbort(c, ch); ok {
		s.writePoolResult(c, http.StatusOK, name, out)
	}
}

// writePoolResult waits until a change to a pool is served, and responds with its outcome and the pool's warnings.
func (s *server) writePoolResult(c *gin.Context, status int, pool string, out policy.Outcome) {
	r := s.awaitPublication(c, out)
	if snap, err := s.cfg.Node.Snapshot(); err == nil && snap.State.Pools.Has(pool) {
		r.Warnings = append(r.Warnings, withoutRepeats(c, snap.PoolWarnings(pool))...)
	}
	s.writeJSON(c, status, r)
}

// checkEndpoint checks and normalizes the records of an endpoint, and rejects one with too many errors to propose. The
// error's pointers are relative to the endpoint.
func checkEndpoint(state *policy.State, pool string, e *policy.Endpoint) error {
	doc := policy.Config{Pools: []policy.Pool{{Name: pool, Endpoints: []policy.Endpoint{*e}}}}
	err := cmp.Or(document.CheckObjects(&doc), document.CheckNewRecords(&doc, state), precheckMerge(&doc, state.Config))
	*e = doc.Pools[0].Endpoints[0]
	if refusal, ok := errors.AsType[*apierr.Error](err); ok {
		for i := range refusal.Problems {
			refusal.Problems[i].Pointer = strings.TrimPrefix(refusal.Problems[i].Pointer, "/pools/0/endpoints/0")
		}
	}
	return err
}

// endpointPut is a batch item that puts one endpoint: an api.EndpointPut decoded into policy types.
type endpointPut struct {
	Pool           string          `json:"pool"`
	Endpoint       policy.Endpoint `json:"endpoint"`
	ReplaceRecords bool            `json:"replaceRecords"`
}

// putEndpoint converts and validates an item that puts one endpoint.
func (r *changesReader) putEndpoint(at string, in *endpointPut) change.Body {
	if refusal, ok := errors.AsType[*apierr.Error](checkEndpoint(r.state, in.Pool, &in.Endpoint)); ok {
		for _, m := range refusal.Problems {
			m.Pointer = at + "/endpoint" + m.Pointer
			r.problems.Append(m)
		}
	}
	return change.PutEndpoint{Pool: in.Pool, Endpoint: in.Endpoint, ReplaceRecords: in.ReplaceRecords}
}
