package peertest

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// Password is the password of every database user that this package creates, including postgres.
const Password = "peer-password"

// PG is a running PostgreSQL server.
type PG struct {
	Host string
	Port int
	Stop func() // stops the server at once; also called when the test ends
	dir  string
	bin  string
	more []string
}

// Postgres starts a PostgreSQL primary on a free port of Host.
func Postgres(t testing.TB) *PG {
	t.Helper()
	return PostgresAt(t, Host, 0)
}

// PostgresAt starts a PostgreSQL primary on host and port, or on a free port if port is 0. The options in more are
// passed to postgres, also for its replicas.
func PostgresAt(t testing.TB, host string, port int, more ...string) *PG {
	t.Helper()
	bin := filepath.Dir(Program(t, "initdb", "/usr/lib/postgresql/*/bin"))
	p := &PG{Host: host, Port: port, dir: filepath.Join(Dir(t, "postgres"), "data"), bin: bin, more: more}
	password := PrivateFile(t, "postgres", Password)
	Run(t, p.command(t, "initdb", "-D", p.dir, "-U", "postgres", "--auth=scram-sha-256", "--pwfile="+password, "--no-sync", "--locale=C", "-E", "UTF8"))
	p.start(t)
	return p
}

// Replica starts a server that streams from this one.
func (p *PG) Replica(t testing.TB) *PG {
	t.Helper()
	return p.ReplicaAt(t, Host, 0)
}

// ReplicaAt is like Replica, but takes a host, a port and options to add to the primary's.
func (p *PG) ReplicaAt(t testing.TB, host string, port int, more ...string) *PG {
	t.Helper()
	r := &PG{Host: host, Port: port, dir: filepath.Join(Dir(t, "postgres"), "data"), bin: p.bin, more: append(p.more[:len(p.more):len(p.more)], more...)}
	Run(t, p.command(t, "pg_basebackup", "-D", r.dir, "-h", p.Host, "-p", strconv.Itoa(p.Port), "-U", "postgres", "-R", "-X", "stream", "-c", "fast", "--no-sync"))
	r.start(t)

	Await(t, "waiting for replication", func() error {
		if got := r.Query(t, "SELECT coalesce((SELECT status FROM pg_stat_wal_receiver), '')"); got != "streaming" {
			return errors.New(got)
		}
		return nil
	})
	return r
}

// Promote makes a replica a primary.
func (p *PG) Promote(t testing.TB) {
	t.Helper()
	Run(t, p.command(t, "pg_ctl", "promote", "-D", p.dir, "-w"))
}

// Query runs SQL as postgres and returns its output. An error fails the test.
func (p *PG) Query(t testing.TB, sql string) string {
	t.Helper()
	got, err := p.Try(t, sql)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

// Try is like Query, but returns errors.
func (p *PG) Try(t testing.TB, sql string) (string, error) {
	t.Helper()
	out, err := p.command(t, "psql", "-XAtq", "-h", p.Host, "-p", strconv.Itoa(p.Port), "-U", "postgres", "-d", "postgres", "-c", sql).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", sql, err, out)
	}
	return strings.TrimSpace(string(out)), nil
}

// Write creates a file that only the server's user can read, as PostgreSQL requires for keys.
func (p *PG) Write(t testing.TB, file, text string) {
	t.Helper()
	cmd := Command(t, "postgres", filepath.Dir(p.dir), "/bin/sh", "-c", `umask 077; cat >"$1"`, "sh", file)
	cmd.Stdin = strings.NewReader(text)
	Run(t, cmd)
}

// Restart starts a stopped server with its old port and role.
func (p *PG) Restart(t testing.TB) { p.start(t) }

// start starts the server, on a free port if it has none, and waits until it is ready.
func (p *PG) start(t testing.TB) {
	t.Helper()
	if p.Port == 0 {
		p.Port = Port(t)
	}

	socket := filepath.Dir(p.dir)
	args := []string{"-D", p.dir, "-h", p.Host, "-p", strconv.Itoa(p.Port), "-k", socket,
		"-c", "fsync=off", "-c", "full_page_writes=off", "-c", "wal_level=replica", "-c", "hot_standby=on", "-c", "max_wal_senders=4"}
	p.Stop = Start(t, p.command(t, "postgres", append(args, p.more...)...), syscall.SIGINT)
	Await(t, fmt.Sprintf("waiting for PostgreSQL at port %d", p.Port), func() error {
		return p.command(t, "pg_isready", "-q", "-h", p.Host, "-p", strconv.Itoa(p.Port)).Run()
	})
}

// command returns a command that runs one of PostgreSQL's programs as the user postgres.
func (p *PG) command(t testing.TB, program string, args ...string) *exec.Cmd {
	cmd := Command(t, "postgres", filepath.Dir(p.dir), filepath.Join(p.bin, program), args...)
	cmd.Env = []string{"PATH=/usr/bin:/bin", "LC_ALL=C", "PGPASSWORD=" + Password, "HOME=" + filepath.Dir(p.dir), "PGCONNECT_TIMEOUT=3"}
	return cmd
}
