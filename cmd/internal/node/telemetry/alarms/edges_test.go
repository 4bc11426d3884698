package alarms

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// clusterWithEdges returns the status of some sound voters and edges. The first lost edges have been silent for a minute.
func clusterWithEdges(voters, edges, lost int) policy.ClusterStatus {
	c := policy.ClusterStatus{Node: "n0", Leader: "n0"}
	for i := range voters + edges {
		m := policy.MemberStatus{Node: fmt.Sprint("n", i), Voter: i < voters, Edge: i >= voters}
		if m.Edge && i < voters+lost {
			m.LastHeard = units.Duration(time.Minute)
			m.Silent = true
		} else {
			m.Reachable, m.Published.Index = true, 1
		}
		c.Members = append(c.Members, m)
	}
	return c
}

// codesOf returns the severity and code of each alarm about the nameservers of c.
func codesOf(c *policy.ClusterStatus, dns ...policy.Alarm) (list []string) {
	AddMissingMembers(*c, "", &c.Alarms)
	AddNameserverAlarms(c, dns, nil, time.Now())
	for _, a := range c.Coded {
		list = append(list, fmt.Sprint(a.Severity, " ", a.Code))
	}

	slices.Sort(list)
	return list
}

func TestLostEdgesPageOnlyIfFewNameserversAreLeft(t *testing.T) {
	const warning, page = "warning edges-lost", "critical few-nameservers,warning edges-lost"
	for _, c := range []struct {
		voters, edges, lost int
		want                string
	}{
		{5, 100, 0, ""}, {5, 100, 10, warning}, {5, 100, 52, warning}, {5, 100, 53, page}, {3, 3, 3, warning}, {1, 1, 1, page},
	} {
		status := clusterWithEdges(c.voters, c.edges, c.lost)
		if got := strings.Join(codesOf(&status), ","); got != c.want {
			t.Errorf("%d voters, %d of %d edges lost: alarms = %q, want %q", c.voters, c.lost, c.edges, got, c.want)
		}
		if c.want == warning && len(status.Coded[0].Members) != c.lost {
			t.Errorf("the warning names %v, want %d edges", status.Coded[0].Members, c.lost)
		}
	}
}

func TestProblemsOfEdgesAreWarnings(t *testing.T) {
	c := clusterWithEdges(3, 4, 0)
	c.Members[3].RaiseCritical("node-behind", "it is behind by 11s")
	c.Members[4].RaiseCritical("node-behind", "it is behind by 12s")
	silent := func(node string) policy.Alarm {
		return policy.Alarm{Code: "dns-silent", Severity: policy.SeverityCritical, Text: node + " is silent", Members: []string{node}}
	}

	got := codesOf(&c, silent("n0"), silent("n5"))
	if want := []string{"critical dns-silent", "warning edges-behind", "warning edges-lost"}; !slices.Equal(got, want) {
		t.Errorf("alarms = %q, want %q", got, want)
	}
}

func TestEdgesWithWrongAnswers(t *testing.T) {
	c := clusterWithEdges(1, 5, 0)
	alarm.FileBroken.Mild().Raise(&c.Members[1].Alarms, "this node uses its last good copy")
	alarm.FileBroken.Raise(&c.Members[2].Alarms, alarm.WithoutPlaces)
	alarm.ChangesLost.Raise(&c.Members[3].Alarms, "it gave up a drain")
	alarm.ChangesLost.Raise(&c.Members[4].Alarms, "it gave up a drain")
	alarm.JournalUnwritable.Raise(&c.Members[5].Alarms, "the disk is full")
	AddNameserverAlarms(&c, nil, nil, time.Now())

	var got []string
	for _, a := range c.Coded {
		got = append(got, fmt.Sprint(a.Severity, " ", a.Code, " ", a.Members, " ", alarm.Notifies(a)))
	}

	want := []string{
		"critical changes-lost [n3 n4] true", "warning file-broken [n1] false", "warning file-broken [n2] true",
		"warning journal-unwritable [n5] false",
	}
	if !slices.Equal(got, want) {
		t.Errorf("alarms = %q, want %q", got, want)
	}
}
