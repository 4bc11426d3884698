package split

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	failover = "failover: [{pool: east}, {pool: west}]"
	weighted = "weighted: [{pool: east, weight: 1}, {pool: west, weight: 99}]"
	local    = "geo: [{match: {cidrs: [10.2.0.0/24]}, pool: west}], default: {pool: east}"
)

// sites is a cluster with ns1 in east, ns2 in west, and a witness that leads. Each region has one server.
type sites struct {
	*testing.T
	state    *policy.State
	watchers map[string]*Watcher
	broken   []string // the paths that do not work, such as "ns2>east" for probes, and "ns1>ns2" for reports
}

func newSites(t *testing.T, steer string) *sites {
	config, err := document.Decode([]byte(`
regions: [{name: east}, {name: west}]
monitors: [{name: m, tcp: {port: 80}}]
pools:
  - {name: east, region: east, monitor: m, endpoints: [{name: a, address: 10.1.0.10}]}
  - {name: west, region: west, monitor: m, endpoints: [{name: a, address: 10.2.0.10}]}
services: [{name: www.example.test, steer: {`+steer+`}}]`), "document")
	nodetest.Must(t, err)

	s := nodetest.StateWithZone(t, 1)
	s.Feature, s.Cluster.ID = feature.Latest, "c"
	s, out, err := change.Apply(s, s.Index+1, change.Change{Body: change.PutConfig{Config: *config}})
	if err != nil || out.Refused != nil {
		t.Fatalf("error %v, refusal %v; want neither", err, out.Refused)
	}

	c := &sites{T: t, watchers: map[string]*Watcher{}}
	c.state = nodetest.WithVerdicts(s, map[string]policy.Status{"east/a@m": policy.Up, "west/a@m": policy.Up})
	c.add("ns1", "east")
	c.add("ns2", "west")
	c.add("witness", "office")
	return c
}

// add adds a voter, whose cluster port is in a network that no steering knows.
func (c *sites) add(name, region string) {
	c.state.Members.Set(name, policy.Member{ID: name, Node: name, Region: region, Cluster: "172.16.0.1:7300", Voter: true, Witness: name == "witness"})
	c.start(name, datadir.New(c.TempDir()))
}

// start gives a node a new Watcher.
func (c *sites) start(name string, dir *datadir.Dir) {
	w := &Watcher{ID: func() string { return name }, State: func() *policy.State { return c.state }, Dir: dir, Log: nodetest.DiscardLog()}
	w.Snapshot = func() *snapshot.Snapshot {
		snap, err := snapshot.Compile(nil, c.state, snapshot.Local{})
		nodetest.Must(c.T, err)
		return snap
	}

	w.Silence = func(id string) time.Duration {
		if slices.Contains(c.broken, id+">"+name) {
			return time.Minute
		}
		return 0
	}

	w.Opinions = func(s *policy.State) (checks []policy.Check, opinions []policy.Opinion) {
		checks = s.Checks()
		for _, check := range checks {
			o := policy.Opinion{Status: policy.Up}
			if slices.Contains(c.broken, name+">"+check.Region) {
				o.Status = policy.Down
			}
			opinions = append(opinions, o)
		}
		return checks, opinions
	}

	w.Load()
	c.watchers[name] = w
}

// alarms breaks some paths, mends all others, and returns the alarms once the nodes have noticed.
func (c *sites) alarms(broken string) []policy.Alarm {
	c.broken = strings.Fields(broken)
	for _, w := range c.watchers {
		w.update(c.Context())
		w.save(c.Context())
	}
	time.Sleep(outvotedAfter)

	var replies []reply
	for name, w := range c.watchers {
		r := reply{Member: *c.state.Members.Ref(name)}
		r.Value.Site = w.View()
		replies = append(replies, r)
	}

	var a policy.Alarms
	AddAlarms(c.state, "witness", replies, &a)
	return a.Coded
}

// cut holds the paths that a cut link between east and west breaks.
const cut = "ns1>ns2 ns2>ns1 ns1>west ns2>east"

func TestAlarms(t *testing.T) {
	for name, test := range map[string]struct {
		steer, before, broken string
		want                  []string // the nodes that the alarm is about
	}{
		"the link is cut":             {steer: failover, broken: cut, want: []string{"ns2"}},
		"both sides have clients":     {steer: weighted, broken: cut, want: []string{"ns1", "ns2"}},
		"it is cut in one direction":  {steer: failover, broken: "ns2>ns1 ns2>east", want: []string{"ns2"}},
		"clients stay in their site":  {steer: local, broken: cut},
		"only the nodes are apart":    {steer: failover, broken: "ns1>ns2 ns2>ns1"},
		"only the servers are closed": {steer: failover, broken: "ns1>west ns2>east"},
		"they were never open":        {steer: failover, before: "ns2>east", broken: cut},
		"only the standby is lost":    {steer: failover, broken: "ns1>ns2 ns2>ns1 ns1>west"},
		"west reaches no server":      {steer: failover, broken: cut + " ns2>west"},
		"the leader has lost west":    {steer: failover, broken: cut + " ns2>witness"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newSites(t, test.steer)
				if got := c.alarms(test.before); len(got) > 0 {
					t.Fatalf("before the fault, got %+v", got)
				}

				got := c.alarms(test.broken)
				if len(got) != min(len(test.want), 1) || (len(got) > 0 && !slices.Equal(got[0].Members, test.want)) {
					t.Errorf("got %+v, want an alarm only about %q", got, test.want)
				}
			})
		})
	}
}

func TestAlarmSaysWhatToDo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newSites(t, failover)
		c.alarms("")
		c.start("ns2", c.watchers["ns2"].Dir) // it must not forget what it has reached

		got := c.alarms(cut)
		if len(got) != 1 || got[0].Severity != policy.SeverityCritical || !slices.Equal(got[0].Services, []string{"www.example.test"}) {
			t.Fatalf("got %+v, want one critical alarm for the service", got)
		}

		text := got[0].Text
		if !strings.Contains(text, "west (ns2) cannot reach the servers of pool east in east") || !strings.Contains(text, "stop the witness") || strings.Contains(text, "promot") {
			t.Errorf("the text is %q", text)
		}
	})
}

func TestOneNodeWithABadLinkIsNoSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newSites(t, failover)
		c.add("ns3", "west")
		c.alarms("")

		if got := c.alarms(cut); len(got) > 0 {
			t.Errorf("ns3 still hears east, but got %+v", got)
		}
		if got := c.alarms(cut + " ns1>ns3 ns3>ns1 ns3>east"); len(got) != 1 {
			t.Errorf("got %+v, want one alarm", got)
		}
	})
}

// The page about the failure covers its clients.
func TestServersThatAreDownAreNoSplit(t *testing.T) {
	for _, check := range []string{"east/a@m", "west/a@m"} {
		synctest.Test(t, func(t *testing.T) {
			c := newSites(t, "pool: east")
			c.alarms("")

			c.state = nodetest.WithVerdicts(c.state, map[string]policy.Status{check: policy.Down})
			if got := c.alarms(cut); len(got) > 0 {
				t.Errorf("%s is down, but got %+v", check, got)
			}
		})
	}
}
