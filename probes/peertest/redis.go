package peertest

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// Sentinels is a Redis primary with two replicas, and three Sentinels that monitor them.
type Sentinels struct {
	name      string
	Members   []*Redis
	Addresses []string // of the Sentinels
	Port      int      // of Redis, the same for all members
}

// Redis is one server of a Sentinels group.
type Redis struct {
	Name, Host string
	Port       int
	config     string
	stop       func()
}

var redisHosts = []string{"127.69.10.1", "127.69.10.2", "127.69.10.3"}

// StartRedis starts a group with the given master name. The Sentinels fail over when the primary is silent for 3 s.
func StartRedis(t testing.TB, name string) *Sentinels {
	t.Helper()
	return StartRedisAt(t, name, redisHosts, CommonPort(t, redisHosts), CommonPort(t, redisHosts))
}

// StartRedisAt is like StartRedis, but takes the members' addresses and the ports of Redis and the Sentinels.
func StartRedisAt(t testing.TB, name string, hosts []string, port, sentinelPort int) *Sentinels {
	t.Helper()
	Program(t, "redis-server")
	sentinel := Program(t, "redis-sentinel")
	s := &Sentinels{name: name, Port: port}

	write := func(file, text string) string {
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return file
	}

	for i, host := range hosts {
		dir := Dir(t, "")
		text := fmt.Sprintf("bind %[1]s\nport %[2]d\ndir %[3]s\nsave \"\"\nrequirepass %[4]s\nmasterauth %[4]s\nrepl-diskless-sync-delay 0\nrepl-ping-replica-period 1\nreplica-announce-ip %[1]s\n", host, s.Port, dir, Password)
		if i > 0 {
			text += fmt.Sprintf("replicaof %s %d\n", hosts[0], s.Port)
		}
		r := &Redis{Name: "redis" + strconv.Itoa(i+1), Host: host, Port: s.Port, config: write(filepath.Join(dir, "conf"), text)}
		r.Revive(t)
		s.Members = append(s.Members, r)
	}

	for _, r := range s.Members[1:] {
		r.AwaitLink(t)
	}

	for _, host := range hosts {
		dir := Dir(t, "")
		file := write(filepath.Join(dir, "conf"), fmt.Sprintf("bind %[1]s\nport %[2]d\ndir %[3]s\nrequirepass %[6]s\nsentinel announce-ip %[1]s\nsentinel sentinel-pass %[6]s\nsentinel monitor %[7]s %[4]s %[5]d 2\n"+
			"sentinel auth-pass %[7]s %[6]s\nsentinel down-after-milliseconds %[7]s 3000\nsentinel failover-timeout %[7]s 6000\n", host, sentinelPort, dir, hosts[0], s.Port, Password, name))
		Start(t, Command(t, "", dir, sentinel, file), syscall.SIGKILL)
		s.Addresses = append(s.Addresses, net.JoinHostPort(host, strconv.Itoa(sentinelPort)))
	}

	Await(t, "waiting for the Sentinels to know all of the group", func() error {
		for _, address := range s.Addresses {
			got, err := redisCLI(t, address, "SENTINEL", "MASTER", name)
			if err != nil {
				return err
			}
			if !strings.Contains(got, "num-other-sentinels\n2\n") || !strings.Contains(got, "num-slaves\n2\n") {
				return errors.New(got)
			}
		}
		return nil
	})
	return s
}

// redisCLI runs redis-cli against the server at address and returns its output.
func redisCLI(t testing.TB, address string, args ...string) (string, error) {
	host, port, _ := net.SplitHostPort(address)
	out, err := exec.Command(Program(t, "redis-cli"), append([]string{"-e", "--no-auth-warning", "-a", Password, "-h", host, "-p", port}, args...)...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%v at %s: %w: %s", args, address, err, out)
	}
	return string(out), err
}

// Try sends a command and returns the reply.
func (r *Redis) Try(t testing.TB, args ...string) (string, error) {
	t.Helper()
	got, err := redisCLI(t, net.JoinHostPort(r.Host, strconv.Itoa(r.Port)), args...)
	return strings.TrimSpace(got), err
}

// Primary returns the member that the first Sentinel considers the primary.
func (s *Sentinels) Primary(t testing.TB) *Redis {
	t.Helper()
	got, err := redisCLI(t, s.Addresses[0], "SENTINEL", "GET-MASTER-ADDR-BY-NAME", s.name)
	if err != nil {
		t.Fatal(err)
	}

	for _, r := range s.Members {
		if strings.HasPrefix(got, r.Host+"\n") {
			return r
		}
	}

	t.Fatalf("the Sentinels name %q, who is none of the group", got)
	return nil
}

// Switchover makes the Sentinels promote a replica, and returns it once they name it. They abort if a member returned
// less than about ten seconds ago.
func (s *Sentinels) Switchover(t testing.TB) *Redis {
	t.Helper()
	old := s.Primary(t)
	if _, err := redisCLI(t, s.Addresses[0], "SENTINEL", "FAILOVER", s.name); err != nil {
		t.Fatal(err)
	}
	return s.AwaitNewPrimary(t, old)
}

// AwaitNewPrimary waits until the Sentinels name a primary other than old, and returns it.
func (s *Sentinels) AwaitNewPrimary(t testing.TB, old *Redis) *Redis {
	t.Helper()
	var now *Redis
	Await(t, "waiting for another primary", func() error {
		now = s.Primary(t)
		if now == old {
			return errors.New(old.Name + " still is")
		}
		return nil
	})
	return now
}

// AwaitLink waits until a replica has its link to the primary.
func (r *Redis) AwaitLink(t testing.TB) {
	t.Helper()
	Await(t, "waiting for "+r.Name+" to replicate", func() error {
		got, err := r.Try(t, "INFO", "replication")
		if err == nil && !strings.Contains(got, "master_link_status:up") {
			err = errors.New(got)
		}
		return err
	})
}

// Kill ends the server with SIGKILL.
func (r *Redis) Kill() { r.stop() }

// Revive restarts a killed server from its configuration file, which the Sentinels keep up to date.
func (r *Redis) Revive(t testing.TB) {
	t.Helper()
	r.stop = Start(t, Command(t, "", filepath.Dir(r.config), Program(t, "redis-server"), r.config), syscall.SIGKILL)
}
