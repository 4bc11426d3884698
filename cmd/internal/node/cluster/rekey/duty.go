package rekey

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

const (
	skipAfter = 10 * time.Second // of silence, after which a rekey goes on without a member
	patience  = 30 * time.Second // in each step, for members without a vote that report but fail to do their part
)

// sweepInterval is the time between the searches for values that still have an old key after a rekey. A request or a
// certificate order that spans the whole rekey leaves such a value.
const sweepInterval = 30 * time.Second

var errNoKey = errors.New("the leader does not have the cluster key")

// Duty is the leader's duty to carry a rekey through.
type Duty struct {
	*leader.Term
	Dir     *datadir.Dir
	Silence func(id string) time.Duration

	seen   *policy.Rekey
	seenAt time.Time // when this leader first saw the current step
	swept  time.Time
}

// Run takes the steps of each rekey until ctx is done.
func (d *Duty) Run(ctx context.Context) {
	_ = timing.Every(ctx, trust.Interval, func() {
		if err := d.step(ctx); err != nil && ctx.Err() == nil {
			d.Log.Warn("a step of the rekey failed; retrying", "error", err)
		}
	})
}

// step takes the next step, if it is due.
func (d *Duty) step(ctx context.Context) error {
	s := d.State()
	r := s.Cluster.Rekey
	if r != d.seen {
		d.seen, d.seenAt = r, time.Now()
	}

	switch {
	case r == nil:
		return nil
	case r.Step == policy.RekeyDone:
		return d.sweep(ctx)
	case r.Step == policy.RekeyDistribute && d.Dir.KeyFor(r.CAKey) == nil: // it may be lost with the last leader
		return d.distribute(ctx, s)
	case slices.ContainsFunc(s.RekeyPending(), d.waitsFor):
		return nil
	case r.Step == policy.RekeyMembers:
		return d.distribute(ctx, s)
	case r.Step == policy.RekeyDistribute:
		return d.switchKeys(ctx, s)
	case r.Step == policy.RekeySwitch:
		return d.Commit(ctx, change.StepRekey{Generation: r.Generation, To: policy.RekeyReseal})
	}

	if err := d.reseal(ctx); err != nil {
		return err
	}
	return d.Commit(ctx, change.StepRekey{Generation: r.Generation, To: policy.RekeyDone})
}

// waitsFor reports whether a member that has not done its part holds up the step. The stolen keys stay in force
// meanwhile, so only a running voter does that for long.
func (d *Duty) waitsFor(m policy.Member) bool {
	return d.Silence(m.ID) < skipAfter && (m.Voter || time.Since(d.seenAt) < patience)
}

// distribute makes the new authority and cluster key, and has the other nodes fetch that key.
func (d *Duty) distribute(ctx context.Context, s *policy.State) error {
	authority, err := peer.NewAuthority(s.Cluster.ID)
	if err != nil {
		return err
	}

	key := datadir.RandomBytes(datadir.KeySize)
	sealed, err := datadir.WithKey(key).Seal(policy.AuthoritySealName, authority.Key)
	if err != nil {
		return err
	}
	if err := d.Dir.AddKey(key); err != nil {
		return err
	}

	return d.Commit(ctx, change.StepRekey{Generation: s.Cluster.Generation(), To: policy.RekeyDistribute, CA: authority.Certificate, CAKey: sealed})
}

// switchKeys puts the distributed keys in force.
func (d *Duty) switchKeys(ctx context.Context, s *policy.State) error {
	if !change.MajorityHoldsKey(s) {
		return nil
	}

	old := d.Dir.KeyFor(s.Cluster.CAKey)
	if old == nil {
		return errNoKey
	}

	r := s.Cluster.Rekey
	sealed, err := datadir.WithKey(d.Dir.KeyFor(r.CAKey)).Seal(policy.OldKeySealName, old)
	if err != nil {
		return err
	}
	return d.Commit(ctx, change.StepRekey{Generation: r.Generation, To: policy.RekeySwitch, CA: r.CA, OldKey: sealed})
}

// sweep calls reseal once every sweepInterval.
func (d *Duty) sweep(ctx context.Context) error {
	if time.Since(d.swept) < sweepInterval {
		return nil
	}

	d.swept = time.Now()
	return d.reseal(ctx)
}

// reseal seals all values that have an old key with the current one. It leaves those that no key opens.
func (d *Duty) reseal(ctx context.Context) error {
	for {
		s := d.State()
		key := d.Dir.KeyFor(s.Cluster.CAKey)
		if key == nil {
			return errNoKey
		}

		current := datadir.WithKey(key)
		old := datadir.WithKey(nil, d.Dir.OldKeys(s)...)
		batch := change.NextReseal(s, func(name string, sealed []byte) []byte {
			if _, err := current.Unseal(name, sealed); err == nil {
				return nil
			}

			value, err := old.Unseal(name, sealed)
			if err != nil {
				return nil
			}

			next, _ := current.Seal(name, value) // fails only with an invalid key
			return next
		})

		if len(batch.Values) == 0 {
			return nil
		}
		if err := d.Commit(ctx, batch); err != nil {
			return err
		}
	}
}
