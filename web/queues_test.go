package web_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// burstSize is more than the reads or writes that one caller may run at once.
const burstSize = 70

// stallReads fills the caller's part of the queue of reads.
func (p *pipeServer) stallReads() { p.stallUploads("POST", "/suggestions/edit") }

// stallUploads starts a burst of requests whose bodies never arrive.
func (p *pipeServer) stallUploads(method, path string) {
	for range burstSize {
		p.open(method, path, asJSON, 1000)
	}
	synctest.Wait()
}

// start sends a request, and returns where its status will be once the response begins.
func (p *pipeServer) start(method, path, media, body string) *atomic.Int32 {
	return awaitStatus(p.open(method, path, media, len(body)), body)
}

func awaitStatus(c net.Conn, body string) *atomic.Int32 {
	status := new(atomic.Int32)
	if body != "" {
		go io.WriteString(c, body)
	}

	go func() {
		if res, err := http.ReadResponse(bufio.NewReader(c), nil); err == nil {
			status.Store(int32(res.StatusCode))
			_, _ = io.Copy(io.Discard, res.Body)
		}
	}()
	return status
}

// neverBehindReads matches the routes that queue behind neither large reads, writes nor plans.
var neverBehindReads = regexp.MustCompile(`^(` + strings.Join([]string{
	`\w+ /(session|auth|controls|switches|docs).*`,
	`\w+ /pools/{name}/endpoints/{endpoint}`,
	`GET /(events|openapi.json|ended-drains|targets|residual|drained|probe-traits|sidecar/sites|load|latency|signals/{name}|drills/{id}|zones/{zone}(/delegation)?)`,
	`GET /(cluster|status|stats|queries|transfers|notifications(/deliveries)?|incidents.*|health/.*|.*/availability)`,
	`GET /(drafts/{id}|.*preflight|.*/failover|revisions/.*)`,
	`PUT /(observations|load|latency|signals/{name})`,
	`POST /(sidecar/.*|beacons|backup/passphrase|cluster/(step-down|confirm-stopped)|drills.*|health/.*|notifications/{name}/test|zones/{zone}/dnssec/export)`,
	`DELETE /(signals/{name}|cluster/members/{node})`,
}, "|") + `)$`)

func TestEveryRouteQueuesUnlessItIsUrgent(t *testing.T) {
	doc, err := loadContract()
	if err != nil {
		t.Fatal(err)
	}

	synctest.Test(t, func(t *testing.T) {
		p := newPipeServer(t, webtest.New())
		p.stallReads()
		p.stallUploads("PUT", "/regions/a")
		p.stallUploads("POST", "/changes/plan")

		for path, item := range doc.Paths.Map() {
			for method, op := range item.Operations() {
				if op.OperationID == "getDebugArchive" { // a profile needs the real clock
					continue
				}

				ex := examples[op.OperationID]
				c := p.open(method, ex.path, asJSON, len(ex.body))
				status := awaitStatus(c, ex.body)
				synctest.Wait()

				route := method + " " + path
				if waits, want := status.Load() == 0, !neverBehindReads.MatchString(route); waits != want {
					t.Errorf("%s: waiting is %v (status %d), want %v", route, waits, status.Load(), want)
				}
				c.Close()
			}
		}
	})
}

func TestBurstLeavesRoomForOtherCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := webtest.New()
		node.AddToken("deadbeef", "another", policy.RoleViewer)
		p := newPipeServer(t, node)
		p.stallReads()

		client, server := net.Pipe()
		defer client.Close()

		p.conns <- server
		fmt.Fprint(client, "GET /api/v1/zones HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer another\r\n\r\n")
		status := awaitStatus(client, "")
		synctest.Wait()

		if status.Load() != http.StatusOK {
			t.Errorf("another caller's read has status %d, want 200 at once", status.Load())
		}
	})
}

func TestBurstWaitsBehindOtherRoutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPipeServer(t, webtest.New())
		p.stallReads()
		time.Sleep(time.Second)

		same := p.start("POST", "/suggestions/edit", asJSON, "{}")
		other := p.start("GET", "/zones", asJSON, "")
		time.Sleep(10 * time.Second) // the first of the stalled reads are cut off
		if same.Load() != 0 || other.Load() != http.StatusOK {
			t.Errorf("the burst's route has status %d and another has %d, want none and 200", same.Load(), other.Load())
		}
	})
}

func TestReadThatWaitsTooLongIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPipeServer(t, webtest.New())
		p.stallReads() // twelve at a time, for ten seconds each

		// The read must give up between two turns, or it could get a place that is freed at the same instant.
		<-time.After(5 * time.Second)
		p.stallReads()

		if status := p.send("POST", "/suggestions/edit", asJSON, "{}"); status != http.StatusTooManyRequests {
			t.Errorf("got status %d, want 429", status)
		}
	})
}

func TestWaitingRequestsHoldNoShare(t *testing.T) {
	for name, wait := range map[string]func(*pipeServer){
		"streams":    func(p *pipeServer) { p.start("GET", "/events", asJSON, "") },
		"long polls": func(p *pipeServer) { p.start("GET", "/config?wait=1m&index=99", asJSON, "") },
		"samples":    func(p *pipeServer) { p.start("GET", "/queries?wait=30s", asJSON, "") },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newPipeServer(t, webtest.New())
				p.start("PUT", "/queries", asJSON, `{"sample": "1/100", "for": "10m"}`)
				synctest.Wait()

				for range burstSize {
					wait(p)
				}
				synctest.Wait()

				for _, path := range []string{"/config", "/cluster"} {
					read := p.start("GET", path, asJSON, "")
					synctest.Wait()
					if read.Load() != http.StatusOK {
						t.Errorf("%s has status %d, want 200 at once", path, read.Load())
					}
				}
			})
		})
	}
}

// A node that stops cancels its requests, which ends the long polls early.
func TestCancelledRequestRunsIfThereIsRoom(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	request := httptest.NewRequestWithContext(ctx, "GET", "/api/v1/config?wait=1m&index=99", nil)
	request.Header.Set("Authorization", "Bearer "+webtest.Token)
	response := httptest.NewRecorder()
	web.New(web.Config{Node: webtest.New(), Log: slog.New(slog.DiscardHandler)}).ServeHTTP(response, request)

	if response.Code != http.StatusOK {
		t.Errorf("got status %d, want 200: %s", response.Code, response.Body)
	}
}

// Each pool and each endpoint counts, so that a larger configuration leaves room for fewer reads.
func TestReadsAreChargedByTheConfiguration(t *testing.T) {
	for endpoints, want := range map[int]int32{1: http.StatusOK, 250: 0} {
		text := `{"pools":[{"name":"a","endpoints":[` + repeatItems(endpoints, `{"name":"e#","address":"2001:db8::#"}`) + `]}]}`
		config, err := document.Decode([]byte(text), "")
		if err != nil {
			t.Fatal(err)
		}

		synctest.Test(t, func(t *testing.T) {
			node := webtest.New()
			if _, err := node.Apply(change.Change{Body: change.PutConfig{Config: *config}}); err != nil {
				t.Fatal(err)
			}

			p := newLimitedPipeServer(t, node, 4<<20)
			p.open("POST", "/suggestions/edit", asJSON, 1000)
			synctest.Wait()

			status := p.start("GET", "/zones", asJSON, "")
			synctest.Wait()
			if status.Load() != want {
				t.Errorf("with %d endpoints, a second read has status %d, want %d", endpoints, status.Load(), want)
			}
		})
	}
}

func TestBurstYieldsToNewControl(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPipeServer(t, slowNode{webtest.New()})
		p.stallReads()
		time.Sleep(7 * time.Second)

		read := p.start("GET", "/zones", asJSON, "")
		p.start("POST", "/controls", asJSON, drainUSEast) // takes until 15 s
		time.Sleep(5 * time.Second)                       // the stalled reads have made room at 10 s
		if read.Load() != 0 {
			t.Errorf("a read has status %d while the control is created, want it to wait", read.Load())
		}

		time.Sleep(4 * time.Second)
		if read.Load() != http.StatusOK {
			t.Errorf("the read has status %d after the control, want 200", read.Load())
		}
	})
}
