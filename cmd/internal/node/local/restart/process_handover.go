package restart

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"
)

// A node restarts, with a new binary or configuration, without losing a query: its process starts a new one, and
// serves DNS until that does. Both have the same sockets, and a connection on which each step is one byte:
//
//  1. The new process has read its configuration, and asks to take over.
//  2. The old process transfers leadership, stops everything but DNS, and signals.
//  3. The new process starts like any node, publishes, and signals.
//  4. The old process stops serving DNS, and closes the connection.
//
// If the new process exits before step 3, the old one restarts the node within itself, by the same steps. One that
// has not reached that step within timeLimit is killed.

// Config tells a node when and how to start the process that replaces it.
type Config struct {
	Wanted <-chan os.Signal                                              // each value requests a restart
	Start  func(sockets []*os.File) (line io.ReadWriteCloser, err error) // starts the new process, and returns a connection to it, which may have a method Kill()
	Level  func() (int, error)                                           // returns the highest feature level of the binary that Start would run; may be nil

	NotStarted func(error) // is told why a requested process was not started; may be nil
}

// Requiring returns a copy of c that refuses to start a binary below the cluster's feature level. Such a process could
// not apply the log, and would serve frozen data. The old process must check, because the new one may be too old to.
func (c Config) Requiring(clusterLevel func() int) Config {
	start := c.Start
	if c.Level == nil {
		return c
	}

	c.Start = func(sockets []*os.File) (io.ReadWriteCloser, error) {
		level, err := c.Level()
		if err != nil {
			return nil, fmt.Errorf("cannot ask the new binary for its feature level: %w", err)
		}
		if needed := clusterLevel(); level < needed {
			return nil, fmt.Errorf("the new binary is too old: it supports feature level %d, and the cluster is at level %d; install a newer release", level, needed)
		}
		return start(sockets)
	}
	return c
}

// signalStep signals the next step of the handover to the other process.
func signalStep(conn io.Writer) error {
	_, err := conn.Write([]byte{1})
	return err
}

// AwaitStep waits for the other process to signal the next step.
func AwaitStep(conn io.Reader) error {
	_, err := io.ReadFull(conn, make([]byte, 1))
	return err
}

// OldProcess is the process that this one replaces, if there is one.
type OldProcess struct {
	conn      io.ReadWriteCloser // nil if there is no old process
	onServing func()             // called when this process serves DNS
	once      sync.Once
	ended     chan struct{} // closed when only this process serves DNS
}

// NewOldProcess returns a handle for the process at the other end of conn, which may be nil. onServing is called once
// this process serves DNS.
func NewOldProcess(conn io.ReadWriteCloser, onServing func()) *OldProcess {
	return &OldProcess{conn: conn, onServing: onServing, ended: make(chan struct{})}
}

// Done returns a channel that is closed when only this process serves DNS.
func (p *OldProcess) Done() <-chan struct{} { return p.ended }

// AwaitRelease asks the old process to release the data directory and every port but DNS, and waits until it has.
func (p *OldProcess) AwaitRelease() error {
	if p.conn == nil {
		return nil
	}

	err := signalStep(p.conn)
	if err == nil {
		err = AwaitStep(p.conn)
	}
	if err != nil {
		return fmt.Errorf("the restart failed: the old Meridian process exited before it had handed over to this new one: %w", err)
	}
	return nil
}

// Dismiss tells the old process to stop serving DNS, because this one now serves or never will. It does not block, and
// only the first call has an effect.
func (p *OldProcess) Dismiss() {
	p.once.Do(func() {
		go func() { // publishing must not wait for the other process
			defer close(p.ended)
			p.onServing()
			if p.conn != nil && signalStep(p.conn) == nil {
				_ = AwaitStep(p.conn) // returns when the connection closes
			}
		}()
	})
}

// ErrReplaced stops everything in a node but DNS, because a new process is taking over.
var ErrReplaced = errors.New("this process is stopping, because a restart is handing over to a new process")

// AwaitNewProcess starts a new process whenever a restart is requested, and returns the connection to the first that
// asks to take over. It returns nil if ctx is done first.
func AwaitNewProcess(ctx context.Context, s Config, before *OldProcess, sockets func() ([]*os.File, error), log *slog.Logger) io.ReadWriteCloser {
	select {
	case <-before.ended: // finish the previous handover first
	case <-ctx.Done():
		return nil
	}

	for {
		select {
		case signal := <-s.Wanted:
			log.Info("starting a replacement process", "signal", signal)
		case <-ctx.Done():
			return nil
		}

		var conn io.ReadWriteCloser
		files, err := sockets()
		if err == nil {
			conn, err = s.Start(files)
			CloseAll(files)
		}
		if err != nil && s.NotStarted != nil {
			s.NotStarted(err)
		}

		if err == nil {
			conn = newSuccessor(conn, log)
			stop := context.AfterFunc(ctx, func() { conn.Close() })
			err = AwaitStep(conn)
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

// HandOver tells the new process to start, and calls end to stop serving DNS once that process serves. It reports
// whether the handover completed.
func HandOver(ctx context.Context, successor io.ReadWriteCloser, stopDNS func()) (completed bool) {
	defer successor.Close()
	stop := context.AfterFunc(ctx, func() { successor.Close() })
	defer stop()
	if signalStep(successor) != nil || AwaitStep(successor) != nil {
		return false
	}
	stopDNS()
	return true
}

// CloseAll closes files, ignoring errors.
func CloseAll(files []*os.File) {
	for _, f := range files {
		f.Close()
	}
}
