package peer

import (
	"context"

	"github.com/meridian-gtm/meridian/policy"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Port.HandleForAgents].
func (p *Port) HandleAll(name string, fn Handler) { p.HandleForAgents(name, fn) }

// Deprecated: Use [IsUnsent].
func Unsent(err error) bool { return IsUnsent(err) }

// Deprecated: Use [IsRemoved].
func Removed(err error, id string) bool { return IsRemoved(err, id) }

// Deprecated: Use [IsLeftBehind].
func LeftBehind(err error, id string) bool { return IsLeftBehind(err, id) }

// Deprecated: Use [NotMemberError].
func NotMember(id string) *policy.Error { return NotMemberError(id) }

// Deprecated: Use [DiscoveredCluster].
type Visitor = DiscoveredCluster

// Deprecated: Use [Port.AwaitCluster].
func (p *Port) Visitor(ctx context.Context) (v Visitor, ok bool) { return p.AwaitCluster(ctx) }

// Deprecated: Use [DiscoverCluster].
func Visit(ctx context.Context, addr string) (v Visitor, err error) {
	return DiscoverCluster(ctx, addr)
}

// Deprecated: Use [IsVacant].
func Vacant(ctx context.Context, addr string) bool { return IsVacant(ctx, addr) }
