package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/web/api"
)

var rekeySteps = []string{"members", "distribute", "switch", "reseal"}

// A node's disk is copied, the node is evicted, and the cluster rekeys under queries, with a drain and a failover
// meanwhile. No query fails, and the copy gets nothing afterwards.
func TestRekey(t *testing.T) {
	t.Parallel()
	run := func(name string, fault func(*rekeyLab), steps ...string) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testRekey(t, fault, slices.Clone(steps))
		})
	}

	run("plain", (*rekeyLab).holdUntilClientsMove, rekeySteps[0])
	run("leader killed in every step", (*rekeyLab).killLeader, rekeySteps...)
	if !tier.IsLong() {
		return
	}

	for _, step := range rekeySteps {
		run("leader killed in "+step, (*rekeyLab).killLeader, step)
		run("all restarted in "+step, func(l *rekeyLab) { l.restart(0, 1, 2) }, step)
	}
}

func testRekey(t *testing.T, fault func(*rekeyLab), steps []string) {
	l := newRekeyLab(t)
	disk := l.copyDisk()
	l.startQueries()

	l.must("cluster", "remove", l.lost.Name, "--evict", "--dry-run") // if it removed the node, the next line would fail
	l.remove(l.lost.Name, "--evict")
	harness.Eventually(t, time.Minute, "the evicted node stops serving", func() error {
		_, err := harness.ReadFileContaining(l.lost.Log.Name(), "no longer serves DNS")
		return err
	})

	// A step may pass unseen, as while a node restarts. It then gets its fault in another rekey.
	var result rekeyOutput
	for round := 1; len(steps) > 0; round++ {
		if round > 10 {
			t.Fatalf("the steps %v were never seen", steps)
		}

		result = l.rekey(func(step string) {
			if i := slices.Index(steps, step); i >= 0 {
				t.Logf("rekey %d is in the step %s", round, step)
				steps = slices.Delete(steps, i, i+1)
				fault(l)
				l.validate()
			}
		})
		l.awaitMembers()
	}

	l.awaitClientsMoved()
	disk.assertShutOut(l, result)

	// A restarted node has only the new key with which to unseal the zone's key and the probes' secret.
	l.restart(0, 1, 2)
	l.Regions[1].Heal(t)
	harness.Eventually(t, time.Minute, "the failed region is served again", func() error { return l.checkServed(1, true) })
	l.awaitProbes()
	l.validate()

	for _, p := range l.all.Nodes {
		if bytes.Contains(l.read(p.Log.Name()), []byte("cannot be decrypted")) {
			t.Errorf("%s was unable to decrypt a value at some time", p.Name)
		}
	}
}

// rekeyOutput is what meridian cluster rekey -o json prints.
type rekeyOutput struct {
	api.RekeyStatus
	Token string
}

// rekey runs the command with the token that it replaces, and calls during with each step that it sees.
func (l *rekeyLab) rekey(during func(step string)) (result rekeyOutput) {
	var stdout []byte
	var stderr bytes.Buffer
	exited := make(chan error, 1)

	go func() {
		var err error
		_ = harness.Poll(time.Minute, func() error {
			stderr.Reset()
			cmd := l.command("cluster", "rekey", "--yes", "-o", "json", "--token", l.bootstrap)
			cmd.Stderr = &stderr

			if stdout, err = cmd.Output(); len(stdout) == 0 {
				return err // without a new token, nothing has begun
			}
			return nil
		})
		exited <- err
	}()

	harness.Eventually(l.T, 5*time.Minute, "the command ends", func() error {
		var status api.RekeyStatus
		err := l.CallAPI(0, http.MethodGet, "/cluster/rekey", "", nil, &status)
		if status.Running {
			l.moving.Do(l.moveClients)
			during(status.Step)
		}

		if len(exited) == 0 {
			return fmt.Errorf("step %s waits for %v; error %v", status.Step, status.Pending, err)
		}
		return nil
	})

	if err := <-exited; err != nil {
		l.T.Fatalf("cluster rekey: %v\n%s", err, &stderr)
	}

	l.Must(json.Unmarshal(stdout, &result))
	l.bootstrap = result.Token
	return result
}

// moveClients drains the first region in the background, and fails the second.
func (l *rekeyLab) moveClients() {
	l.Regions[1].Fail(l.T)
	l.background.Go(func() {
		for l.command("drain", "region/"+l.Regions[0].Name, "--reason", "test", "--no-wait").Run() != nil && l.T.Context().Err() == nil {
			l.T.Log("repeating the drain")
		}
	})
}

func (l *rekeyLab) awaitClientsMoved() {
	harness.Eventually(l.T, time.Minute, "the drain", func() error { return l.checkServed(0, false) })
	harness.Eventually(l.T, time.Minute, "the failover", func() error { return l.checkServed(1, false) })
}

// holdUntilClientsMove pauses the agent, for which the leader waits for some seconds.
func (l *rekeyLab) holdUntilClientsMove() {
	l.Must(l.agent.Cmd.Process.Signal(syscall.SIGSTOP))
	l.awaitClientsMoved()
	l.Must(l.agent.Cmd.Process.Signal(syscall.SIGCONT))
}

func (l *rekeyLab) killLeader() { l.restart(l.Leader()) }
