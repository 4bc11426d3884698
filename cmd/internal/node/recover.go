package node

import (
	"context"
	"log/slog"

	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
)

// Recovery rebuilds a one-node cluster from a stopped node's data directory, after the majority has been lost
// permanently. The node cannot start until the Recovery is closed.
type Recovery = membership.Recovery

// NewRecovery reads a node's data and contacts the other nodes. It returns an error if recovery is unnecessary or
// would lose data, and changes nothing.
func NewRecovery(ctx context.Context, cfg Config, log *slog.Logger) (*Recovery, error) {
	return membership.NewRecovery(ctx, cfg, log)
}
