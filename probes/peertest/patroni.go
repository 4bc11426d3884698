package peertest

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Patroni is a cluster of three PostgreSQL servers that Patroni manages through etcd.
// Each member has an address of its own, and all have the same ports.
type Patroni struct {
	Members   []*Member // pg1, pg2 and pg3; pg1 is the first primary
	Port, API int       // of PostgreSQL and of Patroni's REST API
}

// Member is a machine of the cluster: Patroni and its PostgreSQL server.
type Member struct {
	PG
	Name    string
	cluster *Patroni
	patroni *exec.Cmd
}

// patroniHosts lists the addresses of the Patroni members.
var patroniHosts = []string{"127.69.8.1", "127.69.8.2", "127.69.8.3"}

// StartPatroni starts a cluster and waits until it replicates. A synchronous cluster promotes only members that have
// every acknowledged write.
func StartPatroni(t testing.TB, synchronous bool) *Patroni {
	t.Helper()
	return StartPatroniAt(t, patroniHosts, CommonPort(t, patroniHosts), CommonPort(t, patroniHosts), synchronous)
}

// StartPatroniAt is like StartPatroni, but takes the members' addresses and the ports of PostgreSQL and the REST API.
func StartPatroniAt(t testing.TB, hosts []string, port, api int, synchronous bool) *Patroni {
	t.Helper()
	bin := filepath.Dir(Program(t, "initdb", "/usr/lib/postgresql/*/bin"))
	program, etcd := Program(t, "patroni"), Program(t, "etcd")

	client, peer := Port(t), Port(t)
	clientURL, dir := fmt.Sprintf("http://%s:%d", Host, client), Dir(t, "postgres")
	peerURL := fmt.Sprintf("http://%s:%d", Host, peer)
	Start(t, Command(t, "postgres", dir, etcd, "--data-dir", filepath.Join(dir, "etcd"), "--listen-client-urls", clientURL, "--advertise-client-urls", clientURL,
		"--listen-peer-urls", peerURL, "--initial-advertise-peer-urls", peerURL, "--initial-cluster", "default="+peerURL, "--log-level", "error"), syscall.SIGKILL)
	AwaitPort(t, client)

	p := &Patroni{Port: port, API: api}
	for i, host := range hosts {
		m := &Member{Name: "pg" + strconv.Itoa(i+1), cluster: p}
		m.PG = PG{Host: host, Port: p.Port, dir: filepath.Join(Dir(t, "postgres"), "data"), bin: bin}
		p.Members = append(p.Members, m)
		config := fmt.Sprintf(patroniConfig, m.Name, host, p.API, p.Port, client, m.dir, bin, Password, synchronous, filepath.Dir(m.dir), Host)
		if err := os.WriteFile(m.config(), []byte(config), 0o644); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(m.Kill)
	}
	for i, m := range p.Members {
		m.run(t, program)
		if i == 0 { // the first to start becomes the primary
			Await(t, "waiting for the first member", func() error {
				_, err := os.Stat(m.dir)
				return err
			})
		}
	}
	p.AwaitPrimary(t, p.Members[0])
	for _, m := range p.Members[1:] {
		m.AwaitReplica(t)
	}
	return p
}

// patroniConfig is the format of a member's configuration. Its timings are the shortest that work: ttl must be at least
// loop_wait plus twice retry_timeout.
const patroniConfig = `scope: peers
name: %[1]s
restapi: {listen: "%[2]s:%[3]d", connect_address: "%[2]s:%[3]d"}
etcd3: {host: "%[11]s:%[5]d"}
bootstrap:
  dcs:
    ttl: 5
    loop_wait: 1
    retry_timeout: 2
    synchronous_mode: %[9]t
    postgresql: {parameters: {wal_keep_size: 64MB, max_wal_senders: 8}}
  initdb: [{encoding: UTF8}, {locale: C}, no-sync]
postgresql:
  listen: "%[2]s:%[4]d"
  connect_address: "%[2]s:%[4]d"
  data_dir: %[6]s
  bin_dir: %[7]s
  pgpass: %[10]s/pgpass
  authentication: {superuser: {username: postgres, password: %[8]s}, replication: {username: replicator, password: %[8]s}}
  remove_data_directory_on_diverged_timelines: true
  basebackup: [checkpoint: fast, no-sync]
  pg_hba: [local all all trust, host all all all scram-sha-256, host replication all all scram-sha-256]
  parameters: {unix_socket_directories: %[10]s, fsync: "off", full_page_writes: "off", shared_buffers: 16MB, max_connections: 50}
`

// config returns the path of the member's patroni.yaml.
func (m *Member) config() string { return filepath.Join(filepath.Dir(m.dir), "patroni.yaml") }

// run starts the member's Patroni process without waiting for it to be ready.
func (m *Member) run(t testing.TB, program string) {
	t.Helper()
	m.patroni = Command(t, "postgres", filepath.Dir(m.dir), program, m.config())
	m.patroni.Env = []string{"PATH=/usr/bin:/bin", "LC_ALL=C", "HOME=" + filepath.Dir(m.dir)}
	m.Stop = Start(t, m.patroni, syscall.SIGKILL)
}

// Kill ends Patroni and PostgreSQL at once, as when the machine dies.
func (m *Member) Kill() {
	m.KillPatroni()
	signalAll(processTree(postmasterPID(m.dir)), syscall.SIGKILL)
}

// KillPatroni kills Patroni but not PostgreSQL, so a primary keeps accepting writes and nothing demotes it.
func (m *Member) KillPatroni() {
	if m.Stop != nil {
		m.Stop()
	}
}

// Revive starts Patroni again, and with it the server if that is down.
func (m *Member) Revive(t testing.TB) { m.run(t, Program(t, "patroni")) }

// Freeze suspends all of the member's processes, so that it accepts connections but never responds.
func (m *Member) Freeze() { signalAll(m.processes(), syscall.SIGSTOP) }

// Thaw resumes the processes that Freeze suspended.
func (m *Member) Thaw() { signalAll(m.processes(), syscall.SIGCONT) }

// processes returns the IDs of the member's Patroni and PostgreSQL processes and their descendants.
func (m *Member) processes() []int {
	return append(processTree(m.patroni.Process.Pid), processTree(postmasterPID(m.dir))...)
}

// Lag stops or resumes a replica's replay, while it keeps receiving WAL. It suspends the recovery process, because
// Patroni resumes a replay that is paused by SQL.
func (m *Member) Lag(t testing.TB, on bool) {
	t.Helper()
	signal := syscall.SIGCONT
	if on {
		signal = syscall.SIGSTOP
	}

	found := false
	for _, pid := range processTree(postmasterPID(m.dir)) {
		title, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		if strings.Contains(string(title), "startup recovering") {
			found = syscall.Kill(pid, signal) == nil
		}
	}

	if !found {
		t.Fatalf("%s applies nothing: it is no replica", m.Name)
	}
}

var patroniClient = &http.Client{Timeout: 2 * time.Second}

// Status returns the HTTP status of a path of Patroni's REST API, or 0 if the request fails.
func (m *Member) Status(path string) int {
	res, err := patroniClient.Get(m.url(path))
	if err != nil {
		return 0
	}
	res.Body.Close()
	return res.StatusCode
}

// url returns the URL of path in the member's Patroni API.
func (m *Member) url(path string) string {
	return fmt.Sprintf("http://%s:%d%s", m.Host, m.cluster.API, path)
}

// Primary returns the member that Patroni reports as the writable leader, or nil.
func (p *Patroni) Primary() *Member {
	for _, m := range p.Members {
		if m.Status("/primary") == http.StatusOK {
			return m
		}
	}
	return nil
}

// AwaitPrimary waits until want, or any member if want is nil, is the writable leader, and returns it.
func (p *Patroni) AwaitPrimary(t testing.TB, want *Member) *Member {
	t.Helper()
	var got *Member
	Await(t, "waiting for a primary", func() error {
		got = p.Primary()
		if got == nil || (want != nil && got != want) {
			return errors.New("there is none")
		}
		recovering, err := got.Try(t, "SELECT pg_is_in_recovery()")
		if err == nil && recovering != "f" {
			err = errors.New(got.Name + " is still being promoted")
		}
		return err
	})
	return got
}

// AwaitNewPrimary waits until a member other than old is the writable leader, and returns it.
func (p *Patroni) AwaitNewPrimary(t testing.TB, old *Member) *Member {
	t.Helper()
	var now *Member
	Await(t, "waiting for another primary than "+old.Name, func() error {
		for _, m := range p.Members {
			if m == old || m.Status("/primary") != http.StatusOK {
				continue
			}
			now = m
			got, err := m.Try(t, "SELECT pg_is_in_recovery()")
			if err == nil && got != "f" {
				err = errors.New(m.Name + " is still being promoted")
			}
			return err
		}

		return errors.New("there is none")
	})
	return now
}

// AwaitAll waits until one member is the primary and all others replicate.
func (p *Patroni) AwaitAll(t testing.TB) (primary *Member, replicas []*Member) {
	t.Helper()
	Await(t, "waiting for a primary and its replicas", func() error {
		primary, replicas = nil, nil
		for _, m := range p.Members {
			if m.Status("/primary") == http.StatusOK {
				primary = m
			} else if m.Status("/replica") == http.StatusOK {
				replicas = append(replicas, m)
			}
		}

		if primary == nil || len(replicas) != len(p.Members)-1 {
			return fmt.Errorf("the primary is %v, with %d replicas", primary != nil, len(replicas))
		}
		return primary.checkReplicasReady()
	})
	return primary, replicas
}

// checkReplicasReady returns an error unless the primary's Patroni would hand over to any other member. After a
// switchover, a replica passes its own health check seconds before the primary sees it on the new timeline.
func (m *Member) checkReplicasReady() error {
	res, err := patroniClient.Get(m.url("/cluster"))
	if err != nil {
		return err
	}
	defer res.Body.Close()

	var cluster struct {
		Members []struct {
			State    string
			Timeline int
			Lag      any
		}
	}
	if err := json.NewDecoder(res.Body).Decode(&cluster); err != nil {
		return err
	}

	ready := 0
	for _, other := range cluster.Members {
		if (other.State == "running" || other.State == "streaming") && other.Lag != "unknown" && other.Timeline == cluster.Members[0].Timeline {
			ready++
		}
	}

	if ready != len(m.cluster.Members) {
		return fmt.Errorf("%s sees %+v", m.Name, cluster.Members)
	}
	return nil
}

// AwaitReplica waits until a member streams from the primary.
func (m *Member) AwaitReplica(t testing.TB) {
	t.Helper()
	Await(t, "waiting for "+m.Name+" to replicate", func() error {
		if m.Status("/replica") != http.StatusOK {
			return errors.New("Patroni does not say that it is a replica")
		}
		got, err := m.Try(t, "SELECT coalesce((SELECT status FROM pg_stat_wal_receiver), '')")
		if err == nil && got != "streaming" {
			err = errors.New("its receiver is " + strconv.Quote(got))
		}
		return err
	})
}

// Switchover moves leadership between two members, as `patronictl switchover` does, and waits until Patroni has
// finished.
func (p *Patroni) Switchover(t testing.TB, from, to *Member) {
	t.Helper()
	body, _ := json.Marshal(map[string]string{"leader": from.Name, "candidate": to.Name})
	res, err := http.Post(from.url("/switchover"), "application/json", strings.NewReader(string(body)))
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()

	text, _ := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		t.Fatalf("switchover from %s to %s: %s: %s", from.Name, to.Name, res.Status, text)
	}
}

// Configure merges a JSON object into the cluster's dynamic configuration.
func (p *Patroni) Configure(t testing.TB, patch string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPatch, p.Members[0].url("/config"), strings.NewReader(patch))
	if err != nil {
		t.Fatal(err)
	}

	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}

	res.Body.Close()
	if res.StatusCode != http.StatusOK {
		t.Fatalf("configuring %s: %s", patch, res.Status)
	}
}

// Tag adds tags, given as a YAML mapping, to a member that has none. They take effect a moment later.
func (m *Member) Tag(t testing.TB, tags string) {
	t.Helper()
	config, err := os.ReadFile(m.config())
	if err == nil {
		err = os.WriteFile(m.config(), append(config, "tags: "+tags+"\n"...), 0o644)
	}
	if err == nil {
		err = m.patroni.Process.Signal(syscall.SIGHUP)
	}
	if err != nil {
		t.Fatal(err)
	}
}
