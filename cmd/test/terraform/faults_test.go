package terraform

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

func TestApplySurvivesLeaderDeath(t *testing.T) {
	t.Parallel()
	each := 15
	if tier.IsLong() {
		each = 333
	}
	c := startCluster(t, 3, nil)
	leader := c.Leader()
	c.Nodes[0], c.Nodes[leader] = c.Nodes[leader], c.Nodes[0] // the provider starts with the first address
	s := newStack(t, c)
	dying := c.Nodes[0]
	defer dying.Kill()
	c.Nodes = c.Nodes[1:]
	s.write(fmt.Sprintf(`
resource "meridian_zone" "z" {
  name        = "example.com"
  nameservers = ["ns1.example.net", "ns2.example.net"]
}
resource "meridian_pool" "p" {
  count     = %d
  name      = "p${count.index}"
  endpoints = [{ name = "a", address = cidrhost("198.18.0.0/16", count.index + 1) }]
}
resource "meridian_service" "s" {
  count = %[1]d
  name  = "s${count.index}.${meridian_zone.z.id}"
  steer = { pool = meridian_pool.p[count.index].id }
}
resource "meridian_record_set" "r" {
  count   = %[1]d
  zone    = meridian_zone.z.id
  name    = "r${count.index}.example.com"
  type    = "TXT"
  ttl     = 60
  records = ["record ${count.index}"]
}`, each))

	// The leader dies after a fixed number of writes, whichever nodes they go to, so the apply is certainly under way.
	var mu sync.Mutex
	writes := 0
	deliver := func(res *http.Response) bool {
		mu.Lock()
		defer mu.Unlock()
		if strings.HasSuffix(res.Request.URL.Path, "/changes") {
			writes++
			if writes == each {
				dying.Kill()
				return false
			}
		}
		return true
	}
	fronts := []string{proxy(t, dying.APIAddr, deliver)}
	for _, node := range c.Nodes {
		fronts = append(fronts, proxy(t, node.APIAddr, deliver))
	}
	s.env = append(s.env, "MERIDIAN_ADDR="+strings.Join(fronts, ","))
	start := time.Now()
	contains(t, s.apply(), fmt.Sprintf("Resources: %d added", 3*each+1))
	t.Logf("%d resources were applied in %v", 3*each+1, time.Since(start).Round(time.Second))
	mu.Lock()
	if writes < each {
		t.Errorf("the nodes got only %d writes, so the leader did not die", writes)
	}
	mu.Unlock()
	s.planIsEmpty()
	s.destroy()
	checkEmpty(t, c)
}

// proxy forwards requests to a node, and returns its own address. It cuts the connection instead of passing on a
// response for which deliver returns false.
func proxy(t *testing.T, node string, deliver func(*http.Response) bool) string {
	p := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: node})
	p.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
	p.ModifyResponse = func(res *http.Response) error {
		if !deliver(res) {
			return http.ErrAbortHandler
		}
		return nil
	}

	server := httptest.NewServer(p)
	t.Cleanup(server.Close)
	return server.URL
}

// The first response to each write is lost after the node has applied it.
func TestLostResponses(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	var mu sync.Mutex
	var lost []string
	tokens := 0
	front := proxy(t, c.Nodes[0].APIAddr, func(res *http.Response) bool {
		mu.Lock()
		defer mu.Unlock()

		key := res.Request.Header.Get("Idempotency-Key")
		if key == "" || slices.Contains(lost, key) {
			return true
		}

		if strings.HasSuffix(res.Request.URL.Path, "/tokens") {
			tokens++
			if tokens > 1 { // a token is shown once, so one response must arrive
				return true
			}
		}

		lost = append(lost, key)
		return false
	})

	credentials := manualExample(t, "meridian_secret")
	s.env = append(s.env, "MERIDIAN_ADDR="+front, "TF_VAR_db_password=x")
	s.write(credentials + `
resource "meridian_region" "r" { name = "r" }
output "id" { value = meridian_token.dashboard.token_id }`)
	contains(t, s.apply(), "4 added")
	contains(t, call(c, http.MethodGet, "/tokens", ""), `"id":"`+s.must("output", "-raw", "id")+`"`)
	s.destroy()
	checkEmpty(t, c)
	contains(t, call(c, http.MethodGet, "/tokens", ""), "!dashboard")
}
