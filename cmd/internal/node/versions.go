package node

import (
	"context"
	"fmt"

	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/versions"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
)

// CheckVersions returns an error if this is the first start of this version on the data of a node or agent, and a voter
// that is too old is running. It changes nothing. Call it before [New] or [NewAgent], which record the start.
func CheckVersions(ctx context.Context, cfg Config) error {
	if err := versions.CheckStart(ctx, datadir.New(cfg.DataDir), cfg.Cluster); err != nil {
		return fmt.Errorf("the upgrade is refused, and the data is untouched, so the old binary can be put back: %w", err)
	}
	return nil
}
