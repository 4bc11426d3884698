package notify

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// A survivor is a node without a leader, in a cluster that has a web service and a database in two regions.
type survivor struct {
	*testCluster
	*Leaderless
	pager *fakeReceiver
	now   time.Time
}

func newSurvivor(t *testing.T) *survivor {
	s := &survivor{pager: newFakeReceiver(t), now: time.Now()}
	receiver := &notification.PagerDutyReceiver{URL: s.pager.URL}
	receiver.RoutingKey.Secret = "key"
	s.testCluster = newTestCluster(t, 1, notification.Receiver{Name: "pd", PagerDuty: receiver})
	s.secrets["key"] = "key"

	servers := []policy.Endpoint{
		{Name: "a", Region: "us", Address: netip.MustParseAddr("192.0.2.31")},
		{Name: "b", Region: "eu", Address: netip.MustParseAddr("192.0.2.32")},
	}
	for _, c := range []policy.Config{
		{Monitors: []monitor.Monitor{{Name: "db", Redis: &monitor.RedisCheck{Role: monitor.RoleObserve}}}},
		{Pools: []policy.Pool{{Name: "db", Monitor: "db", Endpoints: servers}}},
		{Services: []policy.Service{{Name: dnszone.MustName("db.example.com"), Steer: policy.Steering{Pool: "db", Role: monitor.RolePrimary}}}},
	} {
		s.apply(change.PutObject{Config: c})
	}

	role := func(check, role string) policy.VerdictChange {
		return policy.VerdictChange{Check: check, Status: policy.Up, Ramp: 100, Standing: &policy.ReplicationStatus{Role: role}}
	}
	s.apply(change.RecordVerdicts{Edges: []policy.VerdictChange{role("db/a@db", monitor.RolePrimary), role("db/b@db", monitor.RoleReplica)}})
	s.setVerdicts(policy.Up, "us0/e0@web", "eu/a@web")

	s.Leaderless = s.addNotifier().NewLeaderless(nil)
	return s
}

// finds reports, ten seconds later, that the node finds some checks down and follows a promoted server, which may be "".
func (s *survivor) finds(promoted string, down ...string) {
	s.now = s.now.Add(10 * time.Second)
	local := snapshot.Local{Down: map[string]bool{}, DownSince: map[string]int64{}, Generation: uint64(s.now.Unix())}
	for _, check := range down {
		local.Down[check] = true
		local.DownSince[check] = s.State().Clock
	}

	w := steer.Writers{Primary: promoted, Unconfirmed: true, Observed: true}
	if promoted == "" {
		w.Lost = local.DownSince["db/a@db"]
	} else if !local.Down["db/a@db"] {
		w.Rivals = "a"
	}
	local.Writers = map[string]steer.Writers{"db": w}

	snap, err := snapshot.Compile(nil, s.State(), local)
	if err != nil {
		s.t.Fatal(err)
	}
	s.Lost(s.t.Context(), View{Served: snap}, s.now)
}

// hasLeader reports that the node has a leader after some time.
func (s *survivor) hasLeader(after time.Duration) {
	s.now = s.now.Add(after)
	s.Found(s.t.Context(), s.now)
}

// expect checks the number of messages so far, and that the last is about the one page and has some texts.
func (s *survivor) expect(count int, texts ...string) {
	s.t.Helper()
	got := s.pager.received()
	if len(got) != count {
		s.t.Fatalf("got the messages %q, want %d", got, count)
	}

	for _, text := range append(texts, "meridian/test/no-leader") {
		if !strings.Contains(got[count-1], text) {
			s.t.Errorf("the last message lacks %q: %s", text, got[count-1])
		}
	}
}

func TestLeaderlessPageSaysWhatHappened(t *testing.T) {
	s := newSurvivor(t)
	s.finds("")
	s.expect(1, "ns1 has no leader. It takes no changes")

	s.finds("", "us0/e0@web", "db/a@db")
	s.expect(2, "down: region us, pool us0; their clients went to eu", "dead address: pool db (server a); this may be only a cut link")

	s.finds("b", "us0/e0@web", "db/a@db")
	s.expect(2)

	s.finds("b", "us0/e0@web", "db/a@db", "eu/a@web")
	s.expect(3, "pool eu", "followed a promotion: pool db (server b)")

	s.finds("b")
	s.expect(4, "disputed: pool db (b and a claim to be the primary; writers are sent to b)")
}

func TestSiteLostSoonAfterCutLinkIsNews(t *testing.T) {
	defer func(old paging.Timing) { pageTiming = old }(pageTiming)
	pageTiming = paging.DefaultTiming

	s := newSurvivor(t)
	s.finds("", "us0/e0@web")
	s.hasLeader(time.Second)
	s.finds("")
	s.expect(1)

	s.hasLeader(time.Second)
	s.finds("", "us0/e0@web")
	s.expect(2, "trigger", "pool us0")
}

func TestPageStaysWhileVoterLacksLeader(t *testing.T) {
	s := newSurvivor(t)
	lacks := true
	s.n.cfg.VoterLacksLeader = func() bool { return lacks }

	s.finds("")
	s.hasLeader(time.Hour)
	s.hasLeader(time.Hour)
	s.expect(1, "trigger")

	receiver := &s.State().Receivers.Ref("pd").Spec
	if got, err := s.n.buildMessages(receiver, []notification.Notice{{What: memberRemoved}}); len(got) > 0 || err != nil {
		t.Errorf("the removal of a third node gives %d messages and the error %v, want no resolution", len(got), err)
	}

	lacks = false
	s.hasLeader(time.Hour)
	s.expect(2, "resolve")
}

func TestWitnessSaysThatNoNameserverAnswers(t *testing.T) {
	s := newSurvivor(t)
	s.Lost(t.Context(), View{}, s.now)
	s.expect(1)

	s.Lost(t.Context(), View{Unanswered: []string{"ns2", "ns3"}}, s.now.Add(time.Minute))
	s.expect(2, "No nameserver answers it: ns2, ns3")
}

func TestLeaderlessReportsEachOpenedAlertOnce(t *testing.T) {
	s := newSurvivor(t)
	var opened []string
	s.OnOpen = func(receiver string) { opened = append(opened, receiver) }

	s.finds("")
	s.finds("", "eu/a@web")
	s.expect(2, "trigger")
	if !slices.Equal(opened, []string{"pd"}) {
		t.Errorf("OnOpen was called for %q, want pd", opened)
	}
}
