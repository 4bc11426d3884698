package web

import (
	"sync"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// DismissBypass ends the warning that a host or zone no longer leads to the cluster.
func (s *server) DismissBypass(c *gin.Context, name string, params api.DismissBypassParams) {
	n, err := dnszone.ParseName(name)
	if err != nil {
		s.writeError(c, apierr.Errorf(badRequest, "%q is not the name of a host or zone: %v", name, err))
		return
	}

	s.proposeBody(c, "", params.IdempotencyKey, nil, change.DismissBypass{Name: n.String()})
}

// bypassCache holds the bypasses of the latest state, which a list of drains needs once for each.
type bypassCache struct {
	mu       sync.Mutex
	position policy.Position
	found    assess.Bypasses
}

// of describes the hosts and zones whose clients a control cannot move away.
func (b *bypassCache) of(state *policy.State, v policy.Control) []string {
	if !v.Removes() {
		return nil
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	if b.position != state.Position() {
		b.position, b.found = state.Position(), assess.BypassesOf(state)
	}
	return b.found.At(state, v.Selection())
}

// unsteeredWarnings describes the ordinary address records whose clients a control cannot move away.
func unsteeredWarnings(state *policy.State, v policy.Control) []string {
	if !v.Removes() {
		return nil
	}
	return assess.UnsteeredOf(state).At(state, v.Selection())
}
