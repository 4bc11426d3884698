package traffic

import (
	"context"
	"encoding/json"
	"math"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// maxWeightsChange is the size in bytes from which weights are left for another change.
const maxWeightsChange = 128 << 10

// commitWeights keeps the weights in the state close to the measured demand while a safety rule needs them. It runs
// until ctx is done, and acts only on the leader.
func (svc *Demand) commitWeights(ctx context.Context) {
	type key struct {
		layout   [6]uint64
		observed bool // the first request counts are worth committing at once
	}
	keyOf := func(s *policy.State) key { return key{layoutKey(s), svc.observed.Load()} }
	repeat(ctx, svc.State, keyOf, func(s *policy.State) bool {
		if !svc.Leading() {
			return false
		}

		ctx, cancel := context.WithTimeout(ctx, refreshInterval)
		defer cancel()

		var wanted []policy.ClientWeights
		if capacity.WeightsNeeded(s) {
			snap, err := svc.Compile(s)
			if err != nil {
				return false
			}
			wanted = snap.Compare(snap, svc.Merged(ctx, false)).CoarseWeights()
		}

		b, complete := weightsChange(s, wanted)
		return len(b.Put)+len(b.Delete) == 0 || (svc.Commit(ctx, b) == nil && complete)
	})
}

// weightsChange returns the change that brings the weights in s close to the wanted ones. complete is false if some did
// not fit.
func weightsChange(s *policy.State, wanted []policy.ClientWeights) (b change.RecordWeights, complete bool) {
	keep, size := map[string]bool{}, 0
	for _, w := range wanted {
		keep[w.Key] = true
		if old, ok := s.Weights.Get(w.Key); size < maxWeightsChange && (!ok || !similarWeights(&old, &w)) {
			text, _ := json.Marshal(w) // finite numbers always encode
			b.Put, size = append(b.Put, w), size+len(text)
		}
	}

	for key := range s.Weights.All {
		if !keep[key] {
			b.Delete = append(b.Delete, key)
		}
	}
	return b, size < maxWeightsChange
}

// similarWeights reports whether two sets of weights have the same classes, and differ by under 1% of the clients and 10% of the
// volume.
func similarWeights(a, b *policy.ClientWeights) bool {
	if a.Layout != b.Layout || a.Source != b.Source || len(a.Classes) != len(b.Classes) || math.Abs(a.Volume-b.Volume) > a.Volume/10 {
		return false
	}

	difference := 0.0
	for _, class := range a.Classes {
		i := slices.IndexFunc(b.Classes, func(c policy.ClassWeight) bool { return slices.EqualFunc(c.Orders, class.Orders, slices.Equal) })
		if i < 0 {
			return false
		}
		difference += math.Abs(class.Share - b.Classes[i].Share)
	}
	return difference/2 < 0.01
}
