package node

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// A step is a verb, and for some verbs a member's name. The name's first letter says whether it is a voter, an edge or an
// agent.
var kindsByLetter = map[byte]memberKind{'v': voterKind, 'e': edgeKind, 'a': agentKind}

// play takes steps that are separated by commas. After each, it waits for every running member to find the cluster.
func (f *fleet) play(steps string) {
	f.t.Helper()
	for step := range strings.SplitSeq(steps, ", ") {
		f.t.Log(step)
		verb, name, _ := strings.Cut(step, " ")
		f.take(verb, name)
		f.settle()
	}
}

func (f *fleet) take(verb, name string) {
	f.t.Helper()
	var m *fleetMember
	if named := f.where(func(m *fleetMember) bool { return m.cfg.Node == name && m.replaced == (verb == "revive") }); len(named) > 0 {
		m = named[0]
	}

	switch verb {
	case "join":
		f.add(kindsByLetter[name[0]], name)
	case "stop":
		f.halt(m)
	case "start", "revive": // the latter starts the disk of a member that was replaced
		f.run(m, "")
	case "move":
		m.cfg.Cluster.Listen = nodetest.FreeAddr(f.t)
		f.run(m, "")
	case "move-voters":
		f.moveVoters()
	case "replace":
		f.halt(m)
		m.replaced = true
		f.add(m.kind, name)
	case "rekey":
		n := f.leader().node
		f.token = startRekey(f.t, n)
		f.await("the rekey is done", func() bool { return !n.State().Cluster.Rekey.Running() })
	case "recover":
		for _, voter := range f.where(func(other *fleetMember) bool { return isRunningVoter(other) && other != m }) {
			f.halt(voter)
		}

		f.halt(m) // last, because recover refuses a node that has less than an edge
		recoverCluster(f.t, m.cfg)
		f.run(m, "")
	default:
		f.t.Fatalf("there is no step %q", verb)
	}
}

func isRunningVoter(m *fleetMember) bool { return isOn(m) && m.kind == voterKind }

// moveVoters gives all running voters new addresses at once, as the manual describes.
func (f *fleet) moveVoters() {
	voters := f.where(isRunningVoter)

	var addrs []string
	for _, m := range voters {
		f.halt(m)
		m.cfg.Cluster.Listen = nodetest.FreeAddr(f.t)
		addrs = append(addrs, m.cfg.Cluster.Listen)
	}

	for _, m := range voters {
		m.cfg.Cluster.Join = addrs
		f.run(m, "")
	}
}

// possibleSteps returns the steps that an operator can take now without losing the majority, by verb.
func (f *fleet) possibleSteps(newName int) map[string][]string {
	s := f.leader().node.State()
	voters, running := len(find.Voters(s, "")), len(f.where(isRunningVoter))

	steps := map[string][]string{"move-voters": {""}}
	if running == voters {
		steps["rekey"] = []string{""}
	}

	for _, letter := range []byte("vea") {
		most := map[byte]int{'v': 4, 'e': 2, 'a': 1}[letter]
		if len(f.where(func(m *fleetMember) bool { return m.kind == kindsByLetter[letter] && !m.replaced })) < most {
			steps["join"] = append(steps["join"], fmt.Sprintf("%c%d", letter, newName))
		}
	}

	for _, m := range f.members {
		spare := !isRunningVoter(m) || running-1 > voters/2
		for verb, possible := range map[string]bool{
			"revive":  m.replaced,
			"start":   !m.replaced,
			"move":    !m.replaced,
			"stop":    isOn(m) && spare,
			"replace": !m.replaced && spare && m.kind != agentKind && s.Members.Has(m.id),
			"recover": isRunningVoter(m),
		} {
			if possible {
				steps[verb] = append(steps[verb], m.cfg.Node)
			}
		}
	}
	return steps
}

// Whatever happens to a cluster while some members are off, each of them comes back by itself if it can, and otherwise
// gives advice that works.
func TestMembersFindTheirWayBack(t *testing.T) {
	tier.Long(t, "it takes minutes with real nodes")
	verbs := strings.Fields("join join stop stop stop start move move-voters replace revive rekey rekey recover")

	for seed := range uint64(4) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			f := newFleet(t)
			f.play("join v2, join v3, join e4, join e5, join a6")

			random := rand.New(rand.NewPCG(seed, 0))
			for step := 0; step < 14; {
				verb := verbs[random.IntN(len(verbs))]
				if names := f.possibleSteps(7 + step)[verb]; len(names) > 0 {
					f.play(strings.TrimSpace(verb + " " + names[random.IntN(len(names))]))
					step++
				}
			}

			for _, m := range slices.Clone(f.members) {
				if !isOn(m) {
					f.t.Logf("%s starts at last", m.cfg.Node)
					f.run(m, "")
					f.settle()
				}
			}
		})
	}
}

func TestMembersFindTheCluster(t *testing.T) {
	tier.Long(t, "it takes minutes with real nodes")

	for name, steps := range map[string]string{
		"an agent's join address is gone":    "join v2, join a3, move v1, start a3",
		"an edge misses a rekey and a move":  "join e2, stop e2, rekey, move-voters, start e2",
		"edges miss a rekey, then a recover": "join e2, join e3, stop e2, stop e3, rekey, recover v1, start e2, start e3",
		"an edge misses only a second rekey": "join e2, rekey, stop e2, rekey, recover v1, start e2",
		"an old disk knows only an edge":     "join v2, join v3, join e4, replace v1, move-voters, revive v1",
		"a moved voter knows only an edge":   "join v2, join v3, join e4, stop v3, move-voters, move v3",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			newFleet(t).play(steps)
		})
	}
}

// A disk from before a rekey still knows the old token. A cluster recovered from it must not make a node give up its log.
func TestOldTokenProvesNoRecovery(t *testing.T) {
	tier.Long(t, "it starts real nodes")
	f := newFleet(t)
	oldToken := f.token
	f.play("join v2, join v3, replace v3, rekey")

	v1, lost := f.members[0], f.members[2]
	for _, m := range f.members {
		f.halt(m)
	}

	recoverCluster(t, lost.cfg)
	f.run(lost, "")
	f.leader()

	v1.cfg.Cluster.Join = []string{lost.cfg.Cluster.Listen}
	f.run(v1, oldToken)

	logged := func(phrase string) bool { return strings.Contains(v1.log.last(1000), phrase) }
	const doubts, gaveUp = "cannot prove that it took part in the last rekey", "rejoining the cluster with a new id"
	f.await("v1 judges the refusal", func() bool { return logged(doubts) || logged(gaveUp) })

	if logged(gaveUp) {
		t.Errorf("v1 has set its log aside:\n%s", v1.log.last(20))
	}
}

// A node that has too little memory is admitted only once that has been accepted.
func TestSmallNodeIsAskedFirst(t *testing.T) {
	tier.Long(t, "it starts a real node")
	f := newFleet(t)
	n := f.leader().node

	var pools []string
	for p := range 16 {
		var endpoints []string
		for e := range 250 {
			endpoints = append(endpoints, fmt.Sprintf("{name: e%d, address: 127.68.%d.%d}", e, 100+p, 1+e))
		}
		pools = append(pools, fmt.Sprintf("{name: p%d, monitor: tcp, endpoints: [%s]}", p, strings.Join(endpoints, ", ")))
	}

	doc, err := document.Decode([]byte("monitors: [{name: tcp, tcp: {port: 1}, interval: 5m}]\npools: ["+strings.Join(pools, ", ")+"]"), "doc")
	nodetest.Must(t, err)
	nodetest.Must(t, n.commit(t.Context(), change.PutConfig{Config: *doc}))

	for _, answer := range []error{errors.New("no"), nil} {
		cfg := nodetest.NodeConfig(t, "v2", n.cfg.Cluster.Listen)
		nodetest.Must(t, cfg.Complete())
		e, err := NewEnrollment(cfg)
		nodetest.Must(t, err)
		defer e.Close()

		var asked []string
		e.Memory = 256 << 20
		e.TooSmall = func(figures string) error {
			asked = append(asked, figures)
			return answer
		}

		_, err = e.Join(t.Context(), n.cfg.Cluster.Listen, f.token, func(error) {})
		isAdmitted := func() bool {
			_, ok := nodetest.MemberOf(n, "v2")
			return ok
		}
		if err == nil {
			f.await("v2 is a member", isAdmitted)
		}

		if admitted := isAdmitted(); err != answer || admitted != (answer == nil) || len(asked) != 1 || !strings.Contains(asked[0], "v2 has room for 64 MiB") {
			t.Errorf("with the answer %v: error %v, admitted %t, asked %q", answer, err, admitted, asked)
		}
	}
}
