package resolver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"
)

var question = dns.Question{Name: "lb.example.net.", Qtype: dns.TypeA, Qclass: dns.ClassINET}

// behavior says how a fake server responds. The zero value answers at once, with a TTL of a minute.
type behavior struct {
	delay time.Duration
	rcode int
}

var silence = behavior{delay: time.Hour}

// respond returns a response to q, with an address if it asks for IPv4.
func respond(q dns.Question, rcode int) *dns.Msg {
	m := new(dns.Msg).SetRcode(new(dns.Msg).SetQuestion(q.Name, q.Qtype), rcode)
	if rcode == dns.RcodeSuccess && q.Qtype == dns.TypeA {
		m.Answer = []dns.RR{&dns.A{Hdr: dns.RR_Header{Name: q.Name, Rrtype: q.Qtype, Class: q.Qclass, Ttl: 60}, A: net.IPv4(127, 0, 0, 7)}}
	}
	return m
}

// withServers runs test in virtual time, with a Forwarder to two fake servers.
func withServers(t *testing.T, test func(t *testing.T, f *Forwarder, set func(first, second behavior))) {
	synctest.Test(t, func(t *testing.T) {
		var servers sync.Map
		f := New([]string{"first", "second"})
		f.exchange = func(ctx context.Context, _, server string, q dns.Question) (*dns.Msg, error) {
			b, _ := servers.LoadOrStore(server, behavior{})
			select {
			case <-ctx.Done():
				return nil, ctx.Err()
			case <-time.After(b.(behavior).delay):
				return respond(q, b.(behavior).rcode), nil
			}
		}

		defer time.Sleep(2 * queryTimeout) // until abandoned queries end
		test(t, f, func(first, second behavior) {
			servers.Store("first", first)
			servers.Store("second", second)
		})
	})
}

func TestMovesOn(t *testing.T) {
	missing := behavior{rcode: dns.RcodeNameError}
	for name, c := range map[string]struct {
		first, second behavior
		took          time.Duration
		rcode         int
	}{
		"first silent":               {first: silence, took: nextServerAfter},
		"second silent":              {second: silence},
		"first fails":                {first: behavior{rcode: dns.RcodeServerFailure}},
		"no such name":               {first: missing, rcode: dns.RcodeNameError},
		"private name at slow first": {first: behavior{delay: 700 * time.Millisecond}, second: missing, took: 700 * time.Millisecond},
		"no such name at the second": {first: silence, second: missing, took: queryTimeout},
	} {
		withServers(t, func(t *testing.T, f *Forwarder, set func(first, second behavior)) {
			f.resolve("udp", question, queryTimeout)
			time.Sleep(time.Hour)

			set(c.first, c.second)
			start := time.Now()
			if a, _ := f.resolve("udp", question, queryTimeout); a == nil || a.rcode != c.rcode || time.Since(start) != c.took {
				t.Errorf("%s: got %+v after %v, want rcode %d after %v", name, a, time.Since(start), c.rcode, c.took)
			}
		})
	}
}

func TestQueryGivesOnlyNewAnswers(t *testing.T) {
	missing := behavior{rcode: dns.RcodeNameError}
	for _, c := range []struct {
		first, second behavior
		want          string
	}{
		{first: behavior{delay: 1800 * time.Millisecond}, second: missing, want: "NOERROR 1"},
		{first: behavior{rcode: dns.RcodeRefused}, want: "NOERROR 1"},
		{first: missing, want: "NXDOMAIN 0"},
		{first: behavior{rcode: dns.RcodeServerFailure}, second: missing, want: "SERVFAIL 0"},
		{first: silence, second: missing, want: "tried first, second"},
	} {
		withServers(t, func(t *testing.T, f *Forwarder, set func(first, second behavior)) {
			f.resolve("udp", question, queryTimeout)
			set(c.first, c.second)

			m, err := f.Query(t.Context(), "LB.example.net", dns.TypeA)
			got := fmt.Sprint(err)
			if err == nil {
				got = fmt.Sprint(dns.RcodeToString[m.Rcode], " ", len(m.Answer))
			}
			if got != c.want {
				t.Errorf("%+v: got %s", c, got)
			}
		})
	}
}

func TestOnlyTheSupplierDeniesAName(t *testing.T) {
	var (
		knows   = behavior{}
		slow    = behavior{delay: 1300 * time.Millisecond}
		missing = behavior{rcode: dns.RcodeNameError}
		refuses = behavior{rcode: dns.RcodeRefused}
		fails   = behavior{rcode: dns.RcodeServerFailure}
	)

	for name, c := range map[string]struct {
		before, after  [2]behavior
		address, votes bool // whether there is an address to probe, and whether a failure would count
	}{
		"slow first":               {[2]behavior{knows, missing}, [2]behavior{slow, missing}, true, true},
		"slow from the start":      {[2]behavior{slow, missing}, [2]behavior{slow, missing}, true, true},
		"first has refused":        {[2]behavior{refuses, missing}, [2]behavior{knows, missing}, true, true},
		"silent first":             {[2]behavior{knows, missing}, [2]behavior{silence, missing}, true, false},
		"failing first":            {[2]behavior{knows, missing}, [2]behavior{fails, missing}, true, false},
		"silent from the start":    {[2]behavior{silence, missing}, [2]behavior{silence, missing}, false, false},
		"deleted at the first":     {[2]behavior{knows, missing}, [2]behavior{missing, missing}, false, true},
		"deleted at the supplier":  {[2]behavior{refuses, knows}, [2]behavior{refuses, missing}, false, true},
		"deleted behind a silence": {[2]behavior{silence, knows}, [2]behavior{silence, missing}, false, true},
	} {
		withServers(t, func(t *testing.T, f *Forwarder, set func(first, second behavior)) {
			set(c.before[0], c.before[1])
			f.resolve("udp", question, queryTimeout)
			time.Sleep(time.Hour)

			set(c.after[0], c.after[1])
			for probe := range 5 {
				s := f.NewSession()
				address := s.resolve("udp", question).has(dns.TypeA)
				if _, err := s.Outcome(question.Name); address != c.address || (err == nil) != c.votes {
					t.Errorf("%s, probe %d: address %v and error %v; want address %v and vote %v", name, probe, address, err, c.address, c.votes)
				}
				time.Sleep(700 * time.Millisecond)
			}
		})
	}
}

func TestSilentServerIsNamedAndNotAwaited(t *testing.T) {
	withServers(t, func(t *testing.T, f *Forwarder, set func(first, second behavior)) {
		for _, step := range []struct {
			first behavior
			want  []string
		}{
			{behavior{rcode: dns.RcodeRefused}, []string{"first"}},
			{silence, []string{"first"}},
			{behavior{}, nil},
			{behavior{rcode: dns.RcodeRefused}, nil}, // it has just answered for a name of its own
		} {
			set(step.first, behavior{})
			var start time.Time
			for range 10 {
				time.Sleep(time.Second)
				start = time.Now()
				f.resolve("udp", question, queryTimeout)
			}

			if got := f.Silent(); !slices.Equal(got, step.want) || time.Since(start) > 0 {
				t.Errorf("%q are silent and a query takes %v, want %q and no wait", got, time.Since(start), step.want)
			}
		}
	})
}

func TestLastKnownAddresses(t *testing.T) {
	withServers(t, func(t *testing.T, f *Forwarder, set func(first, second behavior)) {
		for _, step := range []struct {
			name                     string
			after                    time.Duration
			servers                  behavior
			address, expired, failed bool
		}{
			{name: "never answered", servers: silence, failed: true},
			{name: "answered", address: true},
			{name: "within the TTL", servers: silence, address: true},
			{name: "beyond the TTL", after: time.Minute, servers: silence, address: true, expired: true, failed: true},
			{name: "SERVFAIL", servers: behavior{rcode: dns.RcodeServerFailure}, address: true, expired: true, failed: true},
			{name: "deleted", servers: behavior{rcode: dns.RcodeNameError}},
			{name: "silence after the deletion", servers: silence, failed: true},
		} {
			time.Sleep(2*queryTimeout + step.after)
			set(step.servers, step.servers)
			s := f.NewSession()
			a := s.resolve("udp", question)
			expired, err := s.Outcome("LB.example.net")
			if (a != nil && len(a.records) > 0) != step.address || expired != step.expired || (err != nil) != step.failed {
				t.Errorf("got %+v, expired %v and error %v; want %+v", a, expired, err, step)
			}
		}
	})
}

func TestBrokenNameIsNotTheResolversFault(t *testing.T) {
	withServers(t, func(t *testing.T, f *Forwarder, _ func(first, second behavior)) {
		f.resolve("udp", question, queryTimeout)
		time.Sleep(time.Hour)

		for _, others := range []int{dns.RcodeNameError, dns.RcodeServerFailure} {
			synctest.Wait()
			f.exchange = func(_ context.Context, _, _ string, q dns.Question) (*dns.Msg, error) {
				if q == question {
					return respond(q, dns.RcodeServerFailure), nil
				}
				return respond(q, others), nil
			}
			f.resolve("udp", question, queryTimeout)
			synctest.Wait()

			s := f.NewSession()
			a := s.resolve("udp", question)
			_, err := s.Outcome(question.Name)
			if excused := others == dns.RcodeServerFailure; (len(a.records) > 0) != excused || (err != nil) != excused {
				t.Errorf("other names get %s: the result is %v with the error %v", dns.RcodeToString[others], a.records, err)
			}
		}
	})
}

func TestBehindGoResolver(t *testing.T) {
	f := New([]string{"only"})
	f.exchange = func(_ context.Context, _, _ string, q dns.Question) (*dns.Msg, error) {
		if q.Name != question.Name {
			return respond(q, dns.RcodeNameError), nil
		}
		return respond(q, dns.RcodeSuccess), nil
	}

	for host, want := range map[string]string{"LB.example.net": "[127.0.0.7]", "localhost": "[127.0.0.1]"} {
		if got, err := f.Resolver().LookupIP(t.Context(), "ip4", host); fmt.Sprint(got) != want {
			t.Errorf("%s: got %v and %v, want %s", host, got, err, want)
		}
	}

	_, err := f.Resolver().LookupIP(t.Context(), "ip", "gone.example.net")
	if e, ok := errors.AsType[*net.DNSError](err); !ok || !e.IsNotFound {
		t.Errorf("a missing name gives %v, want no such host", err)
	}
}
