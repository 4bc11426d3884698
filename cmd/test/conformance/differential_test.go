package conformance

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// envUint returns the number in an environment variable, or otherwise if it is unset.
func envUint(t *testing.T, variable string, otherwise uint64) uint64 {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return otherwise
	}

	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s=%q, want an unsigned integer: %v", variable, text, err)
	}
	return n
}

// TestDifferential sends the same queries about random zones to a real node, BIND, NSD and Knot DNS. The node must give
// the response that two of the other three agree on (M-10). MERIDIAN_DIFF_SEED and MERIDIAN_DIFF_ZONES select other and
// more zones.
func TestDifferential(t *testing.T) {
	seed, n := envUint(t, "MERIDIAN_DIFF_SEED", 1), int(envUint(t, "MERIDIAN_DIFF_ZONES", 60))
	for name, related := range map[string]int{"apart": 0, "related": 30} {
		t.Run(name, func(t *testing.T) {
			zones := generateZones(seed, n, related)
			d := newDifferential(t, zones)
			r := rand.New(rand.NewPCG(seed, 1))
			var questions, some []zoneQuestion
			for i, z := range zones {
				for _, q := range questionsOf(r, i, z) {
					questions = append(questions, q)
					if r.IntN(20) == 0 {
						some = append(some, q)
					}
				}
			}

			d.compare(questions, false)
			d.compare(some, true)
			t.Logf("seed %d: %d zones, %d loaded by all, %d questions, %d without a majority, %d across zones, %d differ", seed, n, d.loaded, d.questions, d.noMajority, d.crossZone, d.wrong)
			for k, n := range d.classes {
				t.Logf("%s: %d", k, n)
			}
		})
	}
}

// differential compares Meridian's responses with those of the reference servers, and counts the outcomes.
type differential struct {
	t       *testing.T
	zones   []harness.ZoneText
	servers []nameserver // Meridian is the first
	loads   [][]bool
	usable  []bool // by zone: Meridian loaded it, and all servers loaded its related zones

	loaded, questions, noMajority, crossZone, wrong int
	classes                                         map[string]int
}

// newDifferential starts all servers with the zones. It fails the test if Meridian and the majority disagree on whether
// a zone is valid.
func newDifferential(t *testing.T, zones []harness.ZoneText) *differential {
	t.Helper()
	d := &differential{t: t, zones: zones, classes: map[string]int{}}
	peers := startReferenceServers(t, zones)
	c := harness.StartSingleNode(t)
	refused := map[int]error{}
	for i, z := range zones {
		if err := c.PutZone(z); err != nil {
			refused[i] = err
		}
	}

	d.servers = append([]nameserver{{"meridian", c.Nodes[0].DNSAddr}}, peers...)
	var ask [][]byte
	for _, z := range zones {
		ask = append(ask, harness.PackQuery(t, z.Name+".", dns.TypeSOA, false))
	}

	got := queryAllServers(t, d.servers, ask, exchangeAllUDP)
	for i, z := range zones {
		l := make([]bool, len(d.servers))
		accepted, all := 0, true
		for j := range d.servers {
			_, m := summarize(got[j][i])
			l[j] = m != nil && m.Rcode == dns.RcodeSuccess && len(m.Answer) == 1 && strings.EqualFold(m.Answer[0].Header().Name, z.Name+".")
			all = all && l[j]
			if j > 0 && l[j] {
				accepted++
			}
		}

		d.loads = append(d.loads, l)
		if all {
			d.loaded++
		}
		if majority := accepted*2 > len(peers); l[0] != majority && len(d.relatedZones(i)) == 0 {
			t.Errorf("loaded by %v: meridian, named, nsd, knotd (%v)\n%s", l, refused[i], z.Text)
		}
	}

	for i, l := range d.loads {
		d.usable = append(d.usable, l[0] && (len(d.relatedZones(i)) == 0 || !slices.Contains(l, false)) && !slices.ContainsFunc(d.relatedZones(i), func(j int) bool { return slices.Contains(d.loads[j], false) }))
	}
	return d
}

// relatedZones returns the indexes of the zones above and below a zone.
func (d *differential) relatedZones(at int) (list []int) {
	own := d.zones[at].Name + "."
	for i, z := range d.zones {
		if i != at && (dns.IsSubDomain(own, z.Name+".") || dns.IsSubDomain(z.Name+".", own)) {
			list = append(list, i)
		}
	}
	return list
}

// zoneOf returns the closest zone that contains name, or "".
func (d *differential) zoneOf(name string) string {
	for n := strings.ToLower(name); n != "."; n = parentOf(n) {
		if slices.ContainsFunc(d.zones, func(z harness.ZoneText) bool { return z.Name+"." == n }) {
			return n
		}
	}
	return ""
}

// crossesZones reports whether a CNAME chain in m leads from one zone to another. A DS record at an apex belongs to the
// parent zone.
func (d *differential) crossesZones(m *dns.Msg) bool {
	return m != nil && slices.ContainsFunc(m.Answer, func(rr dns.RR) bool {
		c, ok := rr.(*dns.CNAME)
		apex := func(name string) bool { return d.zoneOf(name) == strings.ToLower(name) }
		return ok && (d.zoneOf(c.Hdr.Name) != d.zoneOf(c.Target) || (m.Question[0].Qtype == dns.TypeDS && (apex(c.Hdr.Name) || apex(c.Target))))
	})
}

// ignoreSizeDifferences clears the expectations where only message size explains a difference. Meridian compresses
// names better, so a response may fit that the majority truncates. It also sets TC on a referral whose glue does not
// fit, as RFC 9471 demands and, of the three, only Knot DNS does.
func ignoreSizeDifferences(own responseSummary, parts *[4]*string) {
	if parts[0] == nil {
		return
	}
	header, cut := strings.CutSuffix(*parts[0], "tc=true")
	referral := *parts[0] == "NOERROR aa=false tc=false" && own.header == "NOERROR aa=false tc=true"
	if (cut && own.header == header+"tc=false") || referral {
		*parts = [4]*string{}
	}
}

// expectAnswerPrefix returns the expectations for an answer that crosses zones. BIND and Knot DNS stop at the end of
// the first zone, so Meridian's answer need only contain their records.
func expectAnswerPrefix(own responseSummary, answer *string) (parts [4]*string) {
	if answer == nil {
		return parts
	}

	has := strings.Split(own.answer, "\n")
	for line := range strings.SplitSeq(*answer, "\n") {
		if line != "" && !slices.Contains(has, line) {
			parts[1] = answer
		}
	}
	return parts
}

// withoutDuplicates removes the records that NSD and Knot DNS repeat when an alias leads to itself (RFC 2181 section 5
// asks servers not to).
func withoutDuplicates(lines string) string {
	return strings.Join(slices.Compact(strings.Split(lines, "\n")), "\n")
}

// compare queries all servers, and fails the test where Meridian differs from the majority of those that loaded the
// zone.
func (d *differential) compare(questions []zoneQuestion, tcp bool) {
	d.t.Helper()
	how := exchangeAllUDP
	if tcp {
		how = harness.ExchangeAllTCP
	}

	packets := make([][]byte, len(questions))
	for i, q := range questions {
		packets[i] = harness.PackQuery(d.t, q.name, q.typ, i%2 == 0)
	}

	got := queryAllServers(d.t, d.servers, packets, how)
	for i, q := range questions {
		if !d.usable[q.zone] {
			continue
		}

		d.questions++
		var peers []responseSummary
		for j := 1; j < len(d.servers); j++ {
			if d.loads[q.zone][j] {
				v, _ := summarize(got[j][i])
				v.answer = withoutDuplicates(v.answer)
				peers = append(peers, v)
			}
		}

		if len(peers) < 2 {
			continue
		}

		own, m := summarize(got[0][i])
		parts := majority(peers)
		if parts[0] == nil || parts[1] == nil || parts[2] == nil || parts[3] == nil {
			d.noMajority++
		}
		if d.crossesZones(m) {
			d.crossZone++
			parts = expectAnswerPrefix(own, parts[1])
		}

		ignoreSizeDifferences(own, &parts)
		list := own.differingParts(parts)
		if len(list) == 0 {
			continue
		}

		d.wrong++
		class := fmt.Sprintf("%s: %s", strings.Join(list, "+"), own.header)
		if parts[0] != nil {
			class += ", not " + *parts[0]
		}

		d.classes[class]++
		if d.classes[class] <= int(envUint(d.t, "MERIDIAN_DIFF_SHOW", 10)) {
			var all strings.Builder
			for j, s := range d.servers {
				v, _ := summarize(got[j][i])
				fmt.Fprintf(&all, "%s: %s\n  answer %q\n  authority %q\n  glue %q\n", s.name, v.header, v.answer, v.authority, v.additional)
			}

			d.t.Errorf("%s %s, TCP %v, EDNS %v: not the majority's %s\n%s\n%.3000s", q.name, dns.Type(q.typ), tcp, i%2 == 0, strings.Join(list, ", "), all.String(), d.zones[q.zone].Text)
			if q.zone > 0 && strings.HasSuffix(d.zones[q.zone].Name, "."+d.zones[q.zone-1].Name) {
				d.t.Logf("its parent is %v\n%s", d.loads[q.zone-1], d.zones[q.zone-1].Text)
			}
			if q.zone+1 < len(d.zones) && strings.HasSuffix(d.zones[q.zone+1].Name, "."+d.zones[q.zone].Name) {
				d.t.Logf("its child is %v\n%s", d.loads[q.zone+1], d.zones[q.zone+1].Text)
			}
		}
	}
}
