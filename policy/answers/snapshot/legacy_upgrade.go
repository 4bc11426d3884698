package snapshot

import (
	"fmt"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// UpgradeWarnings names the shares and gradual drains in force whose clients would move if the feature level rose to level.
func (s *Snapshot) UpgradeWarnings(level int) (list []string, err error) {
	if s.State.Feature >= feature.GradualMoves || level < feature.GradualMoves || !hasPartialControl(s.State) {
		return nil, nil
	}

	state := *s.State
	state.Feature = level
	after, err := Compile(s, &state, s.local)
	if err != nil {
		return nil, err
	}

	examples := map[string]string{} // by control: the first service whose clients would move
	seen := map[*atomic.Value]bool{}
	for _, was := range s.Services.All() {
		controls := slices.DeleteFunc(was.partialControls(), func(id string) bool { return examples[id] != "" })
		if len(controls) > 0 && !seen[was.Common] && !was.AnswersLike(after.serviceByID(was.ID)) {
			for _, id := range controls {
				examples[id] = was.ID
			}
		}
		seen[was.Common] = true
	}

	for _, id := range slices.Sorted(maps.Keys(examples)) {
		c := s.State.Controls.Ref(id)
		list = append(list, fmt.Sprintf("the upgrade moves clients of %s %s, for example in service %s: %s will keep %d%% of its clients, and the others will get the answers of a full drain",
			c.Action, id, examples[id], c.Target, c.KeptPercent()))
	}
	return list, nil
}

// hasPartialControl reports whether any control leaves its target a part of its clients.
func hasPartialControl(s *policy.State) bool {
	for _, c := range s.Controls.Refs {
		if c.Active() && c.KeptPercent() > 0 && c.KeptPercent() < 100 {
			return true
		}
	}
	return false
}

// partialControls returns the IDs of the controls that leave some of the service's endpoints a part of their clients.
func (svc *Service) partialControls() (ids []string) {
	for _, p := range svc.Pools() {
		for i := range p.Members {
			if id := p.Members[i].Shared; id != "" && !slices.Contains(ids, id) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}
