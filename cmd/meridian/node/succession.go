package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"sync"
	"time"
)

// A node restarts, with a new binary or configuration, without losing a query: its process starts a new one, and
// serves DNS until that does. Both have the same sockets, and a connection on which each step is one byte:
//
//  1. The new process has read its configuration, and asks to take over.
//  2. The old process transfers leadership, stops everything but DNS, and signals.
//  3. The new process starts like any node, publishes, and signals.
//  4. The old process stops serving DNS, and closes the connection.
//
// If the new process exits before step 3, the old one restarts the node within itself, by the same steps.

// Succession tells a node when and how to start the process that replaces it.
type Succession struct {
	Wanted <-chan os.Signal                                              // each value requests a restart
	Start  func(sockets []*os.File) (line io.ReadWriteCloser, err error) // starts the new process, and returns a connection to it
}

// signalStep signals the next step of the handover to the other process.
func signalStep(conn io.Writer) error {
	_, err := conn.Write([]byte{1})
	return err
}

// awaitStep waits for the other process to signal the next step.
func awaitStep(conn io.Reader) error {
	_, err := io.ReadFull(conn, make([]byte, 1))
	return err
}

// oldProcess is the process that this one replaces, if there is one.
type oldProcess struct {
	conn      io.ReadWriteCloser // nil if there is no old process
	onServing func()             // called when this process serves DNS
	once      sync.Once
	ended     chan struct{} // closed when only this process serves DNS
}

// newOldProcess returns a handle for the process at the other end of conn, which may be nil. onServing is called once
// this process serves DNS.
func newOldProcess(conn io.ReadWriteCloser, onServing func()) *oldProcess {
	return &oldProcess{conn: conn, onServing: onServing, ended: make(chan struct{})}
}

// done returns a channel that is closed when only this process serves DNS.
func (p *oldProcess) done() <-chan struct{} { return p.ended }

// awaitRelease asks the old process to release the data directory and every port but DNS, and waits until it has.
func (p *oldProcess) awaitRelease() error {
	if p.conn == nil {
		return nil
	}
	err := signalStep(p.conn)
	if err == nil {
		err = awaitStep(p.conn)
	}
	if err != nil {
		return fmt.Errorf("the process being replaced has exited: %w", err)
	}
	return nil
}

// dismiss tells the old process to stop serving DNS, because this one now serves or never will. It does not block, and
// only the first call has an effect.
func (p *oldProcess) dismiss() {
	p.once.Do(func() {
		go func() { // publishing must not wait for the other process
			defer close(p.ended)
			p.onServing()
			if p.conn != nil && signalStep(p.conn) == nil {
				_ = awaitStep(p.conn) // returns when the connection closes
			}
		}()
	})
}

// errReplaced stops everything in a node but DNS, because a new process is taking over.
var errReplaced = errors.New("handing over to a new process")

// awaitNewProcess starts a new process whenever a restart is requested, and returns the connection to the first that asks to
// take over. It returns nil if ctx is done first.
func awaitNewProcess(ctx context.Context, s Succession, before *oldProcess, sockets func() ([]*os.File, error), log *slog.Logger) io.ReadWriteCloser {
	select {
	case <-before.ended: // finish the previous handover first
	case <-ctx.Done():
		return nil
	}
	for {
		select {
		case <-s.Wanted:
		case <-ctx.Done():
			return nil
		}
		log.Info("starting a replacement process")
		var conn io.ReadWriteCloser
		files, err := sockets()
		if err == nil {
			conn, err = s.Start(files)
			closeAll(files)
		}
		if err == nil {
			stop := context.AfterFunc(ctx, func() { conn.Close() })
			err = awaitStep(conn)
			if stop() && err == nil {
				return conn
			}
			conn.Close()
		}
		if ctx.Err() == nil {
			log.Error("the replacement process failed, so this one keeps running; see its errors above", "error", err)
		}
	}
}

// announceServing passes the DNS sockets to Options.Answers, to signal that this process serves DNS.
func (n *Node) announceServing() {
	if n.opts.Answers == nil {
		return
	}
	sockets, err := n.sockets.Files()
	if err != nil {
		n.log.Warn("could not keep the DNS sockets for the next process", "error", err)
	}
	n.opts.Answers(sockets)
	closeAll(sockets)
}

// awaitRestart returns errReplaced when a new process asks to take over, or nil when ctx is done.
func (n *Node) awaitRestart(ctx context.Context) error {
	if n.newProcess = awaitNewProcess(ctx, n.opts.Succession, n.oldProcess, n.sockets.Files, n.log); n.newProcess != nil {
		return errReplaced
	}
	return nil
}

// lameDuck serves only DNS until the new process does, or ctx is done. end stops the DNS server. If the new process
// fails, the node restarts within this one.
func (n *Node) lameDuck(ctx context.Context, end func()) error {
	n.log.Info("serving DNS until the new process is ready")
	if handOver(ctx, n.newProcess, end) {
		n.log.Info("the new process has taken over")
		return nil
	}
	for ctx.Err() == nil {
		n.log.Error("the new process exited before it was ready; restarting the node in this process, which keeps serving its last state")
		conn, ended := n.restartInProcess(ctx)
		answered := handOver(ctx, conn, end)
		err := <-ended
		if answered || ctx.Err() != nil {
			return err
		}
		n.log.Error("the node failed to start; retrying", "error", err, "in", restartRetryDelay)
		select {
		case <-time.After(restartRetryDelay):
		case <-ctx.Done():
		}
	}
	return nil
}

// restartRetryDelay is the pause between attempts to restart the node within the process.
const restartRetryDelay = 5 * time.Second

// handOver tells the new process to start, and calls end to stop serving DNS once that process serves. It reports
// whether the handover completed.
func handOver(ctx context.Context, successor io.ReadWriteCloser, end func()) (relieved bool) {
	defer successor.Close()
	stop := context.AfterFunc(ctx, func() { successor.Close() })
	defer stop()
	if signalStep(successor) != nil || awaitStep(successor) != nil {
		return false
	}
	end()
	return true
}

// restartInProcess starts a new Node in this process, which takes over as a new process would. ended receives its result.
func (n *Node) restartInProcess(ctx context.Context) (conn io.ReadWriteCloser, ended <-chan error) {
	mine, theirs := net.Pipe()
	done := make(chan error, 1)
	go func() {
		defer theirs.Close()
		opts, err := n.opts, error(nil)
		opts.Before = theirs
		if opts.Sockets, err = n.sockets.Files(); err != nil {
			done <- err
			return
		}
		next, err := New(n.cfg, opts)
		if err == nil {
			err = next.Run(ctx)
		}
		done <- err
	}()
	_ = awaitStep(mine) // its request to take over; a failure shows in the handover
	return mine, done
}

// closeAll closes files, ignoring errors.
func closeAll(files []*os.File) {
	for _, f := range files {
		f.Close()
	}
}
