package harness

import (
	"net/http"
	"sync"
	"testing"
	"time"
)

// Site is a region's HTTP server in a network namespace. It records the last hit from each resolver's clients.
type Site struct {
	Name, Provider, IATA, Host string
	mu                         sync.Mutex
	unhealthy                  bool // fails its health check, but still serves clients
	hits                       map[string]Hit
}

// Serve serves HTTP on port 80 in ns until the test ends.
func (s *Site) Serve(t *testing.T, ns *Namespace) {
	t.Helper()
	l, err := ns.Listen(s.Host + ":80")
	if err != nil {
		t.Fatal(err)
	}

	s.hits = map[string]Hit{}
	server := &http.Server{Handler: http.HandlerFunc(func(rw http.ResponseWriter, req *http.Request) {
		now := time.Now()
		s.mu.Lock()
		defer s.mu.Unlock()
		switch {
		case req.URL.Path != "/healthz":
			s.hits[req.Header.Get("Client")] = Hit{now, req.Header.Get("Question")}
		case s.unhealthy:
			rw.WriteHeader(http.StatusServiceUnavailable)
		}
	})}

	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { server.Close() })
}

// SetUnhealthy makes the health check fail or succeed.
func (s *Site) SetUnhealthy(unhealthy bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unhealthy = unhealthy
}

// LastHit returns the last hit from a resolver's clients.
func (s *Site) LastHit(resolver string) Hit {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hits[resolver]
}

// Hit is a request from a resolver's client, with the query that led to it.
type Hit struct {
	At       time.Time
	Question string
}
