package docs

import (
	"context"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// cachingClients are the clients of www.example.com in a region. They keep every answer for its whole TTL.
type cachingClients struct {
	c      *harness.Cluster
	region *harness.Region
	ttl    time.Duration
	cached map[string]time.Time // by address: until when some client has it
}

func newCachingClients(c *harness.Cluster, region *harness.Region, ttlSeconds int) *cachingClients {
	return &cachingClients{c: c, region: region, ttl: time.Duration(ttlSeconds) * time.Second, cached: map[string]time.Time{}}
}

// request looks the name up, and sends a request to every address that is cached. The test fails if a request does.
func (cl *cachingClients) request() {
	asked := time.Now()
	addresses, _ := cl.c.QueryWWW(2, cl.region.ClientSubnet)
	for _, a := range addresses {
		cl.cached[a] = asked.Add(cl.ttl)
	}

	_, port, _ := net.SplitHostPort(cl.region.Addr)
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}
	for a, until := range cl.cached {
		res, err := client.Get("http://" + net.JoinHostPort(a, port))
		if err == nil {
			res.Body.Close()
		} else if time.Now().Before(until) {
			cl.c.T.Errorf("a request from %s failed: %v", cl.region.Name, err)
		}
	}
}

// startLoad has the clients of every region send requests until stop is called.
func startLoad(c *harness.Cluster, ttlSeconds int) (stop func()) {
	ctx, cancel := context.WithCancel(c.T.Context())
	var running sync.WaitGroup
	for _, r := range c.Regions {
		clients := newCachingClients(c, r, ttlSeconds)
		clients.request()
		if len(clients.cached) == 0 {
			c.T.Errorf("the clients of %s get no answer", r.Name)
		}

		running.Go(func() {
			for tick := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-tick {
				clients.request()
			}
		})
	}

	return func() {
		cancel()
		running.Wait()
	}
}
