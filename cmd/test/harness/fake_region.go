package harness

import (
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"
)

// Region is a region's HTTP backend, which records its requests.
type Region struct {
	Name, IATA, ClientSubnet string
	Addr                     string // address:port
	mu                       sync.Mutex
	server                   *http.Server
	hits                     []time.Time // times of the requests that are not probes
	resets                   []time.Time // times of the connections that were reset while broken
	resetListener            net.Listener
}

// Host returns the backend's IP address.
func (r *Region) Host() string {
	host, _, _ := net.SplitHostPort(r.Addr)
	return host
}

// Heal starts the region's HTTP server.
func (r *Region) Heal(t *testing.T) {
	t.Helper()

	r.mu.Lock()
	defer r.mu.Unlock()

	if r.resetListener != nil {
		r.resetListener.Close()
		r.resetListener = nil
	}

	l := r.listen(t)
	r.server = &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if req.URL.Path != "/healthz" {
			r.mu.Lock()
			r.hits = append(r.hits, time.Now())
			r.mu.Unlock()
		}
		fmt.Fprintln(w, r.Name)
	})}
	go func(s *http.Server) { _ = s.Serve(l) }(r.server)
}

// Hang replaces the region's HTTP server with a listener that never responds.
func (r *Region) Hang(t *testing.T) {
	t.Helper()

	r.mu.Lock()
	defer r.mu.Unlock()

	r.server.Close()
	r.server = nil
	r.resetListener = r.listen(t)
}

// Fail stops the region's HTTP server. New connections are accepted, recorded and reset.
func (r *Region) Fail(t *testing.T) {
	t.Helper()

	r.mu.Lock()
	defer r.mu.Unlock()

	r.server.Close()
	r.resets = nil
	l := r.listen(t)
	r.resetListener = l

	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			r.mu.Lock()
			r.resets = append(r.resets, time.Now())
			r.mu.Unlock()
			_ = conn.(*net.TCPConn).SetLinger(0)
			conn.Close()
		}
	}()
}

// stop closes the region's server and its resetting listener, if it has them.
func (r *Region) stop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.server != nil {
		r.server.Close()
	}
	if r.resetListener != nil {
		r.resetListener.Close()
	}
}

// listen opens the backend's port. It retries, because a child process that another test is starting holds a copy of
// the previous listener until it calls exec.
func (r *Region) listen(t *testing.T) (l net.Listener) {
	t.Helper()
	Eventually(t, 30*time.Second, "the backend listens", func() (err error) {
		l, err = net.Listen("tcp", r.Addr)
		return err
	})
	return l
}

// IsFailing reports whether the backend is resetting connections.
func (r *Region) IsFailing() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.resetListener != nil
}

// ResetTimes returns when the backend has reset connections since it last failed.
func (r *Region) ResetTimes() []time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.resets)
}

// LastHit returns the time of the last request that was not a probe, or the zero time.
func (r *Region) LastHit() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.hits) == 0 {
		return time.Time{}
	}
	return r.hits[len(r.hits)-1]
}

// TestRegions lists the regions of every test cluster, each with a client subnet that is located there.
var TestRegions = [3]struct{ Name, IATA, Client string }{
	{"us-east", "IAD", "8.8.8.0/24"}, {"eu-central", "FRA", "91.10.0.0/24"}, {"ap-southeast", "SIN", "165.21.0.0/24"},
}
