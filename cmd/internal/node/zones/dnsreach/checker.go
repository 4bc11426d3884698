package dnsreach

import (
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
)

const (
	checkInterval = 5 * time.Second
	failAfter     = 3 // consecutive failed checks, which outlast a restart
)

// Checker queries the other nodes' DNS addresses.
type Checker struct {
	State     func() *policy.State
	Peers     *rpc.Client
	Dir       *datadir.Dir
	Resolvers []string // for the names in NS records; if empty, the system's are used
	Log       *slog.Logger
	Clock     timing.ClusterClock

	// The maps are by member ID. Only Run uses the first two.
	answered map[string]string // the address that has answered; saved, because a reboot is when firewalls change
	failures map[string]int    // consecutive failed checks
	results  atomic.Pointer[map[string]rpc.DNSCheck]
	excused  sync.Map // when a node last said that it withholds its answers

	originAnswers atomic.Bool
}

// Run checks the other nodes until ctx is done. Edges do not call it.
func (c *Checker) Run(ctx context.Context) error {
	c.loadAnswered()
	return timing.Every(ctx, checkInterval, func() {
		c.checkAll(ctx)
		c.checkOrigin(ctx)
	})
}

// Results returns the latest results by member ID, which must not be modified. It lacks the nodes that were not checked.
// One that has only just begun to fail keeps its last result.
func (c *Checker) Results() map[string]rpc.DNSCheck {
	if results := c.results.Load(); results != nil {
		return *results
	}
	return nil
}

// VoterResults is like Results, but leaves out the edges.
func (c *Checker) VoterResults() map[string]rpc.DNSCheck {
	all, results := c.Results(), map[string]rpc.DNSCheck{}
	for _, m := range find.Voters(c.State(), "") {
		if r, ok := all[m.ID]; ok {
			results[m.ID] = r
		}
	}
	return results
}

// CountSilent returns the number of voters whose address has stopped answering this node.
func (c *Checker) CountSilent() (n int) {
	for _, r := range c.VoterResults() {
		if r.Error != "" && r.HasAnswered {
			n++
		}
	}
	return n
}

// Answers reports whether another node answers at a DNS address that is not also this node's.
func (c *Checker) Answers(ctx context.Context, m policy.Member) bool {
	s, addr := c.State(), dnsclient.AddressOf(m)
	self, _ := s.Members.Get(c.Peers.Self())
	return addr != "" && addr != dnsclient.AddressOf(self) && !slices.Contains(self.DNS, addr) && query(ctx, s, m) == nil
}

// Excuse records that the node with an ID withholds its answers. It must say so again within a few seconds.
func (c *Checker) Excuse(id string) { c.excused.Store(id, time.Now()) }

// IsExcused reports whether the node with an ID has just said that it withholds its answers.
func (c *Checker) IsExcused(id string) bool {
	at, ok := c.excused.Load(id)
	return ok && time.Since(at.(time.Time)) < checkInterval
}

// shouldAnswer reports whether a node serves DNS, and is not silent on purpose.
func (c *Checker) shouldAnswer(s *policy.State, m policy.Member) bool {
	return !c.IsExcused(m.ID) && dnsclient.AddressOf(m) != "" && s.Zones.Len() > 0 && !s.Silenced(m.Node, c.Clock.Now(s))
}

// checkAll queries each node that should be answering. One that sends no reports has an alarm of its own.
func (c *Checker) checkAll(ctx context.Context) {
	s := c.State()
	answered := map[string]string{}
	var nodes []policy.Member
	for _, m := range find.Nodes(s, c.Peers.Self()) {
		if addr := dnsclient.AddressOf(m); addr != "" && c.answered[m.ID] == addr {
			answered[m.ID] = addr
		}
		if c.Peers.Silence(m.ID) == 0 && c.shouldAnswer(s, m) {
			nodes = append(nodes, m)
		}
	}

	errs := make([]error, len(nodes))
	var all sync.WaitGroup
	for i, m := range nodes {
		all.Go(func() { errs[i] = query(ctx, s, m) })
	}
	all.Wait()

	failures, results := map[string]int{}, map[string]rpc.DNSCheck{}
	for i, m := range nodes {
		addr := dnsclient.AddressOf(m)
		if errs[i] == nil {
			answered[m.ID] = addr
			results[m.ID] = rpc.DNSCheck{Address: addr, HasAnswered: true}
			continue
		}

		failures[m.ID] = c.failures[m.ID] + 1
		if failures[m.ID] >= failAfter {
			results[m.ID] = rpc.DNSCheck{Address: addr, HasAnswered: answered[m.ID] != "", Error: errs[i].Error()}
		} else if last, ok := c.Results()[m.ID]; ok {
			results[m.ID] = last
		}
	}

	c.failures = failures
	c.results.Store(&results)
	c.saveAnswered(answered)
}

// loadAnswered reads the addresses that answered before this node started.
func (c *Checker) loadAnswered() {
	data, err := c.Dir.Read(datadir.AnsweredFile)
	if data != nil {
		err = json.Unmarshal(data, &c.answered)
	}
	if err != nil {
		c.Log.Warn("could not read which nodes have answered DNS queries; starting a new list", "error", err)
	}
}

// saveAnswered replaces the addresses that have answered.
func (c *Checker) saveAnswered(answered map[string]string) {
	if maps.Equal(answered, c.answered) {
		return
	}

	c.answered = answered
	data, _ := json.Marshal(answered) // strings always encode
	if err := c.Dir.Write(datadir.AnsweredFile, data); err != nil {
		c.Log.Warn("could not save which nodes have answered DNS queries", "error", err)
	}
}
