package peertest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"
)

// The nameservers, by the names of their programs.
const (
	BIND     = "named"
	Knot     = "knotd"
	NSD      = "nsd"
	PowerDNS = "pdns_server"
)

// Nameservers lists the programs of all supported nameservers.
var Nameservers = []string{BIND, Knot, NSD, PowerDNS}

// Key is an HMAC-SHA-256 TSIG key.
type Key struct {
	Name   string // without the final dot
	Secret string // base64
}

// Zone is a zone of a Nameserver. Set Text for a primary, or Primary for a secondary.
type Zone struct {
	Name    string   // without the final dot
	Text    string   // master file
	Primary string   // address and port to transfer from
	TLSName string   // transfer over TLS from a primary with this name (BIND and NSD)
	Notify  []string // addresses and ports
	Catalog bool     // a secondary also transfers the catalog's members (not NSD)
	Updates bool     // accept dynamic updates (BIND and Knot DNS)
	Signed  bool     // sign the zone (BIND and Knot DNS)
	Extra   string   // more lines for the zone's block (not PowerDNS)
}

// Nameserver is BIND, Knot DNS, NSD or PowerDNS on 127.0.0.1. It contacts only the addresses that its zones name.
type Nameserver struct {
	Program, Dir  string
	Addr, TLSAddr string

	Key               *Key   // signs all outgoing messages, and is required for transfers and updates
	CertFile, KeyFile string // serve TLS at TLSAddr (BIND and NSD)
	CAFile            string // verifies primaries with a TLSName
	Extra             string // more lines for the end of the configuration
	Zones             []Zone

	t    testing.TB
	path string
	cmd  *exec.Cmd
	stop func()
}

// NewNameserver picks a nameserver's addresses. Set its fields, then call Start.
func NewNameserver(t testing.TB, program string) *Nameserver {
	t.Helper()
	return &Nameserver{Program: program, path: Program(t, program), Dir: Dir(t, ""), Addr: dnsAddr(t), TLSAddr: dnsAddr(t), t: t}
}

// dnsAddr returns a free address. BIND listens only on addresses of interfaces, so not on Host.
func dnsAddr(t testing.TB) string { return Addr(t, "127.0.0.1") }

// Start adds zones, starts the server and waits for its primary zones. After Stop, it starts again with its files.
func (n *Nameserver) Start(zones ...Zone) {
	n.t.Helper()
	n.Zones = append(n.Zones, zones...)
	for _, z := range zones {
		if z.Text != "" {
			n.write(z.Name+".zone", z.Text)
		}
	}

	args := n.configure()
	if n.Program == PowerDNS {
		n.fillDatabase(zones)
	}

	n.cmd = Command(n.t, "", n.Dir, n.path, args...)
	n.stop = Start(n.t, n.cmd, syscall.SIGTERM)
	Await(n.t, n.Program+" answers", func() error {
		_, err := n.querySOA("ready.invalid")
		return err
	})

	for _, z := range n.Zones {
		if z.Text != "" {
			Await(n.t, n.Program+" loads "+z.Name, func() error {
				_, err := n.Serial(z.Name)
				return err
			})
		}
	}
}

// Stop ends the server.
func (n *Nameserver) Stop() { n.stop() }

// Wipe removes the zones and files of a stopped server, as if its disk had been replaced.
func (n *Nameserver) Wipe() { n.Dir, n.Zones = Dir(n.t, ""), nil }

// Pid returns the server's process ID.
func (n *Nameserver) Pid() int { return n.cmd.Process.Pid }

// Log returns the server's log since it started.
func (n *Nameserver) Log() string {
	text, _ := os.ReadFile(n.cmd.Stdout.(*os.File).Name()) // empty if it cannot be read
	return string(text)
}

// Load replaces a primary zone and waits until it is served. All but PowerDNS then offer the difference by IXFR.
func (n *Nameserver) Load(zone, text string) {
	n.t.Helper()
	first, _ := dns.NewZoneParser(strings.NewReader(text), zone+".", "").Next()
	soa, ok := first.(*dns.SOA)
	if !ok {
		n.t.Fatalf("zone %s does not start with an SOA record", zone)
	}

	n.write(zone+".zone", text)
	switch n.Program {
	case PowerDNS:
		n.Run("pdnsutil", "--config-dir=.", "load-zone", zone, zone+".zone")
		n.Run("pdns_control", "--config-dir=.", "notify", zone)
	case Knot:
		n.Run("knotc", "-c", "conf", "zone-reload", zone)
	case NSD:
		n.Run("nsd-control", "-c", "conf", "reload", zone)
	default:
		if err := n.cmd.Process.Signal(syscall.SIGHUP); err != nil {
			n.t.Fatal(err)
		}
	}
	n.AwaitSerial(zone, soa.Serial)
}

// Run runs one of the server's tools in its directory.
func (n *Nameserver) Run(program string, args ...string) string {
	n.t.Helper()
	return Run(n.t, Command(n.t, "", n.Dir, Program(n.t, program), args...))
}

// write replaces a file. It gets a later timestamp than before, because servers skip files that look unchanged.
func (n *Nameserver) write(name, text string) {
	n.t.Helper()
	file := filepath.Join(n.Dir, name)
	old, _ := os.Stat(file) // nil for a new file
	err := os.WriteFile(file, []byte(text), 0o600)
	if err == nil && old != nil {
		at := time.Unix(max(old.ModTime().Unix(), time.Now().Unix())+1, 0)
		err = os.Chtimes(file, at, at)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *Nameserver) querySOA(zone string) (*dns.Msg, error) {
	client := dns.Client{Timeout: time.Second}
	m, _, err := client.Exchange(new(dns.Msg).SetQuestion(zone+".", dns.TypeSOA), n.Addr)
	return m, err
}

// Serial queries the server for a zone's serial.
func (n *Nameserver) Serial(zone string) (uint32, error) {
	m, err := n.querySOA(zone)
	if err != nil {
		return 0, err
	}

	for _, rr := range m.Answer {
		if soa, ok := rr.(*dns.SOA); ok {
			return soa.Serial, nil
		}
	}
	return 0, fmt.Errorf("no SOA record: %s", dns.RcodeToString[m.Rcode])
}

// AwaitSerial waits until the server has a zone at this serial or a later one.
func (n *Nameserver) AwaitSerial(zone string, want uint32) {
	n.t.Helper()
	Await(n.t, fmt.Sprintf("%s has serial %d of %s", n.Program, want, zone), func() error {
		got, err := n.Serial(zone)
		if err == nil && int32(got-want) < 0 {
			err = fmt.Errorf("it has %d", got)
		}
		return err
	})
}

// Transfer fetches a zone by AXFR. It returns the records as sorted text, the SOA record once. key may be nil.
func Transfer(addr, zone string, key *Key) ([]string, error) {
	request := new(dns.Msg).SetAxfr(zone + ".")
	transfer := dns.Transfer{ReadTimeout: time.Minute}
	if key != nil {
		transfer.TsigSecret = map[string]string{key.Name + ".": key.Secret}
		request.SetTsig(key.Name+".", dns.HmacSHA256, 300, time.Now().Unix())
	}

	envelopes, err := transfer.In(request, addr)
	if err != nil {
		return nil, err
	}

	var records []string
	for e := range envelopes {
		if e.Error != nil {
			return nil, e.Error
		}
		for _, rr := range e.RR {
			records = append(records, rr.String())
		}
	}

	slices.Sort(records)
	return slices.Compact(records), nil
}
