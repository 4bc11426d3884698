package released

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// newCurrentNode prepares a node of this version for a fixture's data. The servers that failed in the recording pass
// their probes here, so only their stored verdicts can keep them out of the answers.
func newCurrentNode(t *testing.T, f *fixture) *node {
	t.Helper()
	const host = "127.0.0.1"
	return newNode(t, f.Credentials.Admin, nodeSettings{host: host, resolver: serveDNS(t, host, refuse), repaired: true})
}

// TestReleasedDataOpens tries the three ways to each release's data at once, because they mostly wait.
func TestReleasedDataOpens(t *testing.T) {
	tier.Gate(t)
	forEachRelease(t, func(t *testing.T, f *fixture) {
		var all sync.WaitGroup
		run := func(name string, way func(*node, *fixture)) {
			all.Go(func() {
				t.Run(name, func(t *testing.T) {
					n := newCurrentNode(t, f)
					way(n, f)
					n.useKeys(f.Credentials)
				})
			})
		}

		run("directory", openDirectory)
		run("raft-log", openRaftLog)
		if f.Level >= feature.Restore {
			run("backup", restoreBackup)
		}
		all.Wait()
	})
}

// openDirectory starts a node on the data directory, and again on what it has made of it.
func openDirectory(n *node, f *fixture) {
	f.unpackData(n.t, n.DataDir)
	n.start(f.AtKill.Index)
	n.compare("after the start", f.AtKill, f.Credentials, fromDirectory)

	n.awaitLevel(f.Level)
	n.compare("at the new level", f.AtKill, f.Credentials, fromDirectory)

	n.Kill()
	n.start(f.AtKill.Index)
	n.compare("after a restart", f.AtKill, f.Credentials, fromDirectory)
}

// openRaftLog starts a node on the data directory without the journal, so that it reads every change from Raft's files.
func openRaftLog(n *node, f *fixture) {
	f.unpackData(n.t, n.DataDir)
	must(n.t, os.RemoveAll(filepath.Join(n.DataDir, "journal")))
	n.start(f.AtKill.Index)

	n.awaitLevel(f.Level)
	n.compare("without the journal", f.AtKill, f.Credentials, fromDirectory)
}

// restoreBackup restores the backup into a new cluster, which has nothing but the passphrase.
func restoreBackup(n *node, f *fixture) {
	n.start(1)
	reply := n.call(http.MethodPost, "/restore", string(f.files[backupFile]), "Content-Type: application/octet-stream", "X-Passphrase: "+f.Credentials.Passphrase)
	n.awaitPublished(decode[struct{ Index uint64 }](n.t, reply).Index)
	n.compare("after the restore", f.AtBackup, f.Credentials, fromBackup)
}

// useKeys checks with new writes that the node can unseal each secret and TSIG key.
func (n *node) useKeys(c credentials) {
	n.t.Helper()
	var sent sync.Map // the credentials that the receiver has got
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		sent.Store(r.Header.Get("Authorization"), true)
	}))
	defer receiver.Close()

	for name, value := range c.Secrets {
		path := "/notifications/uses-" + name
		n.call(http.MethodPut, path, fmt.Sprintf(`{"name": "uses-%s", "alertmanager": {"url": %q, "authorization": {"secret": %[1]q}}}`, name, receiver.URL))
		delivery := n.call(http.MethodPost, path+"/test", "")
		if _, ok := sent.Load(value); !ok {
			n.t.Errorf("a receiver that uses the secret %s has not got its value: %s", name, delivery)
		}
	}

	for part, secret := range c.TSIG {
		n.update(part, secret, "new")
	}
}
