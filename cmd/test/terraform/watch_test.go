package terraform

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/web/api"
)

// outcome is how much a response has, from least to most.
type outcome int

const (
	noName outcome = iota
	noData
	answered
)

func (o outcome) String() string {
	return [...]string{"NXDOMAIN or an error", "NODATA", "an answer"}[o]
}

// watch asks a cluster's first node for all its names in a loop, until stop is called. stop describes each question that
// at some moment got less than both before and after: no answer, or no name at all.
func watch(t *testing.T, c *harness.Cluster) (stop func() (gaps []string)) {
	questions, err := questionsOf(c)
	if err != nil {
		t.Errorf("cannot list the names to watch: %v", err)
	}

	dial := new(net.Dialer).DialContext
	if inNamespace, ok := c.Client.Transport.(*http.Transport); ok {
		dial = inNamespace.DialContext
	}

	socket, err := dial(t.Context(), "udp", c.Nodes[0].DNSAddr)
	if err != nil {
		t.Errorf("cannot watch the names: %v", err)
		return func() []string { return nil }
	}

	askAll := func() (outcomes []outcome) {
		for _, q := range questions {
			outcomes = append(outcomes, ask(t, &dns.Conn{Conn: socket}, q))
		}
		return outcomes
	}

	before := askAll()
	worst := slices.Clone(before)
	done := make(chan struct{})
	go func() {
		for tick := time.Tick(5 * time.Millisecond); ; {
			select {
			case done <- struct{}{}:
				return
			case <-tick:
				for i, o := range askAll() {
					worst[i] = min(worst[i], o)
				}
			}
		}
	}()

	return func() (gaps []string) {
		<-done
		defer socket.Close()

		for i, after := range askAll() {
			q := questions[i]
			if worst[i] < min(before[i], after) {
				gaps = append(gaps, fmt.Sprintf("%s %s got %v, then %v, and then %v", q.Name, dns.Type(q.Qtype), before[i], worst[i], after))
			}
		}
		return gaps
	}
}

// ask returns the outcome of a question. It repeats a query that gets no response.
func ask(t *testing.T, conn *dns.Conn, q dns.Question) outcome {
	var reply *dns.Msg
	err := harness.Poll(time.Minute, func() (err error) {
		reply, _, err = new(dns.Client).ExchangeWithConn(new(dns.Msg).SetQuestion(q.Name, q.Qtype).SetEdns0(4096, false), conn)
		return err
	})

	switch {
	case err != nil:
		t.Errorf("no response for %s: %v", q.Name, err)
		return noName
	case reply.Rcode != dns.RcodeSuccess:
		return noName
	case len(reply.Answer) == 0 && !reply.Truncated:
		return noData
	}
	return answered
}

// questionsOf returns a question for each record set and service of a cluster. For a CNAME, it asks for an address.
func questionsOf(c *harness.Cluster) (questions []dns.Question, err error) {
	add := func(name string, types ...uint16) {
		for _, typ := range types {
			questions = append(questions, dns.Question{Name: dns.Fqdn(name), Qtype: typ})
		}
	}

	var config struct {
		Services []struct {
			Name  string
			Names []string
		}
	}
	if err := c.CallAPI(0, http.MethodGet, "/config", "", nil, &config); err != nil {
		return nil, err
	}

	for _, s := range config.Services {
		for _, name := range append(s.Names, s.Name) {
			if name != "" {
				add(name, dns.TypeA, dns.TypeAAAA)
			}
		}
	}

	var zones struct{ Items []struct{ Name string } }
	if err := c.CallAPI(0, http.MethodGet, "/zones", "", nil, &zones); err != nil {
		return nil, err
	}

	for _, zone := range zones.Items {
		var page api.RRsetPage
		if err := c.CallAPI(0, http.MethodGet, "/zones/"+url.PathEscape(zone.Name)+"/rrsets?limit=1000", "", nil, &page); err != nil {
			return nil, err
		}

		for _, set := range page.Items {
			if set.Type == "CNAME" {
				set.Type = "A"
			}
			add(set.Name, dns.StringToType[set.Type])
		}
	}
	return questions, nil
}

// Two applies leave a name out of DNS for as long as the second takes to start.
func TestWatchFindsGap(t *testing.T) {
	tier.Long(t, "a rarer case, which runs OpenTofu many times")
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	s.write(zoneHCL + recordHCL("r", "app", "A", `"192.0.2.1"`))
	s.apply()

	stop := watch(t, c)
	s.write(zoneHCL)
	s.apply()
	s.write(zoneHCL + recordHCL("r", "app", "CNAME", `"lb.example.net"`))
	s.apply()

	if gaps := stop(); !slices.Equal(gaps, []string{"app.example.com. A got an answer, then NXDOMAIN or an error, and then an answer"}) {
		t.Errorf("the gaps are %q", gaps)
	}
}
