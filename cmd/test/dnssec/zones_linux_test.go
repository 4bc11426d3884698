package dnssec

import (
	"fmt"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// labRecords covers the corner cases of a zone. NEXT stands for another zone of the cluster.
const labRecords = `
@           MX    10 Mail
@           TXT   "v=spf1 mx -all"
mail        A     45.33.21.25
www         TXT   "beside steered records"
a.b.deep    A     45.33.21.26
*.wild      A     45.33.21.27
*.wildalias CNAME www
alias       CNAME WWW
dangling    CNAME gone
cross       CNAME www.NEXT.
old         DNAME wild
_sip._udp   SRV   1 1 5060 WWW
`

const labServices = `
  - {names: [ZONE, www.ZONE, "*.app.ZONE"], ttl: 3, steer: {nearest: [{pool: us-east}, {pool: eu-central}, {pool: ap-southeast}]}}
  - {name: cdn.ZONE, ttl: 3, families: independent, steer: {failover: [{pool: us-east}, {pool: hostname}]}}
  - {name: split.ZONE, ttl: 2, families: independent, steer: {weighted: [{pool: us-east, weight: 1}, {pool: ipv6, weight: 1}, {pool: hostname, weight: 1}]}}
`

var labQuestions = []labQuestion{
	{"", dns.TypeSOA, labData}, {"", dns.TypeMX, labData}, {"", dns.TypeA, labData}, {"", dns.TypeAAAA, labNoData},
	{"", dns.TypeDNSKEY, labEither}, {"", dns.TypeCDS, labEither},
	{"www", dns.TypeA, labData}, {"www", dns.TypeTXT, labData}, {"www", dns.TypeAAAA, labNoData},
	{"#.app", dns.TypeA, labData}, {"#.app", dns.TypeAAAA, labNoData}, {"app", dns.TypeA, labNoData},
	{"cdn", dns.TypeA, labData}, {"cdn", dns.TypeAAAA, labNoData}, {"cdn", dns.TypeTXT, labNoData},
	{"split", dns.TypeA, labEither}, {"split", dns.TypeAAAA, labEither}, {"split", dns.TypeMX, labNoData},
	{"a.b.deep", dns.TypeA, labData}, {"b.deep", dns.TypeA, labNoData}, {"#.b.deep", dns.TypeA, labNoName},
	{"x.#.wild", dns.TypeA, labData}, {"#.wild", dns.TypeMX, labNoData}, {"#.wildalias", dns.TypeA, labData},
	{"alias", dns.TypeA, labData}, {"dangling", dns.TypeA, labNoName}, {"cross", dns.TypeA, labData},
	{"#.old", dns.TypeA, labData}, {"_sip._udp", dns.TypeSRV, labData},
	{"n#", dns.TypeA, labNoName}, {"cdn#", dns.TypeA, labNoName}, {"zz#", dns.TypeA, labNoName},
	{"safe", dns.TypeDS, labData}, {"host.safe", dns.TypeA, labData},
	{"open", dns.TypeDS, labNoData}, {"host.open", dns.TypeA, labUnsigned},
}

// labZones are named after their kind of denial.
var labZones = []string{"nsec.com", "nsec3.com", "compact.com"}

// hostZones serves labZones from the cluster, unsigned, each with a secure and an insecure child.
func (l *lab) hostZones() {
	regions := "regions:\n"
	pools := "pools:\n"
	services := "services:"
	for _, s := range l.sites {
		regions += fmt.Sprintf("  - {name: %s, place: {iata: %s}}\n", s.Name, s.IATA)
		pools += fmt.Sprintf("  - {name: %s, region: %[1]s, monitor: web, endpoints: [{name: a, address: %s}]}\n", s.Name, s.Host)
	}

	pools += "  - {name: ipv6, region: eu-central, endpoints: [{name: a, address: '2a01:4f8::80'}]}\n" +
		"  - {name: hostname, region: eu-central, endpoints: [{name: a, hostname: ns1.nic.com}]}\n"
	var children []harness.ZoneText
	for i, zone := range labZones {
		child := func(name string) string { return labApex(name, 1, labTTL, labChildren) + "host A 45.33.4.80\n" }
		key, ds := l.ldnsKey("safe." + zone)
		children = append(children, harness.ZoneText{Name: "safe." + zone, Text: l.ldnsSign(key, child("safe."+zone))}, harness.ZoneText{Name: "open." + zone, Text: child("open." + zone)})
		records := strings.ReplaceAll(labRecords, "NEXT", labZones[(i+1)%len(labZones)])
		harness.WriteFile(l.T, l.path(zone), labApex(zone, 1, labTTL, labNodes...)+records+labNS("safe", labChildren)+ds+labNS("open", labChildren))
		l.sh("meridian zone import %s", zone)
		services += strings.ReplaceAll(labServices, "ZONE", zone)
		l.servers[zone] = labNodes
	}

	l.startNSD(labChildren, children...)
	monitors := "monitors: [{name: web, http: {port: 80, path: /healthz}, interval: 1s, timeout: 1s, fall: 3, rise: 1}]\n"
	l.Must(l.CallAPI(0, "PUT", "/config", "application/yaml", []byte(regions+monitors+pools+services), nil))
	for _, node := range labNodes {
		l.awaitAddress(node, "www.nsec.com.", func(addr string) bool { return addr != "" })
	}
	l.publishParent(labParents...)
}

// awaitAddress waits until a server's address for a name, or "" for none, is acceptable.
func (l *lab) awaitAddress(host, name string, acceptable func(string) bool) {
	l.T.Helper()
	harness.Eventually(l.T, labTimeout, "the address of "+name, func() error {
		m, err := l.exchange(host, new(dns.Msg).SetQuestion(name, dns.TypeA))
		if err != nil {
			return err
		}

		addr := ""
		if n := len(m.Answer); n > 0 {
			addr = dns.Field(m.Answer[n-1], 1)
		}
		if !acceptable(addr) {
			return fmt.Errorf("%s answers %q", host, addr)
		}
		return nil
	})
}

// The flags that point commands at the lab, and shorten their waits.
const (
	labSignFlags  = " --resolver " + labResolver + " --check-every 500ms --margin 2s"
	labCheckFlags = " --resolver " + labResolver + " --trust-anchor root.key"
)

// runForEachZone runs a meridian command for each of labZones, in place of ZONE. DENIAL stands for the zone's kind of
// denial.
func (l *lab) runForEachZone(command string) {
	l.T.Helper()
	l.T.Log(time.Now().Format(time.TimeOnly), command)
	for _, zone := range labZones {
		l.sh("meridian %s", strings.NewReplacer("ZONE", zone, "DENIAL", strings.TrimSuffix(zone, ".com")).Replace(command))
	}
}

// signingStatus holds the fields of a zone's DNSSEC status that the tests read.
type signingStatus struct {
	State, Step, Waiting string
	DS                   []string
	Keys, Foreign        []struct{ Tag int }
}

func (l *lab) signingStatusOf(zone string) (s signingStatus) {
	l.T.Helper()
	harness.Eventually(l.T, labTimeout, "the status of "+zone, func() error { return l.CallAPI(0, "GET", "/zones/"+zone+"/dnssec", "", nil, &s) })
	return s
}

// driveToState acts as the registrar until the zones are in the given state: it publishes DS records as soon as
// Meridian asks for them. inStep, if set, is called once in each step of the first zone.
func (l *lab) driveToState(zones []string, state string, inStep func()) {
	l.T.Helper()
	last := ""
	harness.Eventually(l.T, labTimeout, "the zones are "+state, func() (err error) {
		for i, zone := range zones {
			s := l.signingStatusOf(zone)
			if s.State != state {
				err = fmt.Errorf("%s: %+v", zone, s)
			}

			if step := s.State + " " + s.Step; i == 0 && step != last && s.State != state {
				l.T.Log(time.Now().Format(time.TimeOnly), zone, step)
				last = step
				if inStep != nil {
					inStep()
				}
			}

			if ds := strings.Join(s.DS, "\n"); ds != l.ds[zone] && (ds != "" || s.Step == "remove-ds") {
				l.ds[zone] = ds
				l.publishParent(labParents...)
			}
		}

		return err
	})
}
