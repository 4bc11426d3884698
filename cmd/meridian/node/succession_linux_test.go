package node

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sys/unix"
)

// Whatever happens to the new processes, a node answers every query, and is fully working after each attempt.
func TestGracefulRestart(t *testing.T) {
	cfg := nodeConfig(t, "ns1")
	if err := cfg.Complete(); err != nil {
		t.Fatal(err)
	}
	type start func(sockets []*os.File) (io.ReadWriteCloser, error)
	wanted, starts := make(chan os.Signal), make(chan start)
	succeedBy := func(f start) {
		wanted <- nil
		starts <- f
	}
	opts := Options{Token: testToken, Log: slog.New(slog.DiscardHandler)}
	opts.Succession = Succession{Wanted: wanted, Start: func(sockets []*os.File) (io.ReadWriteCloser, error) { return (<-starts)(sockets) }}
	n, err := New(cfg, opts)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	done := make(chan error, 2)
	go func() { done <- n.Run(ctx) }()
	ready := func() bool {
		res, err := http.Get("http://" + cfg.API.Listen + "/readyz")
		if err == nil {
			res.Body.Close()
		}
		return err == nil && res.StatusCode == http.StatusOK
	}
	defer http.DefaultClient.CloseIdleConnections()
	eventually(t, "the node answers", ready)

	var over atomic.Bool
	var requests sync.WaitGroup
	asked := 0
	requests.Go(func() {
		client := dns.Client{Timeout: patience}
		for !over.Load() {
			if _, _, err := client.Exchange(new(dns.Msg).SetQuestion("example.com.", dns.TypeA), cfg.DNS.Listen[0]); err != nil {
				t.Errorf("after %d queries: %v", asked, err)
				return
			}
			asked++
		}
	})

	succeedBy(func([]*os.File) (io.ReadWriteCloser, error) { return nil, io.ErrUnexpectedEOF })
	succeedBy(func([]*os.File) (io.ReadWriteCloser, error) { // exits without asking to take over
		mine, theirs := net.Pipe()
		return mine, theirs.Close()
	})
	took := make(chan struct{})
	succeedBy(func([]*os.File) (io.ReadWriteCloser, error) { // takes over, and exits before it serves
		mine, theirs := net.Pipe()
		go func() {
			defer close(took)
			defer theirs.Close()
			if err := newOldProcess(theirs, nil).awaitRelease(); err != nil {
				t.Error(err)
			}
			if ready() {
				t.Error("what only one process may have is not given away")
			}
		}()
		return mine, nil
	})
	<-took
	eventually(t, "the node has started anew in its process", ready)

	succeedBy(func(sockets []*os.File) (io.ReadWriteCloser, error) {
		mine, theirs := net.Pipe()
		opts := Options{Token: testToken, Log: slog.New(slog.DiscardHandler), Before: theirs}
		for _, f := range sockets { // a real process has its own descriptors
			fd, err := unix.Dup(int(f.Fd()))
			if err != nil {
				return nil, err
			}
			opts.Sockets = append(opts.Sockets, os.NewFile(uintptr(fd), "dns"))
		}
		go func() {
			defer theirs.Close()
			next, err := New(cfg, opts)
			if err == nil {
				err = next.Run(ctx)
			}
			done <- err
		}()
		return mine, nil
	})
	if err := <-done; err != nil {
		t.Error(err)
	}
	eventually(t, "the successor answers", ready)
	over.Store(true)
	requests.Wait()
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
	t.Logf("%d queries were answered", asked)
}

// Answers of the old process count as served until that process has stopped.
func TestSwapsWaitForOldProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mine, theirs := net.Pipe()
		p := newTestPublisher(t)
		p.oldProcess = newOldProcess(theirs, func() {})
		var seen []time.Duration
		began := time.Now()
		p.swapCallback = func(swap) { seen = append(seen, time.Since(began)) }
		s := newTestState(1)
		p.base = atIndex(s, 10)
		p.setState(atIndex(s, 20))
		defer p.start(t)()
		if _, err := mine.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		mine.Close()
		synctest.Wait()
		if len(seen) != 2 || seen[0] != 3*time.Second {
			t.Errorf("told of what left after %v", seen)
		}
	})
}

// An agent hands its ports over to a new process, and returns an error if that process fails.
func TestAgentGracefulRestart(t *testing.T) {
	for name, works := range map[string]bool{"it works": true, "it ends before": false} {
		t.Run(name, func(t *testing.T) {
			cfg := agentConfig(t, "probe", freeAddr(t))
			if err := cfg.Complete(); err != nil {
				t.Fatal(err)
			}
			wanted := make(chan os.Signal, 1)
			wanted <- nil
			successor := make(chan error, 1)
			a, err := newAgent(cfg, agentOptions{Token: testToken, Log: discardLog(), Succession: Succession{Wanted: wanted, Start: func([]*os.File) (io.ReadWriteCloser, error) {
				mine, theirs := net.Pipe()
				go func() {
					defer theirs.Close()
					next, err := newAgent(cfg, agentOptions{Token: testToken, Log: discardLog(), Before: theirs})
					if err == nil && works {
						next.oldProcess.dismiss()
						<-next.oldProcess.done()
					}
					if err == nil {
						next.close()
					}
					successor <- err
				}()
				return mine, nil
			}}})
			if err != nil {
				t.Fatal(err)
			}
			if err := a.Run(t.Context()); (err == nil) != works {
				t.Errorf("the agent ends with %v", err)
			}
			if err := <-successor; err != nil {
				t.Errorf("its successor: %v", err)
			}
		})
	}
}
