package ttlwindow

import (
	"fmt"
	"net/http"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// windowReport is a TTL window as the API reports it.
type windowReport struct {
	State       string
	DecidedAt   time.Time
	CommittedAt time.Time
	PublishedAt time.Time
	ClosesAt    time.Time
	MaxTTL      int
	Nodes       []nodeReport
}

type nodeReport struct {
	Node         string
	Reachable    bool
	PublishedAt  time.Time
	LastAnswerAt time.Time
}

// controlWindow returns the window of a control.
func (w *windowEnv) controlWindow(id string) (windowReport, error) {
	var c struct{ Window windowReport }
	err := w.CallAPI(0, http.MethodGet, "/controls/"+id, "", nil, &c)
	return c.Window, err
}

// failoverWindow returns the window of a site that failed after since: the last to close among the services that had it
// in their answers.
func (w *windowEnv) failoverWindow(s *harness.Site, since time.Time) (r windowReport, err error) {
	var list struct {
		Items []struct {
			Endpoint, Cause string
			windowReport
		}
	}
	if err := w.CallAPI(0, http.MethodGet, "/windows", "", nil, &list); err != nil {
		return r, err
	}

	for _, d := range list.Items {
		if d.Endpoint != w.endpoint(s) || d.PublishedAt.Before(since) {
			continue
		}
		if d.Cause != "verdict" {
			return r, fmt.Errorf("it left answers because of %q", d.Cause)
		}
		if d.ClosesAt.After(r.ClosesAt) {
			r = d.windowReport
		}
	}

	r.State = "draining"
	if time.Now().After(r.ClosesAt) {
		r.State = "drained" // past departures have no state field
	}
	return r, nil
}

// queryNodeDirectly queries node i from the first resolver's host, bypassing the resolver.
func (w *windowEnv) queryNodeDirectly(i int) ([]string, error) {
	conn, err := w.resolvers[0].ns.Dial("udp", w.Nodes[i].DNSAddr)
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	_ = conn.SetDeadline(time.Now().Add(2 * time.Second))
	m, _, err := new(dns.Client).ExchangeWithConn(new(dns.Msg).SetQuestion("www.example.com.", dns.TypeA), &dns.Conn{Conn: conn})
	if err != nil {
		return nil, err
	}
	return harness.AnswerAddresses(m), nil
}
