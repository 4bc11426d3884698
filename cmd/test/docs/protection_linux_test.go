package docs

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// A serverFault is a way in which a webServer fails.
type serverFault string

const (
	hangs      serverFault = "hangs"
	halfBroken serverFault = "fails every second request"
)

// webServer is a server of https://www.example.com.
type webServer struct {
	mu       sync.Mutex
	fault    serverFault
	requests map[string]int // by client, so that none sees two failures in a row
}

func (s *webServer) set(fault serverFault) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.fault, s.requests = fault, map[string]int{}
}

func (s *webServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	client, _, _ := net.SplitHostPort(r.RemoteAddr)

	s.mu.Lock()
	fault := s.fault
	if fault == halfBroken {
		s.requests[client]++
	}
	fails := s.requests[client]%2 == 1
	s.mu.Unlock()

	switch {
	case fault == hangs:
		<-r.Context().Done()
	case fails:
		w.WriteHeader(http.StatusServiceUnavailable)
	case r.Host != "www.example.com" || r.URL.Path != "/healthz":
		http.NotFound(w, r)
	}
}

// pager stands in for PagerDuty.
type pager struct {
	mu        sync.Mutex
	triggered []string
}

func (p *pager) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var event struct {
		Key     string `json:"routing_key"`
		Action  string `json:"event_action"`
		Payload struct{ Summary string }
	}
	if json.NewDecoder(r.Body).Decode(&event) != nil || event.Key != pagerKey {
		w.WriteHeader(http.StatusBadRequest)
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	if event.Action == "trigger" {
		p.triggered = append(p.triggered, event.Payload.Summary)
	}
	w.WriteHeader(http.StatusAccepted)
}

// summaries returns those of the pages so far.
func (p *pager) summaries() []string {
	p.mu.Lock()
	defer p.mu.Unlock()

	return slices.Clone(p.triggered)
}

// checkProtection requires that clients leave a hanging region and a half-broken one, and that both page. name is what
// they look up.
func (in *internet) checkProtection(ns1 *machine, name string) {
	if status := ns1.follow("meridian status --verbose # shows: Your service is up"); strings.Contains(status, "maxFailureRate") || strings.Contains(status, "No safety rule") {
		in.t.Errorf("the status advises more protection:\n%s", status)
	}

	for _, c := range []struct {
		fault                          serverFault
		region, clients, server, spare string
	}{
		{hangs, "us-east", "8.8.8.0/24", usServer, euServer},
		{halfBroken, "eu-central", "91.10.0.0/24", euServer, usServer},
	} {
		awaitAnswer := func(want string) {
			ns1.follow("dig +short @192.0.2.53 www.gtm.example.com +subnet=" + c.clients + " # shows: " + want)
		}

		awaitAnswer(c.server)
		earlier, began := len(in.pager.summaries()), time.Now()
		in.servers[c.server].set(c.fault)
		awaitAnswer(c.spare)
		in.t.Logf("%s %s, and its clients left after %v", c.region, c.fault, time.Since(began).Round(100*time.Millisecond))

		ns1.follow("dig +short " + name + " | xargs | grep -vF " + c.server + " # shows: " + c.spare)
		harness.Eventually(in.t, 3*time.Minute, "the pager is told of "+c.region, func() error {
			pages := in.pager.summaries()[earlier:]
			if !slices.ContainsFunc(pages, func(summary string) bool { return namesFirst(summary, c.region) }) {
				return fmt.Errorf("the pages are %q", pages)
			}
			return nil
		})

		if c.fault == hangs {
			ns1.follow("meridian cluster check # shows: No problems found")
			in.servers[c.server].set("")
			awaitAnswer(c.server)
		}
	}
}

// namesFirst reports whether a page is about a region, and does not only say that clients went there.
func namesFirst(summary, region string) bool {
	before, _, found := strings.Cut(summary, region)
	return found && !strings.Contains(before, "us-east") && !strings.Contains(before, "eu-central")
}
