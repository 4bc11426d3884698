package node

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/crashloop"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// damages maps the name of each kind of disk damage to a function that inflicts it on a file.
var damages = map[string]func(t *testing.T, path string){
	"missing": func(t *testing.T, path string) { must(t, os.Remove(path)) },
	"empty":   func(t *testing.T, path string) { must(t, os.Truncate(path, 0)) },
	"cut off": func(t *testing.T, path string) {
		info, err := os.Stat(path)
		must(t, err)
		must(t, os.Truncate(path, info.Size()/2))
	},
	"one bit is flipped": func(t *testing.T, path string) {
		b, err := os.ReadFile(path)
		must(t, err)
		b[len(b)/2] ^= 1
		must(t, os.WriteFile(path, b, 0o600))
	},
	"unreadable": func(t *testing.T, path string) { // even by root
		must(t, os.Remove(path))
		must(t, os.Mkdir(path, 0o700))
	},
}

// must fails the test if err is not nil.
func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// With any one file damaged in any way, a node starts without a token under its old ID, serves, votes and has the
// cluster key.
func TestOneDamagedFile(t *testing.T) {
	nodes, cfgs, stops := startThreeNodes(t)
	n1, n2, stop := nodes[0], nodes[1], stops[1]
	old := n2.id.get()
	key := n1.dir.key()
	var files []string
	must(t, filepath.WalkDir(n2.cfg.DataDir, func(path string, d fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, n2.cfg.DataDir+"/")
		if err == nil && d.Type().IsRegular() && !strings.HasPrefix(name, journalDir) && !strings.HasPrefix(name, historyDir) && !strings.HasPrefix(name, "raft/raft.db") && name != "raft/clock" && name != crashloop.File {
			files = append(files, name)
		}
		return err
	}))
	if len(files) < 9 {
		t.Fatalf("the node has %q", files)
	}
	for _, file := range files {
		for how, damage := range damages {
			stop()
			damage(t, n2.dir.path(file))
			n2, stop = restartNode(t, cfgs[1])
			what := file + " " + how
			eventually(t, what+": it is ready", func() bool { return n2.Ready() == nil })
			eventually(t, what+": it votes as before", func() bool {
				store := n2.members.raftStore()
				m, _ := memberOf(n1, "ns2")
				return store != nil && store.Status().Leader != "" && n2.id.get() == old && m.ID == old && m.Voter
			})
			eventually(t, what+": it has the cluster's key", func() bool { return bytes.Equal(n2.dir.key(), key) })
		}
	}
}

// A reserved ID is kept until the join completes, unless it is damaged or the node has already used it.
func TestReservedID(t *testing.T) {
	k := newDataDir(t.TempDir())
	first, err := k.reserveID()
	must(t, err)
	if again, err := k.reserveID(); err != nil || again != first {
		t.Errorf("%s, then %s, %v", first, again, err)
	}
	for _, how := range []string{"empty", "cut off", "missing"} {
		damages[how](t, k.path(nextIDFile))
		if next, err := k.reserveID(); err != nil || next == first || k.readID(nextIDFile) != next {
			t.Errorf("%s: %q, %v", how, next, err)
		}
	}
	id, err := k.reserveID()
	must(t, err)
	authority, err := peer.NewAuthority("c1")
	must(t, err)
	key, csr, err := newKeyAndRequest(id)
	must(t, err)
	cert, err := authority.Issue(csr, id)
	must(t, err)
	must(t, k.saveIdentity(id, "c1", authority.Certificate, cert, key, randomBytes(32)))
	if next, err := k.reserveID(); err != nil || next == id {
		t.Errorf("it would join under the id that it has had: %v", err)
	}
}

// A local drain with a damaged target drains nothing else, and the intact drains stay in force.
func TestDamagedDrain(t *testing.T) {
	dir := t.TempDir()
	g := newTestController(t, dir)
	first, err := g.drain("endpoint/web/a", 0)
	must(t, err)
	_, err = g.drain("endpoint/web/b", 0)
	must(t, err)
	file := filepath.Join(dir, breakGlassDrainsFile)
	text, err := os.ReadFile(file)
	must(t, err)
	must(t, os.WriteFile(file, bytes.Replace(text, []byte("web/b"), []byte("web/c"), 1), 0o600))
	for range 2 { // the second start finds a repaired file
		if got := newTestController(t, dir).Controls(); len(got) != 1 || got[0].Target != first.Target {
			t.Errorf("in force are %+v", got)
		}
	}
	if _, err := os.Stat(file + damagedSuffix); err != nil {
		t.Error(err)
	}
}

// A lone node that has lost Raft's log keeps serving and names the command that repairs it, which works.
func TestAloneWithoutItsLog(t *testing.T) {
	cfg := nodeConfig(t, "ns1")
	n, stop := startNode(t, cfg)
	eventually(t, "it is ready", func() bool { return n.Ready() == nil })
	commitChanges(t, n, 1)
	for _, how := range []string{"missing", "cut off"} {
		stop()
		damages[how](t, n.dir.path(raftDir+"/raft.db"))
		n, stop = restartNode(t, cfg)
		eventually(t, how+": it says what helps", func() bool {
			return strings.Contains(strings.Join(n.Cluster(t.Context()).Critical, "\n"), "meridian recover")
		})
		eventually(t, how+": it answers", func() bool { return n.Ready() == nil })
		stop()
		recoverCluster(t, cfg)
		n, stop = restartNode(t, cfg)
		eventually(t, how+": it takes changes again", func() bool { return n.Ready() == nil && n.leaders.leaderless() == 0 })
		commitChanges(t, n, 1)
	}
}

// A node that has also lost its journal knows no members, and finds them through cluster.join.
func TestWithoutLogAndJournal(t *testing.T) {
	nodes, cfgs, stops := startThreeNodes(t)
	old := nodes[1].id.get()
	stops[1]()
	must(t, os.RemoveAll(nodes[1].dir.path(journalDir)))
	damages["cut off"](t, nodes[1].dir.path(raftDir+"/raft.db"))
	n, _ := restartNode(t, cfgs[1])
	eventually(t, "it votes under another id", rejoinedAs(nodes[0], "ns2", old))
	eventually(t, "it answers", func() bool { return n.Ready() == nil })
}
