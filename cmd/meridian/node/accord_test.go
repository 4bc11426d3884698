package node

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/journal"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// Only a majority of all voters, with one other hash at the same position, outvotes a node.
func TestFindOpposingMajority(t *testing.T) {
	at := policy.Position{Epoch: 1, Index: 42}
	mine := stateHash{At: at, Hash: "a", Level: 8, Build: "x", Leader: "m2"}
	other := stateHash{At: at, Hash: "b", Level: 8, Build: "x", Leader: "m2"}
	with := func(edit func(*stateHash)) stateHash { h := other; edit(&h); return h }
	same := with(func(h *stateHash) { h.Hash = "a" })
	behind := with(func(h *stateHash) { h.At.Index = 41 })
	for name, c := range map[string]struct {
		voters int
		said   map[string]stateHash
		by     int
		leader string
	}{
		"both others of three":         {3, map[string]stateHash{"m2": other, "m3": other}, 2, "m2"},
		"one of three":                 {3, map[string]stateHash{"m2": other}, 0, ""},
		"one of two":                   {2, map[string]stateHash{"m2": other}, 0, ""},
		"one against two":              {3, map[string]stateHash{"m2": other, "m3": same}, 0, ""},
		"each has another state":       {3, map[string]stateHash{"m2": other, "m3": with(func(h *stateHash) { h.Hash = "c" })}, 0, ""},
		"one is behind":                {3, map[string]stateHash{"m2": other, "m3": behind}, 0, ""},
		"another epoch":                {3, map[string]stateHash{"m2": other, "m3": with(func(h *stateHash) { h.At.Epoch = 2 })}, 0, ""},
		"one runs another build":       {3, map[string]stateHash{"m2": other, "m3": with(func(h *stateHash) { h.Build = "y" })}, 0, ""},
		"both run another build":       {3, map[string]stateHash{"m2": with(func(h *stateHash) { h.Build = "y" }), "m3": with(func(h *stateHash) { h.Build = "y" })}, 0, ""},
		"they do not name their build": {3, map[string]stateHash{"m2": with(func(h *stateHash) { h.Build = "" }), "m3": with(func(h *stateHash) { h.Build = "" })}, 0, ""},
		"one of them has no vote":      {3, map[string]stateHash{"m2": other, "m9": other}, 0, ""},
		"half of four":                 {4, map[string]stateHash{"m2": other, "m3": other}, 0, ""},
		"three of five":                {5, map[string]stateHash{"m2": other, "m3": other, "m4": other}, 3, "m2"},
		"two of five, and one more":    {5, map[string]stateHash{"m2": other, "m3": other, "m4": behind}, 0, ""},
		"they do not hear one leader":  {3, map[string]stateHash{"m2": other, "m3": with(func(h *stateHash) { h.Leader = "m3" })}, 2, ""},
		"there is an election":         {3, map[string]stateHash{"m2": with(func(h *stateHash) { h.Leader = "" }), "m3": other}, 2, ""},
		"it hears another leader":      {3, map[string]stateHash{"m2": with(func(h *stateHash) { h.Leader = "m3" }), "m3": with(func(h *stateHash) { h.Leader = "m3" })}, 2, ""},
		"nobody answers":               {3, nil, 0, ""},
		"all have the same":            {3, map[string]stateHash{"m2": same, "m3": same}, 0, ""},
		"it is alone":                  {1, nil, 0, ""},
		"four of five, one unlike all": {5, map[string]stateHash{"m2": other, "m3": other, "m4": other, "m5": same}, 3, "m2"},
	} {
		var voters []string
		for i := range c.voters {
			voters = append(voters, fmt.Sprintf("m%d", i+1))
		}
		if by, leader := findOpposingMajority(mine, voters, c.said); by != c.by || leader != c.leader {
			t.Errorf("%s: by %d under %q, want %d under %q", name, by, leader, c.by, c.leader)
		}
	}
}

// A node rejoins only after repeated mismatches, at most once an hour, and never while it leads or there is no leader.
func TestReactionToHashMismatches(t *testing.T) {
	var a corruptionChecker
	now := time.Now()
	step := func(want int, by int, leader string) {
		t.Helper()
		now = now.Add(hashCheckInterval)
		if got := a.nextAction(by, leader, "m1", now); got != want {
			t.Errorf("it does %d, want %d", got, want)
		}
	}
	step(actionNone, 2, "m2")
	step(actionNone, 2, "m2")
	step(actionNone, 0, "") // a match resets the count
	step(actionNone, 2, "m1")
	step(actionNone, 2, "m1")
	step(actionTransferLeader, 2, "m1")
	step(actionAlarm, 2, "")
	step(actionRejoin, 2, "m2")
	step(actionNone, 2, "m2")
	step(actionNone, 2, "m2")
	for range 2 * minRejoinInterval / hashCheckInterval { // rejoining has not helped
		step(actionAlarm, 2, "m2")
	}
	step(actionNone, 0, "")
	now = now.Add(minRejoinInterval)
	step(actionNone, 2, "m2")
	step(actionNone, 2, "m2")
	step(actionRejoin, 2, "m2")
}

// The alarm names the diverged nodes, and never those in the majority.
func TestHashMismatchAlarms(t *testing.T) {
	view := func(node, hash string, index uint64) memberHash { return memberHash{node, true, index, hash, "x"} }
	gone, agent, older := view("ns9", "", 0), memberHash{node: "a1"}, view("ns3", "b", 42)
	older.build = "y"
	for name, c := range map[string]struct {
		all      []memberHash
		want     string
		critical bool
	}{
		"two against one":      {[]memberHash{view("ns1", "a", 42), view("ns2", "b", 42), view("ns3", "a", 42), agent, agent, agent}, "ns1, ns3 versus ns2; wrong: ns2.", true},
		"one against one":      {[]memberHash{view("ns1", "a", 42), view("ns2", "b", 42)}, "no state has a majority", true},
		"one is away":          {[]memberHash{view("ns1", "a", 42), view("ns2", "b", 42), gone}, "no state has a majority", true},
		"two of five":          {[]memberHash{view("ns1", "a", 42), view("ns2", "a", 42), view("ns3", "b", 42), gone, gone}, "no state has a majority", true},
		"two builds":           {[]memberHash{view("ns1", "a", 42), view("ns2", "a", 42), older}, "upgrade all nodes", false},
		"one is behind":        {[]memberHash{view("ns1", "a", 42), view("ns2", "b", 41)}, "", false},
		"all the same":         {[]memberHash{view("ns1", "a", 42), view("ns2", "a", 42)}, "", false},
		"nobody says anything": {[]memberHash{gone, gone, agent}, "", false},
	} {
		var a policy.Amiss
		addHashMismatches(c.all, &a)
		got := strings.Join(a.Warnings, "\n")
		if !strings.Contains(got, c.want) || (c.want == "") != (got == "") || (len(a.Critical) > 0) != c.critical {
			t.Errorf("%s: %q", name, a)
		}
	}
}

// rewriteJournal edits the state in a stopped node's journal, keeping its index and giving it valid checksums.
func rewriteJournal(t *testing.T, dir string, edit func(*policy.State)) {
	t.Helper()
	_, s, err := journal.Open(dir, discardLog())
	must(t, err)
	s = s.Clone()
	edit(s)
	must(t, os.RemoveAll(dir))
	must(t, os.Mkdir(dir, 0o700))
	f, err := os.Create(filepath.Join(dir, fmt.Sprintf("base-%016x", s.Index)))
	must(t, err)
	must(t, change.WriteState(f, s))
	must(t, f.Close())
}

// A node whose state is well-formed but differs from the others' replaces it with theirs.
func TestDivergedNodeRejoins(t *testing.T) {
	nodes, cfgs, stops := startThreeNodes(t)
	old := nodes[1].id.get()
	stops[1]()
	rewriteJournal(t, nodes[1].dir.path(journalDir), func(s *policy.State) { s.Secrets.Set("wrong", policy.Secret{Name: "wrong", Sealed: []byte("x")}) })
	n2, stop := restartNode(t, cfgs[1])
	eventually(t, "it begins with what it has", func() bool { return n2.State().Secrets.Has("wrong") })
	eventually(t, "others see who is wrong", func() bool {
		return slices.ContainsFunc(nodes[0].Cluster(t.Context()).Warnings, func(w string) bool { return strings.Contains(w, "wrong: ns2.") })
	})
	eventually(t, "it votes under another id", rejoinedAs(nodes[0], "ns2", old))
	same := func() bool {
		hashes := map[string]bool{}
		for _, m := range nodes[0].Cluster(t.Context()).Members {
			hashes[fmt.Sprint(m.Applied, m.Hash)] = true
		}
		return len(hashes) == 1
	}
	eventually(t, "all have the same", same)
	if n2.State().Secrets.Has("wrong") {
		t.Error("it still has what was wrong")
	}
	eventually(t, "it is ready", func() bool { return n2.Ready() == nil })
	at := n2.State().Index
	if _, err := n2.journal.Wait(t.Context(), at); err != nil {
		t.Fatal(err)
	}
	stop()
	if _, s, err := journal.Open(n2.dir.path(journalDir), discardLog()); err != nil || s == nil || s.Index < at || s.Secrets.Has("wrong") {
		t.Errorf("its journal still has what was wrong, or nothing: %v", err)
	}
}

// A state marked as corrupt is never served again, whatever else changes, and the next view reuses nothing from it.
func TestCorruptStateIsNotServed(t *testing.T) {
	cfg := dnsserver.Config{Listen: []string{"127.0.0.1:0"}}
	sockets, err := dnsserver.Listen(cfg)
	must(t, err)
	server, err := dnsserver.New(cfg, sockets, discardLog(), nil)
	must(t, err)
	p := newPublisher("ns1", server, newEventLog("ns1"), discardLog())
	runInBackground(t, server)
	runInBackground(t, p)
	client := &dns.Client{Timeout: 100 * time.Millisecond}
	req := func() string {
		m, _, err := client.Exchange(new(dns.Msg).SetQuestion("www.example.test.", dns.TypeA), sockets.Addrs()[0].String())
		if err != nil || len(m.Answer) == 0 {
			return ""
		}
		return m.Answer[0].(*dns.A).A.String()
	}
	state := func(index uint64, pool string) *policy.State { // the revision is the same for either pool
		s := stateWithZone(t, index)
		for i, name := range []string{"a", "b"} {
			s.Pools.Set(name, policy.Object[policy.Pool]{Rev: 1, Spec: policy.Pool{Name: name, Endpoints: []policy.Endpoint{{Name: "x", Address: netip.AddrFrom4([4]byte{192, 0, 2, byte(i + 1)})}}}})
		}
		svc := policy.Service{Name: policy.MustName("www.example.test"), Steer: policy.Steering{Pool: pool}}
		s.Services.Set(svc.ID(), policy.Object[policy.Service]{Rev: 1, Spec: svc})
		return s
	}
	p.setState(state(10, "a"))
	eventually(t, "it answers", func() bool { return req() == "192.0.2.1" })
	p.markCorrupt()
	eventually(t, "it is silent", func() bool { return req() == "" })
	p.updateLocal(func(*snapshot.Local) {})
	p.setState(state(9, "a"))
	p.release()
	if got := req(); got != "" || !p.isCorrupt() {
		t.Errorf("it answers %s", got)
	}
	p.setState(state(11, "b"))
	got := ""
	eventually(t, "it answers again", func() bool { got = req(); return got != "" })
	if got != "192.0.2.2" || p.isCorrupt() {
		t.Errorf("it answers %s", got)
	}
}
