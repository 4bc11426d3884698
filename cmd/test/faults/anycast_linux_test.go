package faults

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// anycastRoutes maps the addresses in deploy/anycast/anycast.env to the routes that the router must learn.
var anycastRoutes = map[string]string{"203.0.113.53": "203.0.113.0/24", "2001:db8:53::53": "2001:db8:53::/48"}

// routerConfig is the other end of deploy/anycast/bird.conf. It has BIRD's default timers.
const routerConfig = `log stderr all;
router id 198.51.100.1;
protocol device {}
protocol kernel { ipv4 { export all; }; }
protocol kernel { ipv6 { export all; }; }
protocol bgp { local as 64496; neighbor 198.51.100.53 as 64500; ipv4 { import all; export none; }; }
protocol bgp { local as 64496; neighbor 2001:db8:1::53 as 64500; ipv6 { import all; export none; }; }
`

// anycastSite is a machine that runs the recipe, and the router to which it announces its routes.
type anycastSite struct {
	t               *testing.T
	machine, router *harness.Namespace
	checker         *exec.Cmd
	dir             string // holds the files of each BIRD, named after the last part of its address
}

// newAnycastSite connects the two namespaces, and starts BIRD in both.
func newAnycastSite(t *testing.T) *anycastSite {
	bird, ok := harness.FindProgram("bird")
	if !ok {
		t.Skip("bird is not installed (Debian: apt-get install bird2)")
	}
	if _, ok := harness.FindProgram("dig"); !ok {
		t.Skip("dig is not installed (Debian: apt-get install bind9-dnsutils)")
	}

	s := &anycastSite{t: t, dir: t.TempDir(), machine: harness.NewNamespace(t, "anycast"), router: harness.NewNamespace(t, "router")}
	for addr := range anycastRoutes {
		s.machine.AddAddress(addr, "lo")
	}

	s.machine.MustRun("ip", "link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", s.router.Name)
	for _, end := range []struct {
		ns           *harness.Namespace
		host, config string
	}{{s.machine, "53", harness.ReadRepoFile(t, "deploy/anycast/bird.conf")}, {s.router, "1", routerConfig}} {
		end.ns.MustRun("ip", "address", "add", "198.51.100."+end.host+"/24", "dev", "eth0")
		end.ns.MustRun("ip", "address", "add", "2001:db8:1::"+end.host+"/64", "dev", "eth0", "nodad")
		end.ns.MustRun("ip", "link", "set", "eth0", "up")
		file := filepath.Join(s.dir, end.host)
		harness.WriteFile(t, file, end.config)
		end.ns.Start(nil, bird, "-f", "-c", file, "-s", file+".ctl", "-P", file+".pid")
	}
	t.Cleanup(s.killChecker)
	return s
}

// startChecker runs the recipe's script with the recipe's settings.
func (s *anycastSite) startChecker() {
	s.checker = s.machine.Command("sh", "-c", "set -a; . ./anycast.env; exec ./meridian-anycast")
	s.checker.Dir = filepath.Join(harness.Root, "deploy", "anycast")
	s.checker.Stdout = os.Stdout
	s.checker.Stderr = os.Stderr

	if err := s.checker.Start(); err != nil {
		s.t.Fatal(err)
	}
}

func (s *anycastSite) killChecker() {
	if s.checker != nil {
		_ = s.checker.Process.Kill() // it may have exited
		_ = s.checker.Wait()
	}
}

// hasRoutes returns nil if the router's kernel has all the routes, or none of them if want is false.
func (s *anycastSite) hasRoutes(want bool) error {
	out, err := s.router.Command("ip", "route", "show", "table", "all", "proto", "bird").CombinedOutput()
	for _, route := range anycastRoutes {
		if err != nil || strings.Contains(string(out), route) != want {
			return fmt.Errorf("route %s: want %v, but the router has %q (%v)", route, want, out, err)
		}
	}
	return nil
}

// answers returns nil if the node answers at every anycast address when it is asked from a namespace.
func (s *anycastSite) answers(from *harness.Namespace) error {
	for addr := range anycastRoutes {
		conn, err := from.Dial("udp", "["+addr+"]:53")
		if err != nil {
			return err
		}
		r, _, err := (&dns.Client{Timeout: 5 * time.Second}).ExchangeWithConn(new(dns.Msg).SetQuestion("ns.example.com.", dns.TypeA), &dns.Conn{Conn: conn})
		conn.Close()
		if err != nil || len(r.Answer) != 1 {
			return fmt.Errorf("%s responds %v: %v", addr, r, err)
		}
	}

	return nil
}

// served returns nil if queries from the router get answers.
func (s *anycastSite) served() error {
	if err := s.hasRoutes(true); err != nil {
		return err
	}
	return s.answers(s.router)
}

func (s *anycastSite) gone() error { return s.hasRoutes(false) }

// await waits until a condition holds, and logs how long that took.
func (s *anycastSite) await(what string, holds func() error) {
	s.t.Helper()
	began := time.Now()
	harness.Eventually(s.t, time.Minute, what, holds)
	s.t.Logf("%4.1f s until %s", time.Since(began).Seconds(), what)
}

// keeps checks that a condition holds for longer than it takes to announce or to withdraw the routes.
func (s *anycastSite) keeps(what string, holds func() error) {
	s.t.Helper()
	tick := time.NewTicker(250 * time.Millisecond)
	defer tick.Stop()
	for range 48 {
		if err := holds(); err != nil {
			s.t.Fatalf("%q does not keep holding: %v", what, err)
		}
		<-tick.C
	}
}

// TestAnycast runs the files in deploy/anycast as they are, and judges them by a router's routes and queries.
func TestAnycast(t *testing.T) {
	tier.Long(t, "waits for a real router after each of many faults")
	s, c := newAnycastSite(t), harness.NewCluster(t)
	c.Nodes = c.Nodes[:2]
	c.Client = &http.Client{Transport: &http.Transport{DialContext: s.machine.DialContext}}
	node := c.Nodes[0]
	config, err := os.ReadFile(node.ConfigFile)
	c.Must(err)
	harness.WriteFile(t, node.ConfigFile, strings.Replace(string(config), node.DNSAddr, node.DNSAddr+`", "203.0.113.53:53", "[2001:db8:53::53]:53`, 1))
	for i, p := range c.Nodes {
		p.NS = s.machine
		c.Start(i)
	}
	s.await("the cluster has two voters", func() error { return c.CheckVoters(2) })
	setRecord := func(text string) error {
		return c.PutZone(harness.ZoneText{Name: "example.com", Text: "$TTL 300\n@ SOA ns hostmaster 1 3600 600 86400 60\n@ NS ns\nns A 203.0.113.53\nanycast-check TXT " + text + "\n"})
	}
	signal := func(cmd *exec.Cmd, sig syscall.Signal) { c.Must(cmd.Process.Signal(sig)) }

	s.startChecker()
	s.keeps("a node without the zone is not announced", s.gone)
	c.Must(setRecord("ok"))
	s.await("a node with the record is announced", s.served)
	c.Must(setRecord("wrong"))
	s.await("a wrong answer withdraws the routes", s.gone)
	c.Must(setRecord("ok"))
	s.await("they are back", s.served)

	c.Nodes[1].Kill()
	s.keeps("losing the majority withdraws nothing", s.served)
	if setRecord("wrong") == nil {
		t.Fatal("the cluster still has a majority")
	}
	s.keeps("nor does island mode", s.served)

	signal(node.Cmd, syscall.SIGSTOP)
	s.await("a hung node's routes are gone", s.gone)
	signal(node.Cmd, syscall.SIGCONT)
	s.await("they are back", s.served)
	node.Kill()
	s.await("a dead node's routes are gone", s.gone)
	c.Start(0)
	s.await("they are back after a restart without a majority", s.served)

	signal(s.checker, syscall.SIGSTOP)
	s.await("a hung checker's routes are gone", s.gone)
	signal(s.checker, syscall.SIGCONT)
	s.await("they are back", s.served)
	s.killChecker()
	s.await("a killed checker's routes are gone", s.gone)
	s.startChecker()
	s.await("they are back", s.served)

	// systemd stops the node only when the checker has exited.
	signal(s.checker, syscall.SIGTERM)
	s.await("a planned stop withdraws the routes", s.gone)
	if stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", s.checker.Process.Pid)); err != nil || strings.Contains(string(stat), ") Z ") {
		t.Errorf("the checker exited before the routes were gone: %s (%v)", stat, err)
	}
	c.Must(s.checker.Wait())
	c.Must(s.gone())
	c.Must(s.answers(s.machine))
	s.startChecker()
	s.await("they are back", s.served)

	// To the router, a hung BIRD looks like a dead machine whose link is still up.
	text, err := os.ReadFile(filepath.Join(s.dir, "53.pid"))
	c.Must(err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	c.Must(err)
	c.Must(syscall.Kill(pid, syscall.SIGSTOP))
	s.await("a hung BIRD's routes are gone", s.gone)
	c.Must(syscall.Kill(pid, syscall.SIGCONT))
}
