package probes

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// startSentinels starts n Sentinels that monitor a primary under the name "cache", and returns their addresses.
func startSentinels(t *testing.T, n, primary int) (addresses []string, stop []func()) {
	t.Helper()
	for range n {
		dir, port := peertest.Dir(t, ""), peertest.Port(t)
		file := filepath.Join(dir, "conf")
		text := fmt.Sprintf("port %d\nbind %s\nprotected-mode no\nsentinel monitor cache %s %d 2\nsentinel auth-pass cache %s\n"+
			"sentinel announce-ip "+peertest.Host+"\nsentinel down-after-milliseconds cache 500\nsentinel failover-timeout cache 5000\n", port, peertest.Host, peertest.Host, primary, peertest.Password)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		stop = append(stop, peertest.Start(t, peertest.Command(t, "", dir, peertest.Program(t, "redis-server"), file, "--sentinel"), syscall.SIGTERM))
		peertest.AwaitPort(t, port)
		addresses = append(addresses, peertest.Host+":"+strconv.Itoa(port))
	}

	return addresses, stop
}

// A primary counts as decided while a majority of its Sentinels name it.
func TestRedisSentinels(t *testing.T) {
	primary, kill := startRedis(t)
	replica, _ := startRedis(t, "--replicaof", peertest.Host+" "+strconv.Itoa(primary), "--replica-announce-ip", peertest.Host)
	addresses, stop := startSentinels(t, 3, primary)
	m := redisMonitor("observe", 0)
	m.Redis.Sentinels = &monitor.Sentinels{Master: "cache", Addresses: addresses}
	cluster := clusterID("sentinel cache")
	await := func(port int, want policy.ReplicationStatus) {
		t.Helper()
		peertest.Await(t, "the server's standing", func() error {
			s := probePeer(t, port, m)
			if want.Term != 0 { // a failed election also raises the epoch
				want.Term = max(want.Term, s.Standing.Term)
			}
			if !s.OK || s.Standing != want {
				return fmt.Errorf("%+v, want %+v", s, want)
			}
			return nil
		})
	}
	await(primary, policy.ReplicationStatus{Role: monitor.RolePrimary, Decided: true, Cluster: cluster})
	await(replica, policy.ReplicationStatus{Role: monitor.RoleReplica, Cluster: cluster})
	peertest.Await(t, "the Sentinels know each other and the replica", func() error {
		to := peerTarget(t, primary, m)
		to.Trace = new(Trace)
		for i, a := range addresses {
			_, port, _ := strings.Cut(a, ":")
			n, _ := strconv.Atoi(port)
			to.Check.Host, to.Check.Port = peertest.Host, 0

			r, err := to.dialRedis(t.Context(), n, "", nil, monitor.TLSDisable, "")
			if err != nil {
				return err
			}

			master, err := r.callMap("SENTINEL", "MASTER", "cache")
			r.close()
			if err != nil || master["num-slaves"] != "1" || master["num-other-sentinels"] != "2" {
				return fmt.Errorf("Sentinel %d: %v %v", i, master, err)
			}
		}

		return nil
	})
	kill()
	await(replica, policy.ReplicationStatus{Role: monitor.RolePrimary, Decided: true, Term: 1, Cluster: cluster})

	for _, s := range stop[:2] { // one of three is no majority, but the server is still up
		s()
	}
	await(replica, policy.ReplicationStatus{Role: monitor.RolePrimary, Cluster: cluster})
	to := peerTarget(t, replica, m)
	to.Trace = new(Trace)
	wantOK(t, probeOnce(t, to))
	if want := "primary: not confirmed by a majority of its Sentinels; one of them: connection refused"; to.Trace.Status != want {
		t.Errorf("%q, want %q", to.Trace.Status, want)
	}
	m.Redis.Sentinels = &monitor.Sentinels{Master: "other", Addresses: addresses[2:]}
	to = peerTarget(t, replica, m)
	to.Trace = new(Trace)
	wantOK(t, probeOnce(t, to))
	if want := `primary: not confirmed by a majority of its Sentinels; one of them: the server knows no master "other", or is not a Sentinel`; to.Trace.Status != want {
		t.Errorf("%q, want %q", to.Trace.Status, want)
	}
}

// The Guard applies to Sentinels too, and a Sentinel that hangs does not fail the probe.
func TestSentinelsUnderTheGuard(t *testing.T) {
	primary, _ := startRedis(t)
	m := redisMonitor("observe", 0)
	m.Interval, m.Timeout = units.Duration(2*time.Second), units.Duration(time.Second)

	for address, want := range map[string]string{
		"192.168.7.7":           "refused: 192.168.7.7 is private; add it to probing.allow in the node's configuration",
		serveTCP(t, waitClosed): "one of them: no answer in time",
	} {
		m.Redis.Sentinels = &monitor.Sentinels{Master: "cache", Addresses: []string{address}}
		to := peerTarget(t, primary, m)
		to.Trace = new(Trace)
		if s := probeOnce(t, to); !s.OK || s.Standing.Decided || !strings.HasSuffix(to.Trace.Status, want) {
			t.Errorf("%+v %q, want %q", s, to.Trace.Status, want)
		}
	}
}
