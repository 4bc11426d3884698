package e2e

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

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// fakeSystemd supervises one node as systemd does under the unit: it passes sockets in, receives notifications, and
// stores descriptors.
type fakeSystemd struct {
	t       *testing.T
	notify  *net.UnixConn
	mainPID int        // the service's main process
	ready   bool       // READY=1 has arrived
	stored  []*os.File // the file descriptor store
}

func newFakeSystemd(t *testing.T) *fakeSystemd {
	t.Helper()
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(t.TempDir(), "notify"), Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}

	m := &fakeSystemd{t: t, notify: conn}
	t.Cleanup(func() {
		conn.Close()
		closeFiles(m.stored)
		if m.mainPID != 0 {
			_ = syscall.Kill(m.mainPID, syscall.SIGKILL)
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
func (m *fakeSystemd) start(c *harness.Cluster, p *harness.Process, listening ...*os.File) {
	m.t.Helper()
	file, err := harness.Binary()
	if err != nil {
		m.t.Fatal(err)
	}

	if p.Log == nil {
		p.CreateLog(m.t, c.Dir)
	}

	files := slices.Concat(listening, m.stored)
	cmd := exec.Command("sh", "-c", `LISTEN_PID=$$ exec "$0" serve --config "$1"`, file, p.ConfigFile)
	cmd.ExtraFiles = files
	cmd.Env = append(os.Environ(), "MERIDIAN_TOKEN="+harness.AdminToken, "NOTIFY_SOCKET="+m.notify.LocalAddr().String(), "LISTEN_FDS="+strconv.Itoa(len(files)))
	cmd.Stdout, cmd.Stderr = p.Log, p.Log

	if err := cmd.Start(); err != nil {
		m.t.Fatal(err)
	}

	go func() { _ = cmd.Wait() }()
	m.mainPID, m.ready = cmd.Process.Pid, false
}

// receiveUntil processes notifications until done returns true.
func (m *fakeSystemd) receiveUntil(what string, done func() bool) {
	m.t.Helper()
	m.notify.SetReadDeadline(time.Now().Add(30 * time.Second))
	for !done() {
		text, rights := make([]byte, 4096), make([]byte, 4096)
		n, r, _, _, err := m.notify.ReadMsgUnix(text, rights)
		if err != nil {
			m.t.Fatalf("reading the notify socket while waiting for %q: %v", what, err)
		}

		fields := map[string]string{}
		for l := range strings.SplitSeq(string(text[:n]), "\n") {
			key, value, _ := strings.Cut(l, "=")
			fields[key] = value
		}

		if pid, err := strconv.Atoi(fields["MAINPID"]); err == nil {
			m.mainPID = pid
		}

		m.ready = m.ready || fields["READY"] == "1"
		if fields["FDSTOREREMOVE"] == "1" {
			closeFiles(m.stored)
			m.stored = nil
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
				m.stored = append(m.stored, os.NewFile(uintptr(fd), fields["FDNAME"]))
			}
		}
	}
}

// awaitExit calls trigger, and waits for a process to exit. The process need not be a child of this one.
func awaitExit(t *testing.T, pid int, trigger func()) {
	t.Helper()
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)

	trigger()
	harness.Eventually(t, 30*time.Second, "the process exits", func() error {
		if n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 1000); n != 1 { // a signal may interrupt it
			return fmt.Errorf("process %d is still running: %v", pid, err)
		}
		return nil
	})
}

// Under the unit, a node takes over open sockets, reloads, and loses no query during a restart.
func TestSystemdKeepsTheSockets(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	p := c.Nodes[0]
	ask := func(network string) *dns.Conn {
		conn, err := net.Dial(network, p.DNSAddr)
		c.Must(err)
		asked := &dns.Conn{Conn: conn}
		c.Must(asked.WriteMsg(new(dns.Msg).SetQuestion("example.com.", dns.TypeSOA)))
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

	tcp, err := net.Listen("tcp", p.DNSAddr)
	c.Must(err)
	udp, err := net.ListenPacket("udp", p.DNSAddr)
	c.Must(err)
	var unit []*os.File
	for _, s := range []interface{ File() (*os.File, error) }{tcp.(*net.TCPListener), udp.(*net.UDPConn)} {
		f, err := s.File()
		c.Must(err)
		unit = append(unit, f)
	}
	tcp.Close()
	udp.Close()

	m := newFakeSystemd(t)
	early := []*dns.Conn{ask("udp"), ask("tcp")}
	m.start(c, p, unit...)
	answered("asked before the start", early...)
	m.receiveUntil("the node is ready, and hands over its sockets", func() bool { return m.ready && len(m.stored) > 1 })
	closeFiles(unit)

	for _, signal := range []syscall.Signal{syscall.SIGUSR2, syscall.SIGHUP} {
		before := m.mainPID
		awaitExit(t, before, func() { c.Must(syscall.Kill(before, signal)) })
		m.receiveUntil("another process is the service", func() bool { return m.mainPID != before && len(m.stored) > 1 })
		answered("after a reload", ask("udp"), ask("tcp"))
	}

	awaitExit(t, m.mainPID, func() { c.Must(syscall.Kill(m.mainPID, syscall.SIGTERM)) })
	early = []*dns.Conn{ask("udp"), ask("tcp")}
	m.start(c, p)
	answered("asked while nothing ran", early...)
	m.receiveUntil("the node is ready", func() bool { return m.ready && len(m.stored) > 1 })

	awaitExit(t, m.mainPID, func() { c.Must(syscall.Kill(m.mainPID, syscall.SIGTERM)) })
	c.Must(os.WriteFile(p.ConfigFile, []byte(fmt.Sprintf("node: %s\nnoSuchKey: 1\n", p.Name)), 0o600))
	m.start(c, p)
	m.receiveUntil("a node that does not start leaves no queries waiting", func() bool { return len(m.stored) == 0 })
	m.mainPID = 0
}
