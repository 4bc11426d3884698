package web_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// pipeServer is an API server on in-memory connections that follow a synctest bubble's clock.
type pipeServer struct {
	t      *testing.T
	conns  chan net.Conn
	closed chan struct{}
}

func newPipeServer(t *testing.T, node web.Node) *pipeServer {
	return newLimitedPipeServer(t, node, 1<<40)
}

func newLimitedPipeServer(t *testing.T, node web.Node, memory int64) *pipeServer {
	p := &pipeServer{t, make(chan net.Conn), make(chan struct{})}
	s := web.NewServer(web.New(web.Config{Node: node, Log: slog.New(slog.DiscardHandler), Memory: memory, Now: func() time.Time { return webtest.Start }}))
	go s.Serve(p)
	t.Cleanup(func() {
		s.Close()
		time.Sleep(time.Minute) // of the bubble's clock, in which the server closes its connections
	})
	return p
}

func (p *pipeServer) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipeServer) Close() error {
	close(p.closed)
	return nil
}
func (p *pipeServer) Addr() net.Addr { return &net.TCPAddr{} }

// open sends the headers of a request whose body has size bytes.
func (p *pipeServer) open(method, path, media string, size int) net.Conn {
	client, server := net.Pipe()
	p.conns <- server
	p.t.Cleanup(func() { client.Close() })
	fmt.Fprintf(client, "%s /api/v1%s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n", method, path, webtest.Token, media, size)
	return client
}

// send sends a whole request, and returns the response's status, or 0.
func (p *pipeServer) send(method, path, media, body string) int {
	c := p.open(method, path, media, len(body))
	go io.WriteString(c, body)
	return statusFrom(c)
}

func statusFrom(c net.Conn) int {
	res, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return 0
	}
	_, _ = io.Copy(io.Discard, res.Body)
	return res.StatusCode
}

func TestStalledClientsGiveUpTheirTurn(t *testing.T) {
	const plan = "/config?dryRun=true&merge=true"
	large := `{"pools":[` + repeatItems(500, `{"name":"p#","endpoints":[{"name":"a","address":"192.0.2.1"}]}`) + `]}` + strings.Repeat(" ", 64<<10)
	for name, stall := range map[string]func(*pipeServer){
		"silent upload": func(p *pipeServer) { p.open("POST", "/restore", "application/octet-stream", 1000) },
		"trickling upload": func(p *pipeServer) {
			c := p.open("PUT", plan, "application/json", 1000)
			for range 1000 {
				_ = c.SetWriteDeadline(time.Now().Add(time.Second))
				if _, err := io.WriteString(c, " "); err != nil {
					return
				}
				time.Sleep(time.Second)
			}
		},
		"unread response": func(p *pipeServer) { _, _ = io.WriteString(p.open("PUT", plan, "application/json", len(large)), large) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newPipeServer(t, webtest.New())
				var stalled sync.WaitGroup
				defer stalled.Wait()

				for range 2 { // as many as run at once
					stalled.Go(func() { stall(p) })
				}

				synctest.Wait()
				start := time.Now()
				if status := p.send("PUT", plan, "application/json", "{}"); status != http.StatusOK || time.Since(start) == 0 {
					t.Errorf("status %d after %v", status, time.Since(start))
				}
			})
		})
	}
}

func TestSlowUploadsThatKeepMovingSucceed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		piece := strings.Repeat(" ", 64<<10)
		c := newPipeServer(t, webtest.New()).open("PUT", "/config?merge=true", "application/json", 10*len(piece)+2)
		for range 10 {
			time.Sleep(8 * time.Second)
			_, _ = io.WriteString(c, piece)
		}

		_, _ = io.WriteString(c, "{}")
		if status := statusFrom(c); status != http.StatusOK {
			t.Errorf("status %d", status)
		}
	})
}

func TestConcurrentInvalidRequestsAreAllRefusedSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, start := newPipeServer(t, webtest.New()), time.Now()
		padding, end := strings.Repeat(" ", 64<<10), `{"pools":[{}]}`
		var clients sync.WaitGroup
		for range 8 {
			clients.Go(func() {
				c := p.open("PUT", "/config?dryRun=true", "application/json", len(padding)+len(end))
				clients.Go(func() {
					if _, err := io.WriteString(c, padding); err == nil {
						time.Sleep(2 * time.Second) // stands for the work of checking it
						_, _ = io.WriteString(c, end)
					}
				})
				defer c.Close()

				if status := statusFrom(c); (status != 422 && status != 429) || time.Since(start) > 5*time.Second {
					t.Errorf("status %d after %v", status, time.Since(start))
				}
			})
		}
		clients.Wait()
	})
}

// slowNode takes eight seconds to commit a change.
type slowNode struct{ *webtest.Node }

func (n slowNode) Propose(ctx context.Context, c change.Change) (policy.Outcome, error) {
	select {
	case <-time.After(8 * time.Second):
		return n.Node.Propose(ctx, c)
	case <-ctx.Done():
		return policy.Outcome{}, ctx.Err()
	}
}

// Only the node knows whether a write is making progress, so the API sets no limit of its own.
func TestSlowWriteIsNotCutShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPipeServer(t, slowNode{webtest.New()})
		zone := "@ 60 SOA ns.example.net. admin 1 3600 600 86400 60\n@ 60 NS ns.example.net.\n"
		if status := p.send("PUT", "/zones/example.org", "text/dns", zone); status != http.StatusCreated {
			t.Errorf("status %d", status)
		}
	})
}
