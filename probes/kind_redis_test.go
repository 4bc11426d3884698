package probes

import (
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

func redisMonitor(role string, lag time.Duration) monitor.Monitor {
	return monitor.Monitor{Redis: &monitor.RedisCheck{
		Password: &secrets.Ref{Secret: "pw"}, TLS: monitor.TLSDisable, Role: role, MaxLag: units.Duration(lag)}}
}

func startRedis(t *testing.T, more ...string) (port int, stop func()) {
	t.Helper()
	port = peertest.Port(t)
	args := append([]string{"--port", strconv.Itoa(port), "--bind", peertest.Host, "--save", "", "--requirepass", peertest.Password,
		"--masterauth", peertest.Password, "--repl-diskless-sync-delay", "0"}, more...)
	stop = peertest.Start(t, peertest.Command(t, "", peertest.Dir(t, ""), peertest.Program(t, "redis-server"), args...), syscall.SIGTERM)
	peertest.AwaitPort(t, port)
	return port, stop
}

func TestRedis(t *testing.T) {
	primary, stop := startRedis(t)
	replica, _ := startRedis(t, "--replicaof", peertest.Host+" "+strconv.Itoa(primary))
	wantReplica := redisMonitor("replica", 30*time.Second)
	peertest.Await(t, "the replica has its link", func() error {
		if s := probePeer(t, replica, wantReplica); !s.OK {
			return fmt.Errorf("%+v", s)
		}
		return nil
	})

	wantOK(t, probePeer(t, primary, redisMonitor("", 0)))
	wantOK(t, probePeer(t, primary, redisMonitor("primary", 0)))
	wantError(t, probePeer(t, replica, redisMonitor("primary", 0)), "the server is a replica, expected the primary")
	wantError(t, probePeer(t, primary, wantReplica), "the server is a primary, expected a replica")
	wantReplication(t, probePeer(t, primary, redisMonitor("observe", 0)), policy.ReplicationStatus{Role: monitor.RolePrimary})
	wantReplication(t, probePeer(t, replica, redisMonitor("observe", 30*time.Second)), policy.ReplicationStatus{Role: monitor.RoleReplica})
	m := redisMonitor("", 0)
	m.Redis.Password.Secret = "wrong"
	wantError(t, probePeer(t, primary, m), "login failed: wrong user or password (WRONGPASS)")
	m = redisMonitor("", 0)
	m.Redis.Password = nil
	wantError(t, probePeer(t, primary, m), "the server requires a password (NOAUTH)")
	stop()

	for _, lag := range []time.Duration{0, time.Minute} {
		peertest.Await(t, "the link is down", func() error {
			if s := probePeer(t, replica, redisMonitor("replica", lag)); !strings.HasSuffix(s.Error, "it has no link to its primary") {
				return fmt.Errorf("%+v", s)
			}
			return nil
		})
	}
	wantReplication(t, probePeer(t, replica, redisMonitor("observe", time.Minute)), policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true})
}

func TestRedisInvalidResponses(t *testing.T) {
	m := redisMonitor("", 0)
	m.Redis.Password = nil
	for answer, want := range map[string]string{
		"-LOADING Redis is loading the dataset in memory\r\n": "the server is loading its data (LOADING)",
		"-hunter2\r\n":             "the server returned an error",
		"SSH-2.0-hunter2\r\n":      notRedisText,
		"$99999999999\r\nx":        notRedisText,
		"":                         "connection closed before the end of the response; does the server require TLS?",
		strings.Repeat("+", 1<<16): notRedisText,
	} {
		s := probeOnce(t, newTarget(t, serveTCP(t, func(c net.Conn) {
			buf := make([]byte, 64)
			_, _ = c.Read(buf)
			_, _ = io.WriteString(c, answer)
			_ = c.(*net.TCPConn).CloseWrite()
			waitClosed(c)
		}), m))
		wantError(t, s, want)
	}
}
