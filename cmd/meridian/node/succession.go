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

// say signals the next step of the handover to the other process.
func say(line io.Writer) error {
	_, err := line.Write([]byte{1})
	return err
}

// hear waits for the other process to signal the next step.
func hear(line io.Reader) error {
	_, err := io.ReadFull(line, make([]byte, 1))
	return err
}

// predecessor is the process that this one replaces, if there is one.
type predecessor struct {
	line    io.ReadWriteCloser // nil if there is no old process
	answers func()             // called when this process serves DNS
	once    sync.Once
	ended   chan struct{} // closed when only this process serves DNS
}

// newPredecessor returns a handle for the process at the other end of conn, which may be nil. onServing is called once
// this process serves DNS.
func newPredecessor(line io.ReadWriteCloser, answers func()) *predecessor {
	return &predecessor{line: line, answers: answers, ended: make(chan struct{})}
}

// done returns a channel that is closed when only this process serves DNS.
func (p *predecessor) done() <-chan struct{} { return p.ended }

// leaves asks the old process to release the data directory and every port but DNS, and waits until it has.
func (p *predecessor) leaves() error {
	if p.line == nil {
		return nil
	}
	err := say(p.line)
	if err == nil {
		err = hear(p.line)
	}
	if err != nil {
		return fmt.Errorf("the process being replaced has exited: %w", err)
	}
	return nil
}

// relieve tells the old process to stop serving DNS, because this one now serves or never will. It does not block, and
// only the first call has an effect.
func (p *predecessor) relieve() {
	p.once.Do(func() {
		go func() { // publishing must not wait for the other process
			defer close(p.ended)
			p.answers()
			if p.line != nil && say(p.line) == nil {
				_ = hear(p.line) // returns when the connection closes
			}
		}()
	})
}

// errSucceeded stops everything in a node but DNS, because a new process is taking over.
var errSucceeded = errors.New("handing over to a new process")

// claimed starts a new process whenever a restart is requested, and returns the connection to the first that asks to
// take over. It returns nil if ctx is done first.
func claimed(ctx context.Context, s Succession, before *predecessor, sockets func() ([]*os.File, error), log *slog.Logger) io.ReadWriteCloser {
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
		var line io.ReadWriteCloser
		files, err := sockets()
		if err == nil {
			line, err = s.Start(files)
			closeAll(files)
		}
		if err == nil {
			stop := context.AfterFunc(ctx, func() { line.Close() })
			err = hear(line)
			if stop() && err == nil {
				return line
			}
			line.Close()
		}
		if ctx.Err() == nil {
			log.Error("the replacement process failed, so this one keeps running; see its errors above", "error", err)
		}
	}
}

// answers passes the DNS sockets to Options.Answers, to signal that this process serves DNS.
func (n *Node) answers() {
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

// succeeded returns errSucceeded when a new process asks to take over, or nil when ctx is done.
func (n *Node) succeeded(ctx context.Context) error {
	if n.successor = claimed(ctx, n.opts.Succession, n.before, n.sockets.Files, n.log); n.successor != nil {
		return errSucceeded
	}
	return nil
}

// outlast serves only DNS until the new process does, or ctx is done. end stops the DNS server. If the new process
// fails, the node restarts within this one.
func (n *Node) outlast(ctx context.Context, end func()) error {
	n.log.Info("serving DNS until the new process is ready")
	if standIn(ctx, n.successor, end) {
		n.log.Info("the new process has taken over")
		return nil
	}
	for ctx.Err() == nil {
		n.log.Error("the new process exited before it was ready; restarting the node in this process, which keeps serving its last state")
		line, ended := n.again(ctx)
		answered := standIn(ctx, line, end)
		err := <-ended
		if answered || ctx.Err() != nil {
			return err
		}
		n.log.Error("the node failed to start; retrying", "error", err, "in", againAfter)
		select {
		case <-time.After(againAfter):
		case <-ctx.Done():
		}
	}
	return nil
}

// againAfter is the pause between attempts to restart the node within the process.
const againAfter = 5 * time.Second

// standIn tells the new process to start, and calls end to stop serving DNS once that process serves. It reports
// whether the handover completed.
func standIn(ctx context.Context, successor io.ReadWriteCloser, end func()) (relieved bool) {
	defer successor.Close()
	stop := context.AfterFunc(ctx, func() { successor.Close() })
	defer stop()
	if say(successor) != nil || hear(successor) != nil {
		return false
	}
	end()
	return true
}

// again starts a new Node in this process, which takes over as a new process would. ended receives its result.
func (n *Node) again(ctx context.Context) (line io.ReadWriteCloser, ended <-chan error) {
	mine, its := net.Pipe()
	done := make(chan error, 1)
	go func() {
		defer its.Close()
		opts, err := n.opts, error(nil)
		opts.Before = its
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
	_ = hear(mine) // its request to take over; a failure shows in the handover
	return mine, done
}

// closeAll closes files, ignoring errors.
func closeAll(files []*os.File) {
	for _, f := range files {
		f.Close()
	}
}
