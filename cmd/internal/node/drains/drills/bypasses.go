package drills

import (
	"context"
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// checkBypasses checks that the clients of a plan's targets still ask the cluster, and get steered answers. It returns no
// check if none of their names has ever led here, and none has unsteered records.
func (env *ClusterEnv) checkBypasses(ctx context.Context, s *policy.State, r *policy.Drill) (list []policy.DrillCheck) {
	var targets []policy.Target
	for _, id := range r.Plan.Targets() {
		if t, err := policy.ParseTarget(id); err == nil {
			targets = append(targets, t)
		}
	}

	var decided, undecided int
	if !r.Real { // a real failover waits for no lookup
		s, decided, undecided = env.Recheck(ctx, s, targets)
	}

	if texts := assess.BypassesOf(s).At(s, targets...); len(texts) > 0 {
		list = append(list, policy.DrillCheck{Name: drill.CheckBypass, Result: policy.CheckWarn, Text: strings.Join(texts, "; ")})
	} else if decided > 0 && undecided == 0 {
		list = append(list, policy.DrillCheck{Name: drill.CheckBypass, Result: policy.CheckOK, Text: "the hosts and zones that have led to Meridian still do"})
	}

	if texts := assess.UnsteeredOf(s).At(s, targets...); len(texts) > 0 {
		list = append(list, policy.DrillCheck{Name: drill.CheckUnsteered, Result: policy.CheckWarn, Text: strings.Join(texts, "; ")})
	}

	if undecided > 0 {
		text := fmt.Sprintf("the drill cannot tell whether clients still ask Meridian: %d of %d lookups gave no result", undecided, decided+undecided)
		list = append(list, policy.DrillCheck{Name: drill.CheckUnresolved, Result: policy.CheckOK, Text: text})
	}
	return list
}
