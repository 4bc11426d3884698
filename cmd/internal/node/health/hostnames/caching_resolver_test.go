package hostnames

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// fakeResolver returns a query function that gives the records or response code listed for each type. An entry that
// begins with "!" is an error.
func fakeResolver(answers map[uint16]string) func(context.Context, string, uint16) (*dns.Msg, error) {
	return func(_ context.Context, name string, typ uint16) (*dns.Msg, error) {
		m := new(dns.Msg).SetQuestion(name, typ)
		text := answers[typ]
		if why, ok := strings.CutPrefix(text, "!"); ok {
			return nil, errors.New(why)
		}
		if code, ok := dns.StringToRcode[text]; ok {
			m.Rcode = code
			return m, nil
		}

		for conn := range strings.SplitSeq(text, "; ") {
			if rr, err := dns.NewRR(conn); err == nil && rr != nil {
				m.Answer = append(m.Answer, rr)
			}
		}
		return m, nil
	}
}

// The test checks a vantage's result for a name as its resolver's responses change.
func TestLookups(t *testing.T) {
	const a, aaaa = dns.TypeA, dns.TypeAAAA
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		var mu sync.Mutex
		var answers map[uint16]string
		l := NewResolver(nil)
		l.Query = func(ctx context.Context, name string, typ uint16) (*dns.Msg, error) {
			mu.Lock()
			defer mu.Unlock()
			return fakeResolver(answers)(ctx, name, typ)
		}

		done := make(chan error)
		go func() { done <- l.Run(ctx) }()
		names := []dnszone.Name{dnszone.MustName("db.example.net")}
		for i, c := range []struct {
			after   time.Duration
			answers map[uint16]string
			want    string
		}{
			{0, map[uint16]string{a: "SERVFAIL", aaaa: "SERVFAIL"}, "SERVFAIL"}, // there is no earlier answer to keep
			{11 * time.Second, map[uint16]string{a: "db.example.net. 60 CNAME x.example.org.; x.example.org. 20 A 192.0.2.2; x.example.org. 20 A 192.0.2.1", aaaa: ""}, "192.0.2.1 192.0.2.2 for 20 s, of x.example.org"},
			{5 * time.Second, map[uint16]string{a: "NXDOMAIN"}, "192.0.2.1 192.0.2.2 for 20 s, of x.example.org"}, // the TTL has not expired
			{22 * time.Second, map[uint16]string{a: "NXDOMAIN"}, "192.0.2.1 192.0.2.2 for 20 s, of x.example.org"},
			{35 * time.Second, map[uint16]string{a: "NXDOMAIN"}, "NXDOMAIN"},
			{11 * time.Second, map[uint16]string{a: "x. 3 A 192.0.2.1", aaaa: "x. 30 AAAA 2001:db8::1; x. 30 AAAA ::"}, "192.0.2.1 2001:db8::1 for 20 s, of x"}, // the largest of the recent TTLs
			{6 * time.Second, map[uint16]string{a: "!no route", aaaa: "x. 30 AAAA 2001:db8::2"}, "192.0.2.1 2001:db8::2 for 30 s, of x"},
			{31 * time.Second, map[uint16]string{a: "x. 90000 A 0.0.0.0"}, "192.0.2.1 2001:db8::2 for 30 s, of x"},
			{45 * time.Second, map[uint16]string{a: "x. 90000 A 0.0.0.0"}, "the hostname has neither A nor AAAA records"},
		} {
			mu.Lock()
			answers = c.answers
			mu.Unlock()

			time.Sleep(c.after)
			synctest.Wait()
			results := l.Results(t.Context(), names)[0]

			got := results.Error
			if got == "" {
				for _, a := range results.Addresses {
					got += a.String() + " "
				}
				got += fmt.Sprintf("for %d s, of %s", results.TTL, results.Owner)
			}

			if got != c.want {
				t.Errorf("step %d: %q, want %q", i, got, c.want)
			}
		}

		time.Sleep(idleTimeout + retryInterval + time.Second)
		synctest.Wait()
		if len(l.names) != 0 {
			t.Error("a name that no node asks for is still resolved")
		}

		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

// The concurrency limit holds even with many names whose lookups all time out.
func TestLookupsArePaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		var running, most, all atomic.Int64
		l := NewResolver(nil)
		l.Query = func(ctx context.Context, _ string, _ uint16) (*dns.Msg, error) {
			now := running.Add(1)
			defer running.Add(-1)
			all.Add(1)
			most.Store(max(most.Load(), now))
			<-ctx.Done() // a resolver that does not answer
			return nil, ctx.Err()
		}

		done := make(chan error)
		go func() { done <- l.Run(ctx) }()
		var names []dnszone.Name
		for i := range 3 * policy.MaxResolutions {
			names = append(names, dnszone.MustName(fmt.Sprintf("n%d.example.net", i)))
		}

		limited, stop := context.WithTimeout(t.Context(), firstLookupWait)
		defer stop()

		began := time.Now()
		if results := l.Results(limited, names); time.Since(began) != firstLookupWait || results[0].Error != "" || len(l.names) != 2*policy.MaxResolutions {
			t.Errorf("after %v: %+v, %d names", time.Since(began), results[0], len(l.names))
		}

		time.Sleep(20 * time.Second)
		if most.Load() != 2*maxLookups || all.Load() > 2*maxLookups*6 {
			t.Errorf("%d lookups ran at once, %d in all", most.Load(), all.Load())
		}

		cancel()
		<-done
	})
}
