package dnssec

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// labResolver is the validator that Meridian itself uses.
const labResolver = "45.33.31.1"

// validator is a strict validating resolver. LAB, DIR and HOST stand for the lab's directory, its own, and its address.
type validator struct{ program, host, args, config string }

var validators = []validator{
	{"unbound", labResolver, "-d -c DIR/conf", `server:
  interface: HOST
  outgoing-interface: HOST
  access-control: 0.0.0.0/0 allow
  do-ip6: no
  username: ""
  chroot: ""
  pidfile: ""
  directory: "DIR"
  use-syslog: no
  root-hints: "LAB/hints"
  trust-anchor-file: "LAB/root.key"
  module-config: "subnetcache validator iterator"
  client-subnet-always-forward: yes
  val-sig-skew-min: 0
  val-sig-skew-max: 0
  harden-algo-downgrade: yes
  aggressive-nsec: yes
  log-servfail: yes
  val-log-level: 2
  ede: yes
`},
	{"named", "45.33.32.1", "-g -4 -n 1 -c DIR/conf", `include "LAB/root.conf";
options { directory "DIR"; listen-on { HOST; }; query-source address HOST; pid-file none; session-keyfile none;
  allow-recursion { any; }; dnssec-validation yes; empty-zones-enable no; querylog no; };
controls { };
zone "." { type hint; file "LAB/hints"; };
`},
	{"kresd", "45.33.33.1", "-n -c DIR/conf DIR", `net.listen('HOST', 53, { kind = 'dns' })
net.ipv6 = false
net.outgoing_v4('HOST')
cache.size = 20 * MB
cache.min_ttl(0)
modules.load('hints > iterate')
hints.root_file('LAB/hints')
trust_anchors.remove('.')
trust_anchors.add_file('LAB/root.key', true)
`},
}

func (l *lab) startValidators() {
	for _, v := range validators {
		if v.program == "kresd" && !tier.IsLong() {
			continue
		}
		l.validators = append(l.validators, v)
		fill := strings.NewReplacer("LAB", l.Dir, "DIR", l.path(v.program), "HOST", v.host).Replace
		l.ns.AddAddress(v.host, "lo")
		harness.WriteFile(l.T, fill("DIR/conf"), fill(v.config))
		l.startDaemon(v.program, strings.Fields(fill(v.args))...)
		l.awaitSerial(v.host, "com", 0)
	}
}

// labQuestion is a query and the kind of answer that it must get. A # in the name stands for a random number.
type labQuestion struct {
	name string
	typ  uint16
	want labOutcome
}

// labOutcome is the kind of answer that a labQuestion expects.
type labOutcome int

const (
	labData     labOutcome = iota // records of the type
	labNoData                     // NODATA
	labNoName                     // NXDOMAIN, which compact denial turns into NODATA
	labEither                     // records or none, as steering decides
	labUnsigned                   // records from below an insecure delegation
)

// nameIn returns the question's fully qualified name in a zone.
func (q labQuestion) nameIn(zone string) string {
	return strings.TrimPrefix(strings.ReplaceAll(q.name, "#", fmt.Sprint(rand.N(1000)))+"."+zone+".", ".")
}

// problem describes what is wrong with a resolver's response, or returns "".
func (q labQuestion) problem(m *dns.Msg, secure bool) string {
	found := false
	for _, rr := range m.Answer {
		found = found || rr.Header().Rrtype == q.typ
	}

	switch {
	case m.Rcode != dns.RcodeSuccess && (m.Rcode != dns.RcodeNameError || q.want != labNoName):
		return dns.RcodeToString[m.Rcode]
	case q.want != labEither && found != (q.want == labData || q.want == labUnsigned):
		return "a wrong answer"
	case secure && q.want != labUnsigned && !m.AuthenticatedData:
		return "an insecure answer"
	}
	return ""
}

// validatorWatch keeps querying every validator, and fails the test on any bad answer.
type validatorWatch struct {
	*lab
	zones     []string
	questions []labQuestion
	secure    atomic.Bool // answers must have the AD flag
	answers   [3]atomic.Int64
	faults    atomic.Int64
	stop      func()
}

// watchValidators starts sending the questions about each zone to every validator, and waits for the first round.
func (l *lab) watchValidators(zones []string, questions []labQuestion) *validatorWatch {
	a := &validatorWatch{lab: l, zones: zones, questions: questions}
	ctx, cancel := context.WithCancel(l.T.Context())
	var all sync.WaitGroup
	for i := range l.validators {
		for _, zone := range zones {
			all.Go(func() { a.keepAsking(ctx, i, zone) })
		}
	}

	a.stop = sync.OnceFunc(func() {
		cancel()
		all.Wait()
		for i, v := range l.validators {
			l.T.Logf("%s gave %d answers", v.program, a.answers[i].Load())
		}
	})

	l.T.Cleanup(a.stop)
	a.awaitRounds(0)
	return a
}

func (w *validatorWatch) keepAsking(ctx context.Context, i int, zone string) {
	for pace := time.Tick(50 * time.Millisecond); ; {
		for _, n := range rand.Perm(len(w.questions)) {
			select {
			case <-ctx.Done():
				return
			case <-pace:
			}
			if err := w.askOnce(w.validators[i], zone, w.questions[n]); err != nil && w.faults.Add(1) <= 10 {
				w.T.Errorf("at %s, asking %s: %v", time.Now().Format(time.TimeOnly), w.validators[i].program, err)
			}
			w.answers[i].Add(1)
		}
	}
}

func (w *validatorWatch) askOnce(v validator, zone string, q labQuestion) error {
	query := new(dns.Msg).SetQuestion(q.nameIn(zone), q.typ).SetEdns0(1232, false)
	query.AuthenticatedData = true
	if n := rand.N(2 * len(harness.TestRegions)); n < len(harness.TestRegions) && v.program == "unbound" {
		client, _, _ := net.ParseCIDR(harness.TestRegions[n].Client)
		query.IsEdns0().Option = []dns.EDNS0{&dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: 24, Address: client}}
	}

	secure := w.secure.Load()
	m, err := w.exchange(v.host, query)
	if err != nil {
		return fmt.Errorf("%v: %w", query.Question, err)
	}
	if fault := q.problem(m, secure && w.secure.Load()); fault != "" {
		return fmt.Errorf("%s\n%v", fault, m)
	}
	return nil
}

// awaitRounds waits while each validator answers whole rounds of questions: one, or as many as fill the given time.
func (w *validatorWatch) awaitRounds(atLeast time.Duration) {
	w.T.Helper()
	var goal [len(w.answers)]int64
	end := time.Now().Add(atLeast)
	for first := true; first || time.Now().Before(end); first = false {
		for i := range goal {
			goal[i] = w.answers[i].Load() + int64(len(w.zones)*len(w.questions))
		}

		harness.Eventually(w.T, labTimeout, "a round of questions", func() error {
			for i, v := range w.validators {
				if w.answers[i].Load() < goal[i] {
					return fmt.Errorf("%s is not done", v.program)
				}
			}
			return nil
		})
	}
}

// outlastCaches keeps checking answers until a delegation, and everything fetched through it, has expired.
func (w *validatorWatch) outlastCaches() { w.awaitRounds((2*labTTL + 2) * time.Second) }
