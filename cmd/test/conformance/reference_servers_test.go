package conformance

import (
	be "encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// nameserver is a running server whose responses are compared.
type nameserver struct {
	name, addr string
}

// referencePrograms lists the servers that Meridian is compared with, and how to configure and start each.
var referencePrograms = []struct {
	program string
	config  func(dir, host, port string, zones []harness.ZoneText) string
	args    func(dir string) []string
}{
	{"named", namedConfig, func(dir string) []string { return []string{"-g", "-4", "-c", dir + "/conf"} }},
	{"nsd", harness.NSDConfig, func(dir string) []string { return []string{"-d", "-c", dir + "/conf"} }},
	{"knotd", knotConfig, func(dir string) []string { return []string{"-c", dir + "/conf"} }},
}

// startReferenceServers runs BIND, NSD and Knot DNS on loopback with the zones. A server answers SERVFAIL or REFUSED
// for a zone that it rejects. The test is skipped if a server is not installed.
func startReferenceServers(t *testing.T, zones []harness.ZoneText) []nameserver {
	t.Helper()
	var programs []string
	for _, p := range referencePrograms {
		programs = append(programs, harness.RequireProgram(t, p.program))
	}

	var list []nameserver
	for i, p := range referencePrograms {
		dir := t.TempDir()
		for _, z := range zones {
			harness.WriteFile(t, harness.ZoneFile(dir, z), z.Text)
		}

		addr := harness.FreeAddr(t, "127.0.0.1")
		host, port, _ := net.SplitHostPort(addr)

		// readyZone comes last, so a server that answers for it has loaded all the others.
		harness.WriteFile(t, harness.ZoneFile(dir, readyZone), readyZone.Text)
		harness.WriteFile(t, filepath.Join(dir, "conf"), p.config(dir, host, port, append(zones[:len(zones):len(zones)], readyZone)))
		startReferenceServer(t, p.program, addr, programs[i], p.args(dir)...)
		list = append(list, nameserver{p.program, addr})
	}

	return list
}

var readyZone = harness.ZoneText{Name: "ready.invalid", Text: "@ 60 IN SOA ns.invalid. h.invalid. 1 60 60 60 60\n@ 60 IN NS ns.invalid.\n"}

// startReferenceServer runs a server until the test ends, and waits until it has loaded its zones.
func startReferenceServer(t *testing.T, name, addr, program string, args ...string) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}

	cmd := exec.Command(program, args...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		harness.StopProcess(cmd)
		log.Close()
		if t.Failed() {
			text, _ := os.ReadFile(log.Name())
			t.Logf("log of %s:\n%s", name, harness.Tail(text, 1500))
		}
	})

	harness.Eventually(t, 60*time.Second, name+" answers", func() error {
		m, _, err := (&dns.Client{Timeout: time.Second}).Exchange(new(dns.Msg).SetQuestion(readyZone.Name+".", dns.TypeSOA), addr)
		if err == nil && len(m.Answer) == 0 {
			err = fmt.Errorf("it answers %v", m)
		}

		text, _ := os.ReadFile(log.Name())
		if name == "named" && !strings.Contains(string(text), "all zones loaded") && err == nil {
			err = errors.New("it still loads zones")
		}
		if err != nil {
			return fmt.Errorf("%w\n%s", err, harness.Tail(text, 2000))
		}
		return nil
	})
}

func namedConfig(dir, host, port string, zones []harness.ZoneText) string {
	var b strings.Builder
	fmt.Fprintf(&b, `options { directory %q; listen-on port %s { %s; }; listen-on-v6 { none; }; pid-file "pid"; session-keyfile none;
  lock-file none; recursion no; minimal-responses yes; dnssec-validation no; notify no; allow-transfer { none; };
  check-names primary ignore; check-integrity no; check-mx ignore; check-dup-records ignore; zero-no-soa-ttl no; max-records-per-type 0; max-types-per-name 0; querylog no; };
controls { };
`, dir, port, host)

	for _, z := range zones {
		fmt.Fprintf(&b, "zone %q { type primary; file %q; };\n", z.Name, harness.ZoneFile(dir, z))
	}
	return b.String()
}

func knotConfig(dir, host, port string, zones []harness.ZoneText) string {
	var b strings.Builder
	fmt.Fprintf(&b, "server:\n  listen: %s@%s\n  rundir: %s\n  udp-workers: 1\n  tcp-workers: 1\n  background-workers: 1\ndatabase:\n  storage: %s\ntemplate:\n  - id: default\n    journal-content: none\n    zonefile-sync: -1\nzone:\n", host, port, dir, dir)
	for _, z := range zones {
		fmt.Fprintf(&b, "  - domain: %q\n    file: %q\n", z.Name+".", harness.ZoneFile(dir, z))
	}
	return b.String()
}

// exchangeAllUDP sends the packets over UDP, and returns the responses in the same order. A response is nil if three
// tries got none. It overwrites each packet's ID with its index.
func exchangeAllUDP(addr string, packets [][]byte) ([][]byte, error) {
	conn, err := net.Dial("udp", addr)
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	out := make([][]byte, len(packets))
	buf := make([]byte, 65535)
	for start := 0; start < len(packets); start += harness.QueryWindow {
		n := min(harness.QueryWindow, len(packets)-start)
		missing := n
		for try := 0; try < 3 && missing > 0; try++ {
			for i := range n {
				if out[start+i] != nil {
					continue
				}
				p := packets[start+i]
				be.BigEndian.PutUint16(p, uint16(start+i))
				if _, err := conn.Write(p); err != nil {
					return nil, err
				}
			}

			_ = conn.SetReadDeadline(time.Now().Add(2 * time.Second))
			for missing > 0 {
				k, err := conn.Read(buf)
				if err != nil {
					break
				}
				i := int(be.BigEndian.Uint16(buf)-uint16(start)) + start
				if k >= 12 && i < start+n && out[i] == nil {
					out[i] = append([]byte{}, buf[:k]...)
					missing--
				}
			}
		}
	}

	return out, nil
}

// queryAllServers sends the same packets to all servers concurrently, and returns the responses by server and packet.
func queryAllServers(t *testing.T, servers []nameserver, packets [][]byte, exchange func(string, [][]byte) ([][]byte, error)) [][][]byte {
	t.Helper()
	out := make([][][]byte, len(servers))
	var running sync.WaitGroup
	for i, s := range servers {
		running.Go(func() {
			own := make([][]byte, len(packets))
			for j, p := range packets {
				own[j] = append([]byte{}, p...)
			}
			var err error
			if out[i], err = exchange(s.addr, own); err != nil {
				t.Errorf("querying %s: %v", s.name, err)
				out[i] = make([][]byte, len(packets))
			}
		})
	}

	running.Wait()
	return out
}
