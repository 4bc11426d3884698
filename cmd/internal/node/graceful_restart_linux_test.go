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

	"github.com/miekg/dns"
	"golang.org/x/sys/unix"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/restart"
)

// Whatever happens to the new processes, a node answers every query, and is fully working after each attempt.
func TestGracefulRestart(t *testing.T) {
	cfg := nodetest.NodeConfig(t, "ns1")
	if err := cfg.Complete(); err != nil {
		t.Fatal(err)
	}
	type start func(sockets []*os.File) (io.ReadWriteCloser, error)
	wanted, starts := make(chan os.Signal), make(chan start)
	succeedBy := func(f start) {
		wanted <- nil
		starts <- f
	}
	opts := Options{Token: nodetest.Token, Log: slog.New(slog.DiscardHandler)}
	opts.Succession = GracefulRestart{Wanted: wanted, Start: func(sockets []*os.File) (io.ReadWriteCloser, error) { return (<-starts)(sockets) }}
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
	nodetest.Eventually(t, "the node answers", ready)

	var over atomic.Bool
	var requests sync.WaitGroup
	asked := 0
	requests.Go(func() {
		client := dns.Client{Timeout: nodetest.Patience}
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
			if err := restart.NewOldProcess(theirs, nil).AwaitRelease(); err != nil {
				t.Error(err)
			}
			if ready() {
				t.Error("what only one process may have is not given away")
			}
		}()
		return mine, nil
	})
	<-took
	nodetest.Eventually(t, "the node has restarted in its process", ready)

	succeedBy(func(sockets []*os.File) (io.ReadWriteCloser, error) {
		mine, theirs := net.Pipe()
		opts := Options{Token: nodetest.Token, Log: slog.New(slog.DiscardHandler), Before: theirs}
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
	nodetest.Eventually(t, "the successor answers", ready)
	over.Store(true)
	requests.Wait()
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
	t.Logf("%d queries were answered", asked)
}
