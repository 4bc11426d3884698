package node

import (
	"context"
	"io"
	"net"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/restart"
)

// GracefulRestart tells a node when and how to start the process that replaces it.
type GracefulRestart = restart.Config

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
	restart.CloseAll(sockets)
}

// awaitRestart returns restart.ErrReplaced when a new process asks to take over, or nil when ctx is done.
func (n *Node) awaitRestart(ctx context.Context) error {
	succession := n.opts.Succession.Requiring(func() int { return n.State().Feature })
	n.newProcess = restart.AwaitNewProcess(ctx, succession, n.oldProcess, n.sockets.Files, n.log)
	if n.newProcess != nil {
		return restart.ErrReplaced
	}
	return nil
}

// lameDuck serves only DNS until the new process does, or ctx is done. end stops the DNS server. If the new process
// fails, the node restarts within this one.
func (n *Node) lameDuck(ctx context.Context, end func()) error {
	n.log.Info("serving DNS until the new process is ready")
	if restart.HandOver(ctx, n.newProcess, end) {
		n.log.Info("the new process has taken over")
		return nil
	}

	for ctx.Err() == nil {
		n.log.Error("the new process exited before it was ready; restarting the node in this process, which keeps serving its last state")
		conn, ended := n.restartInProcess(ctx)
		answered := restart.HandOver(ctx, conn, end)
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

// restartInProcess starts a new Node in this process, which takes over as a new process would. ended receives its
// result.
func (n *Node) restartInProcess(ctx context.Context) (conn io.ReadWriteCloser, ended <-chan error) {
	localEnd, successorEnd := net.Pipe()
	done := make(chan error, 1)
	go func() {
		defer successorEnd.Close()

		opts, err := n.opts, error(nil)
		opts.Before = successorEnd
		if opts.Sockets, err = n.sockets.Files(); err != nil {
			done <- err
			return
		}

		next, err := open(n.cfg, opts, false) // a broken file must not keep the node from coming back
		if err == nil {
			err = next.Run(ctx)
		}
		done <- err
	}()

	_ = restart.AwaitStep(localEnd) // its request to take over; a failure shows in the handover
	return localEnd, done
}
