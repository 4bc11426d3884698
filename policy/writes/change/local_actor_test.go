package change

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestLocalActorIsNoSecondPerson(t *testing.T) {
	const root, refusal = policy.LocalActor, "root on a node counts as neither"
	cl := clusterWithRules(t, policy.SafetyRule{Name: "gated", Gate: "g", TwoPeople: true}).withLevel(feature.Nodes)

	cl.acceptChange(changeBy(root, noon, PutSwitch{"g", true}))
	cl.rejectChange(apierr.Unsafe, refusal, changeBy("ann", noon, drain("region/us")))

	cl.acceptChange(changeBy("ann", noon, PutSwitch{"g", true}))
	cl.rejectChange(apierr.Unsafe, refusal, changeBy(root, noon, drain("region/us")))

	made := cl.acceptChange(changeBy("bob", noon, drain("region/us"))).Made
	cl.rejectChange(apierr.Unsafe, refusal, changeBy(root, noon, DeleteControl{ID: made}))
	cl.acceptChange(changeBy(root, noon, DeleteControl{ID: made}, "gated"))

	approve, _ := cl.s.Approvers(policy.Draft{Author: "ann", Reviews: []policy.Review{{Actor: root, Approve: true}}})
	mustList(t, "approvers", approve)
}
