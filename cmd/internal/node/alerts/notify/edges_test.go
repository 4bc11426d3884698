package notify

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// notifierWithEdges returns the notifier of a cluster with the voter ns1 and the edges e1, e2 and so on.
func notifierWithEdges(t *testing.T, count int) (n *Notifier, edges []string) {
	c := newTestCluster(t, 1, webhookTo(newFakeReceiver(t)))
	for i := 1; i <= count; i++ {
		node := fmt.Sprint("e", i)
		edges = append(edges, node)
		c.apply(change.PutMember{ID: node, Node: node, Cluster: fmt.Sprintf("198.51.100.%d:7300", i), Feature: feature.Latest, Edge: true})
	}
	return c.addNotifier(), edges
}

// onEdges returns an alarm as the cluster reports it if some edges raise it.
func onEdges(k *alarm.Kind, edges ...string) policy.Alarm {
	a := alarm.OfEdge(k.New(k.Code), edges[0])
	a.Members = edges
	return a
}

// observeAlarms polls every five seconds for five minutes, and returns the notices about the given kinds of alarm.
func observeAlarms(n *Notifier, at func(second int) []policy.Alarm, kinds ...*alarm.Kind) (got []string) {
	seen := map[string]bool{}
	for second := 0; second < 300; second += 5 {
		n.ObserveProblems(Problems{Alarms: at(second)}, time.Unix(int64(1000+second), 0))
		for _, k := range kinds {
			for _, v := range slices.Concat(noticesOf(n, alarmKey+k.Code), noticesOf(n, alarmKey+k.Code+edgesSuffix)) {
				if !seen[v.ID] {
					seen[v.ID] = true
					got = append(got, fmt.Sprintf("%d s: %s %s %s", second, v.Severity, k.Code, v.What))
				}
			}
		}
	}
	return got
}

func TestHundredEdgesSendOneMessage(t *testing.T) {
	for name, tc := range map[string]struct {
		raised []*alarm.Kind
		within int // seconds in which all edges get the problem
		want   []string
	}{
		"full disks":   {[]*alarm.Kind{alarm.NotFollowing, alarm.NodeBehind, alarm.JournalUnwritable}, 40, []string{"50 s: warning not-following alarm"}},
		"slow links":   {[]*alarm.Kind{alarm.NodeBehind}, 10, []string{"30 s: warning edges-behind alarm"}},
		"lost changes": {[]*alarm.Kind{alarm.ChangesLost}, 10, []string{"20 s: critical changes-lost alarm"}},
		"low disks":    {[]*alarm.Kind{alarm.DiskLow, alarm.JournalUnwritable}, 10, nil},
	} {
		n, edges := notifierWithEdges(t, 100)
		got := observeAlarms(n, func(second int) (list []policy.Alarm) {
			for _, k := range tc.raised {
				list = append(list, onEdges(k, edges[:min(100, 1+second*99/tc.within)]...))
			}
			return list
		}, alarm.Kinds()...)

		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: notices = %q, want %q", name, got, tc.want)
		}
	}
}

func TestSpreadingProblemOfEdgesStillFires(t *testing.T) {
	n, edges := notifierWithEdges(t, 100)
	got := observeAlarms(n, func(second int) []policy.Alarm {
		return []policy.Alarm{onEdges(alarm.SigningFailed, edges[:1+second/5]...)}
	}, alarm.SigningFailed)

	if want := "60 s: warning signing-failed alarm"; len(got) == 0 || got[0] != want {
		t.Errorf("notices = %q, want %q first", got, want)
	}
}

func TestEdgeDoesNotHideAVotersAlarm(t *testing.T) {
	n, edges := notifierWithEdges(t, 1)
	got := observeAlarms(n, func(second int) []policy.Alarm {
		list := []policy.Alarm{onEdges(alarm.CompileFailed, edges...)}
		if second < 60 || second >= 120 {
			list = append(list, alarm.CompileFailed.New("it fails", "ns1"))
		}
		return list
	}, alarm.CompileFailed)

	want := []string{"30 s: critical compile-failed alarm", "30 s: warning compile-failed alarm", "90 s: critical compile-failed up", "150 s: critical compile-failed alarm"}
	if !slices.Equal(got, want) {
		t.Errorf("notices = %q, want %q", got, want)
	}
}

func TestRestartingEdgeDoesNotUpdateAPage(t *testing.T) {
	n, edges := notifierWithEdges(t, 2)
	lose := func(second int64, lost ...string) {
		n.ObserveProblems(Problems{Alarms: []policy.Alarm{alarm.EdgesLost.New("lost", lost...)}}, time.Unix(second, 0))
	}

	lose(1, edges[0])
	lose(31, edges[0])
	lose(40, edges...)
	if open := n.OpenProblems(); len(open) != 1 || !slices.Equal(open[0].extent().Parts, edges[:1]) {
		t.Errorf("open problems = %+v, want one about %s", open, edges[0])
	}
}
