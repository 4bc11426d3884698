package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sys/unix"
)

// fakeSystemd supervises one node as systemd does under the unit: it passes sockets in, receives notifications, and
// stores descriptors.
type manager struct {
	t      *testing.T
	notify *net.UnixConn
	main   int        // the service's main process
	ready  bool       // READY=1 has arrived
	kept   []*os.File // the file descriptor store
}

func newManager(t *testing.T) *manager {
	t.Helper()
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(t.TempDir(), "notify"), Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	m := &manager{t: t, notify: conn}
	t.Cleanup(func() {
		conn.Close()
		closeFiles(m.kept)
		if m.main != 0 {
			_ = syscall.Kill(m.main, syscall.SIGKILL)
		}
	})
	return m
}

func closeFiles(list []*os.File) {
	for _, f := range list {
		f.Close()
	}
}

// start runs a node with the sockets of a .socket unit and the stored ones.
func (m *manager) start(c *cluster, p *process, listening ...*os.File) {
	m.t.Helper()
	file, err := binary()
	if err != nil {
		m.t.Fatal(err)
	}
	if p.log == nil {
		if p.log, err = os.Create(filepath.Join(c.dir, p.name+".log")); err != nil {
			m.t.Fatal(err)
		}
	}
	files := slices.Concat(listening, m.kept)
	cmd := exec.Command("sh", "-c", `LISTEN_PID=$$ exec "$0" serve --config "$1"`, file, p.config)
	cmd.ExtraFiles = files
	cmd.Env = append(os.Environ(), "MERIDIAN_TOKEN="+token, "NOTIFY_SOCKET="+m.notify.LocalAddr().String(), "LISTEN_FDS="+strconv.Itoa(len(files)))
	cmd.Stdout, cmd.Stderr = p.log, p.log
	if err := cmd.Start(); err != nil {
		m.t.Fatal(err)
	}
	go func() { _ = cmd.Wait() }()
	m.main, m.ready = cmd.Process.Pid, false
}

// receiveUntil processes notifications until done returns true.
func (m *manager) hear(what string, enough func() bool) {
	m.t.Helper()
	m.notify.SetReadDeadline(time.Now().Add(30 * time.Second))
	for !enough() {
		text, rights := make([]byte, 4096), make([]byte, 4096)
		n, r, _, _, err := m.notify.ReadMsgUnix(text, rights)
		if err != nil {
			m.t.Fatalf("%s: %v", what, err)
		}
		said := map[string]string{}
		for _, l := range strings.Split(string(text[:n]), "\n") {
			key, value, _ := strings.Cut(l, "=")
			said[key] = value
		}
		if pid, err := strconv.Atoi(said["MAINPID"]); err == nil {
			m.main = pid
		}
		m.ready = m.ready || said["READY"] == "1"
		if said["FDSTOREREMOVE"] == "1" {
			closeFiles(m.kept)
			m.kept = nil
		}
		messages, err := unix.ParseSocketControlMessage(rights[:r])
		if err != nil {
			m.t.Fatal(err)
		}
		for _, c := range messages {
			list, err := unix.ParseUnixRights(&c)
			if err != nil {
				m.t.Fatal(err)
			}
			for _, fd := range list {
				m.kept = append(m.kept, os.NewFile(uintptr(fd), said["FDNAME"]))
			}
		}
	}
}

// awaitExit calls trigger, and waits for a process to exit. The process need not be a child of this one.
func ended(t *testing.T, pid int, then func()) {
	t.Helper()
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	then()
	if n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 30_000); n != 1 {
		t.Fatalf("process %d goes on: %v", pid, err)
	}
}

// Under the unit, a node takes over open sockets, reloads, and loses no query during a restart.
func TestSystemdKeepsTheSockets(t *testing.T) {
	c := newCluster(t)
	p := c.nodes[0]
	ask := func(network string) *dns.Conn {
		conn, err := net.Dial(network, p.dns)
		c.must(err)
		asked := &dns.Conn{Conn: conn}
		c.must(asked.WriteMsg(new(dns.Msg).SetQuestion("example.com.", dns.TypeSOA)))
		return asked
	}
	answered := func(what string, list ...*dns.Conn) {
		t.Helper()
		for _, conn := range list {
			conn.SetReadDeadline(time.Now().Add(30 * time.Second))
			if _, err := conn.ReadMsg(); err != nil {
				t.Errorf("%s, over %s: %v", what, conn.LocalAddr().Network(), err)
			}
			conn.Close()
		}
	}

	tcp, err := net.Listen("tcp", p.dns)
	c.must(err)
	udp, err := net.ListenPacket("udp", p.dns)
	c.must(err)
	var unit []*os.File
	for _, s := range []interface{ File() (*os.File, error) }{tcp.(*net.TCPListener), udp.(*net.UDPConn)} {
		f, err := s.File()
		c.must(err)
		unit = append(unit, f)
	}
	tcp.Close()
	udp.Close()

	m := newManager(t)
	early := []*dns.Conn{ask("udp"), ask("tcp")}
	m.start(c, p, unit...)
	answered("asked before the start", early...)
	m.hear("the node is ready, and hands over its sockets", func() bool { return m.ready && len(m.kept) > 1 })
	closeFiles(unit)

	before := m.main
	ended(t, before, func() { c.must(syscall.Kill(before, syscall.SIGUSR2)) })
	m.hear("another process is the service", func() bool { return m.main != before && len(m.kept) > 1 })
	answered("after a reload", ask("udp"), ask("tcp"))

	ended(t, m.main, func() { c.must(syscall.Kill(m.main, syscall.SIGTERM)) })
	early = []*dns.Conn{ask("udp"), ask("tcp")}
	m.start(c, p)
	answered("asked while nothing ran", early...)
	m.hear("the node is ready", func() bool { return m.ready && len(m.kept) > 1 })

	ended(t, m.main, func() { c.must(syscall.Kill(m.main, syscall.SIGTERM)) })
	c.must(os.WriteFile(p.config, []byte(fmt.Sprintf("node: %s\nnoSuchKey: 1\n", p.name)), 0o600))
	m.start(c, p)
	m.hear("a node that does not start leaves no queries waiting", func() bool { return len(m.kept) == 0 })
	m.main = 0
}
