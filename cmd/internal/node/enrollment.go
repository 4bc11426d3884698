package node

import (
	"context"

	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/reports/status"
	"github.com/meridian-gtm/meridian/policy"
)

// Enrollment prepares the data of a new node before its first start, which then needs neither bootstrap nor a token.
type Enrollment = membership.Enrollment

// ErrNotCalled means that an [Enrollment] was admitted, but that the cluster could not connect to it.
var ErrNotCalled = membership.ErrNotCalled

// PassphraseFile is the file in the data directory that an [Enrollment] generates if backup.passphraseFile names it.
const PassphraseFile = datadir.PassphraseFile

// NewEnrollment locks a data directory, which must hold no cluster's data, until the Enrollment is closed.
func NewEnrollment(cfg Config) (*Enrollment, error) { return membership.NewEnrollment(cfg) }

// ClusterID returns the ID of the cluster to which a data directory belongs, or "" if there is none.
func ClusterID(dataDir string) (string, error) { return membership.ClusterID(dataDir) }

// AdminToken returns the cluster's first token, or "" if the data directory does not have it. It follows no link
// out of the directory, because the caller may be root.
func AdminToken(dataDir string) (string, error) { return datadir.New(dataDir).AdminToken() }

// LocalStatus returns the cluster's status from the node that runs on this machine, or the reason that it is not ready.
// It needs no Unix socket or token. The error is an apierr.Conflict if the node runs with other basic settings than
// cfg.
func LocalStatus(ctx context.Context, cfg Config) (policy.ClusterStatus, error) {
	return status.Local(ctx, cfg)
}
