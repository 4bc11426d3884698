package trust

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

const (
	// Interval is the time between the checks whether a rekey asks something of a member.
	Interval = 500 * time.Millisecond

	callTimeout = 5 * time.Second
	warnAfter   = 10 * time.Second // failures are usual during an election
)

// Node is what a [Keeper] needs of a member that has a state.
type Node struct {
	Address  string // at which the node can call itself
	State    func() *policy.State
	UpToDate func() bool     // reports whether its state follows a leader
	Progress func() Progress // names the cluster keys that it has saved and that it seals with

	Failed func(err error, addr string) // receives the errors of calls, which may say that the node was removed
}

// Keeper holds the newest roster that a member knows, and does what that asks of the member's own key and certificate.
type Keeper struct {
	Dir     *datadir.Dir
	Log     *slog.Logger
	Port    *peer.Port
	Join    []string              // the addresses in cluster.join
	Known   func() []string       // returns the addresses in the member's state, log or assignment
	Node    *Node                 // nil for an agent
	Removed func() bool           // reports whether the member has left for good
	Refused func(context.Context) // called repeatedly while IsRefused holds

	roster   atomic.Pointer[Roster]
	updating sync.Mutex // held while the roster is replaced
	files    sync.Mutex // held while the identity or the saved roster is replaced
	saved    string     // the digest of the saved roster

	polls poller
}

// Load starts with the newer of the saved roster and that of a state, which may be nil.
func (k *Keeper) Load(s *policy.State) {
	r := loadRoster(k.Dir)
	k.roster.Store(r)
	k.saved = r.digest()

	k.Update(RosterOf(s))
	_ = k.save() // Run tries again, and logs the error
}

// Roster returns the newest roster.
func (k *Keeper) Roster() *Roster { return k.roster.Load() }

// Verify implements [peer.Config.Verify].
func (k *Keeper) Verify(c peer.Credentials) peer.KeyVerdict {
	verdict := k.Roster().Verify(c)
	if verdict == peer.KeyRefused {
		k.polls.urgent.Store(true) // it may be a new member
	}
	return verdict
}

// Update puts a roster in force, unless it is older than the current one.
func (k *Keeper) Update(r *Roster) {
	k.updating.Lock()
	defer k.updating.Unlock()

	if was := k.Roster(); r != nil && (was == nil || !r.At.before(was.At)) {
		k.replace(r)
	}
}

// followState puts the roster of the node's state in force, whatever its version. One that was fetched may come from a
// history that the cluster does not share, such as a recovery on a stolen disk.
func (k *Keeper) followState() {
	k.updating.Lock()
	defer k.updating.Unlock()
	k.replace(RosterOf(k.Node.State()))
}

// replace puts a roster in force. The caller must hold k.updating.
func (k *Keeper) replace(r *Roster) {
	if was := k.roster.Swap(r); r.revokes(was) {
		k.Port.Reverify()
	}
}

// Joined is like [SaveJoin], and puts the identity and the roster in use.
func (k *Keeper) Joined(id string, key []byte, reply peer.JoinReply) error {
	k.files.Lock()
	defer k.files.Unlock()

	if err := SaveJoin(k.Dir, id, key, reply); err != nil {
		return err
	}

	identity, err := k.Dir.LoadIdentity(id)
	if identity == nil {
		return errors.Join(errors.New("the new key and certificate cannot be read back"), err)
	}

	r := loadRoster(k.Dir)
	k.saved = r.digest()

	k.updating.Lock()
	defer k.updating.Unlock()

	k.replace(r)
	k.Port.SetIdentity(identity)
	return nil
}

// Run keeps the roster and the member's identity current, until ctx is done or the member is removed.
func (k *Keeper) Run(ctx context.Context) error {
	quietSince := time.Now()
	for !k.Removed() {
		err := k.sync(ctx)
		if err == nil {
			quietSince = time.Now()
		} else if time.Since(quietSince) > warnAfter {
			k.Log.Warn("could not update this member's key or certificate; retrying", "error", err)
			quietSince = time.Now()
		}

		if !timing.Sleep(ctx, timing.NextTick(Interval)) {
			break
		}
	}
	return nil
}

// sync does one round of the Keeper's work.
func (k *Keeper) sync(ctx context.Context) error {
	if k.Port.Identity() == nil {
		return nil
	}

	source := k.findSource(ctx)
	if err := k.save(); err != nil || source == "" {
		return err
	}
	return k.updateIdentity(ctx, source)
}

// save writes the roster if its content has changed.
func (k *Keeper) save() error {
	k.files.Lock()
	defer k.files.Unlock()

	r := k.Roster()
	if r.digest() == k.saved {
		return nil
	}
	if err := saveRoster(k.Dir, r); err != nil {
		return err
	}

	k.saved = r.digest()
	return nil
}
