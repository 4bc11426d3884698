package notify

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

func TestBrokenStandbyStaysOpenWhileThePrimaryIsDown(t *testing.T) {
	n := newTestCluster(t, 1, webhookTo(newFakeReceiver(t))).addNotifier()
	const key = "standby/pool/db"
	broken := Problems{Findings: []assess.Finding{{Code: assess.NoStandby, Target: "pool/db"}}}
	outage := Problems{NoStandby: []string{key}}

	for _, step := range []struct {
		second  int64
		found   Problems
		notices int
	}{
		{1, broken, 0}, {6, broken, 1}, {30, outage, 1}, {90, outage, 1}, {100, Problems{}, 1}, {105, Problems{}, 2},
	} {
		n.ObserveProblems(step.found, time.Unix(step.second, 0))
		if got := noticesOf(n, key); len(got) != step.notices || (len(got) > 0 && got[0].Severity != notification.Warning) {
			t.Fatalf("at %d s, want %d notices of a warning, got %+v", step.second, step.notices, got)
		}
	}
}

func TestPlanSaysOnceThatTheReplicaLagged(t *testing.T) {
	s := policy.NewState()
	s.Feature, s.Clock = feature.Latest, int64(time.Hour)
	s.Pools.Set("db", policy.Object[policy.Pool]{Spec: policy.Pool{Name: "db", Monitor: "m", Endpoints: []policy.Endpoint{
		{Name: "a", Region: "us"}, {Name: "b", Region: "eu"},
	}}})
	s.Primaries.Set("db", policy.Primary{Endpoint: "a", Lost: s.Clock})
	s.Verdicts.Set("db/b@m", policy.Verdict{Standing: &policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true}, LaggingSince: 1})

	steps := []policy.DrillStep{{Drain: []string{"endpoint/db/a"}}, {Webhook: new(policy.DrillWebhook)}}
	s.DrillPlans.Set("leave", policy.Object[policy.DrillPlan]{Spec: policy.DrillPlan{Name: "leave", Steps: steps}})

	for _, told := range []string{"", s.DescribeEarlierLag("db", *s.Primaries.Ref("db"))} {
		v := notification.Notice{Key: "primary/db", Firing: true, Severity: notification.Critical, Text: told}
		advice := describePlan(drill.NewSuggester(s), v)
		if !strings.Contains(advice, "failover start leave") || strings.Count(told+advice, "db/b lagged before") != 1 {
			t.Errorf("after %q, the advice is %q", told, advice)
		}
	}
}
