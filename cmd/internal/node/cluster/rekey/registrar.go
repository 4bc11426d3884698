package rekey

import (
	"bytes"
	"context"

	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Registrar records members' keys, and their progress in a rekey.
type Registrar struct {
	State  func() *policy.State
	Commit func(context.Context, change.Body) error
}

// HandleRecord serves [trust.CallRecord].
func (r Registrar) HandleRecord(ctx context.Context, _ string, progress trust.Progress) (peer.None, error) {
	b, err := keyChange(r.State(), peer.CallerOf(ctx), progress)
	if b == nil {
		return peer.None{}, err
	}
	return peer.None{}, r.Commit(ctx, *b)
}

// keyChange returns the change that records the caller's key and progress, or nil if nothing is new. It takes only what
// a rekey asks for, so that an agent cannot fill the log.
func keyChange(s *policy.State, caller peer.Credentials, progress trust.Progress) (*change.PutMemberKey, error) {
	c := s.Cluster
	was, recorded := c.MemberKeys[caller.ID]
	if !s.Members.Has(caller.ID) || (recorded && !caller.Proves(was.Public)) {
		return nil, apierr.Errorf(apierr.Unavailable, "this node does not know member %s by that key", caller.ID)
	}

	b := &change.PutMemberKey{ID: caller.ID, Proven: was.Public, Public: was.Public, Holds: was.Holds, Uses: was.Uses}
	if !recorded || was.Generation < c.Generation() || !caller.Agent {
		b.Public = caller.Keys[0]
	}
	if c.Rekey != nil && c.Rekey.CA != nil && progress.Holds == policy.AuthorityID(c.Rekey.CA) {
		b.Holds = progress.Holds
	}
	if progress.Uses == policy.AuthorityID(c.CA) {
		b.Uses = progress.Uses
	}

	if bytes.Equal(b.Public, was.Public) && b.Holds == was.Holds && b.Uses == was.Uses {
		return nil, nil
	}
	return b, nil
}
