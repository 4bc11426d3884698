package answer

import (
	"iter"
	"net/netip"

	"github.com/meridian-gtm/meridian/dnsserver/sigcache"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Batch].
type Ahead = Batch

// Deprecated: Use [MaxBatchSize].
const AheadMost = MaxBatchSize

// Deprecated: Use [BatchQuery].
type Asked = BatchQuery

// Deprecated: Use [Batch.Add].
func (b *Ahead) Look(v *View, i int, packet []byte) { b.Add(v, i, packet) }

// Deprecated: Use [Batch.Lookup].
func (b *Ahead) Reach(v *View, n int, cache *sigcache.Cache, clientOf func(i int) (netip.Addr, uint64)) {
	b.Lookup(v, n, cache, clientOf)
}

// Deprecated: Use [Batch.PrefetchSignatures].
func (b *Ahead) Soon(i int, cache *sigcache.Cache) { b.PrefetchSignatures(i, cache) }

// Deprecated: Use [Responder.NeedsHandOff].
func (r *Responder) Special() bool { return r.NeedsHandOff() }

// Deprecated: Use [Responder.SteeringInput].
func (r *Responder) Decided() (typ uint16, client snapshot.Query) { return r.SteeringInput() }

// Deprecated: Use [View.PresignSubjects].
func (v *View) Likely(done *View) iter.Seq[*sigcache.Subject] { return v.PresignSubjects(done) }

// Deprecated: Use [View.LastServed].
func (v *View) LastGiven(service int32, yield func(endpoint string, at int64)) {
	v.LastServed(service, yield)
}

// Deprecated: Use [NumObstacles].
const Obstacles = NumObstacles

// Deprecated: Use [PreparedView].
type Prepared = PreparedView
