package node

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/notify"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/split"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/island"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/alarms"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore"
)

// simRoutingKey stores the secret that the receiver names. No node unseals it.
var simRoutingKey = change.PutSecret{Name: "pager", Sealed: []byte{1}}

// simPage is one event at the receiver.
type simPage struct {
	Action  string `json:"event_action"`
	Key     string `json:"dedup_key"`
	Payload struct {
		Severity string
		Details  struct{ Text string } `json:"custom_details"`
	}
}

// simPager stands in for PagerDuty.
type simPager struct {
	mu     sync.Mutex
	open   map[string]simPage // by key
	unread []simPage
}

// receive records an event, unless it changes nothing.
func (p *simPager) receive(page simPage) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if known, ok := p.open[page.Key]; known == page || (!ok && page.Action == "resolve") {
		return
	}
	if p.open == nil {
		p.open = map[string]simPage{}
	}

	p.unread = append(p.unread, page)
	p.open[page.Key] = page
	if page.Action == "resolve" {
		delete(p.open, page.Key)
	}
}

// read returns the events since the last call, and the pages that are open.
func (p *simPager) read() (fresh, open []simPage) {
	p.mu.Lock()
	defer p.mu.Unlock()

	fresh, p.unread = p.unread, nil
	return fresh, slices.Collect(maps.Values(p.open))
}

// newNotifier returns a node's notifier. It may connect to nothing, so it hands each message to its relay, which is the pager.
//
// A node without a leader uses no relay. The pager gets its page when the message is built, under the node's name, and
// [simWatch.run] resolves it.
func (j *simJudge) newNotifier(v *simVantage) *notify.Notifier {
	n := v.Node
	commit := func(b change.Body) error {
		_, err := j.propose(v, change.Change{Actor: n.actor(), Body: b})
		return err
	}

	return notify.New(notify.Config{
		Node: v.name, State: n.State, Log: n.log,
		Secret:           func(string) (string, error) { return strings.Repeat("k", 32), nil },
		Check:            func(netip.AddrPort) error { return errSimNetwork },
		VoterLacksLeader: func() bool { return n.island.VoterLacksLeader() },
		Note:             func(_ context.Context, upto map[string]uint64) error { return commit(change.PutNotified{Upto: upto}) },
		Incidents: func(_ context.Context, receiver string, keys []string) error {
			return commit(change.PutIncidents{Receiver: receiver, Keys: keys})
		},
		Relay: func(_ context.Context, req notify.RelayRequest) (notify.RelayReply, error) {
			if j.truth.Load().vanished[v.region] {
				return notify.RelayReply{}, errSimNetwork
			}

			var page simPage
			simCheck(json.Unmarshal(req.Body, &page))
			j.pager.receive(page)
			return notify.RelayReply{Code: http.StatusAccepted}, nil
		},
		Link: func(notice notification.Notice) string {
			if notice.Event == "leader" && notice.Firing && !j.truth.Load().vanished[v.region] {
				page := simPage{Action: "trigger", Key: v.name}
				page.Payload.Severity, page.Payload.Details.Text = notice.Severity, notice.Text
				j.pager.receive(page)
			}
			return ""
		},
	})
}

// startAlerting starts the components that feed a node's notifier, and that withhold its answers.
func (j *simJudge) startAlerting(v *simVantage) {
	n, ctx := v.Node, v.ctx
	answers := func(_ context.Context, m policy.Member) bool {
		other := j.byName[m.ID]
		return j.connected(v, other) && j.answersQueries(other) && !j.truth.Load().closedDNS
	}

	n.stranded.Answers = answers
	n.stranded.Intake = func() raftstore.Intake {
		return raftstore.Intake{Committed: n.State().Index, DiskFailed: j.truth.Load().fullDisk == v}
	}

	n.connectAlerting()
	n.alerting.Answers = answers
	n.alerting.RaftLeader = func() (string, bool) { return n.leaders.LeaderID(), true }
	n.alerting.Cluster = func(context.Context) policy.ClusterStatus { return j.clusterStatus(v) }
	n.alerting.ProberStalled = func() bool { return false }

	j.running.Go(func() { _ = n.stranded.Run(ctx) })
	j.running.Go(func() { n.alerting.Run(ctx) })
}

// statusOf returns a node's status. It has the alarms that depend on neither a real disk nor Raft, and the one that Raft
// raises for a full disk.
func (j *simJudge) statusOf(v *simVantage) rpc.StatusReply {
	s := v.State()
	reply := rpc.StatusReply{
		Able: feature.Latest, Revision: s.Revision, Leader: v.leaders.LeaderLabel(), Withholding: v.stranded.Withholding(), Site: v.split.View(),
	}
	reply.Member, _ = s.Members.Get(v.name)
	reply.Reachable, reply.Applied, reply.Published = true, s.Index, v.publisher.ServedPosition()

	if j.truth.Load().fullDisk == v {
		alarm.NotFollowing.Raise(&reply.Alarms, "its disk is full")
	}
	if v.freshness.Behind() > 0 {
		alarm.NodeBehind.Raise(&reply.Alarms, "it is behind")
	}
	if !v.witness {
		island.AddWriterAlarms(&reply.Alarms, s, v.publisher.LocalInputs().Writers)
	}
	return reply
}

// clusterStatus returns the cluster's status as a node gathers it for its notifier.
func (j *simJudge) clusterStatus(v *simVantage) policy.ClusterStatus {
	s, ages := v.State(), v.vantage.Reports.Ages()
	c := policy.ClusterStatus{Node: v.name, ID: v.name, Leader: v.leaders.LeaderLabel()}

	var replies []rpc.Reply[rpc.StatusReply]
	var withholding []string
	for _, m := range find.Members(s) {
		r := rpc.Reply[rpc.StatusReply]{Member: m}
		if other := j.byName[m.ID]; j.connected(v, other) {
			r.Value = j.statusOf(other)
		}
		if r.Value.Withholding {
			withholding = append(withholding, m.Node)
		}

		st := r.Value.MemberStatus
		st.Member, st.LastHeard = m, ages[m.ID]
		st.Silent = !st.Reachable && st.LastHeard > units.Duration(rpc.SilentAfter)
		c.Members, replies = append(c.Members, st), append(replies, r)
	}

	c.Spare = v.vantage.FailureTolerance(func(id string) bool { return j.connected(v, j.byName[id]) })
	c.Alarms = alarms.ForPresentMembers(c, time.Now())
	alarms.AddNameserverAlarms(&c, nil, withholding, time.Now())
	split.AddAlarms(s, c.Leader, replies, &c.Alarms)
	return c
}
