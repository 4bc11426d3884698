package restart

import (
	"context"
	"io"
	"log/slog"
	"net"
	"time"
)

// retryDelay is the pause between attempts to restart the node within the process.
const retryDelay = 5 * time.Second

// LameDuck waits, while this process serves only DNS, until the new process does or ctx is done. If the new process
// fails, LameDuck restarts the node within this one: it calls runNode, which must start a node that takes over through
// the given connection, as a new process would, and return when that node stops.
func LameDuck(
	ctx context.Context, newProcess io.ReadWriteCloser, stopDNS func(),
	runNode func(ctx context.Context, before io.ReadWriteCloser) error, log *slog.Logger,
) error {
	log.Info("serving DNS until the new process is ready")
	if HandOver(ctx, newProcess, stopDNS) {
		log.Info("the new process has taken over")
		return nil
	}

	if ctx.Err() == nil {
		log.Error("the new process exited before it was ready; restarting the node in this process, which keeps serving its last state")
	}
	return InProcess(ctx, stopDNS, runNode, log)
}

// InProcess restarts the node within this process, which serves only DNS until the new node does. It returns when that
// node stops. runNode is as for [LameDuck].
func InProcess(
	ctx context.Context, stopDNS func(), runNode func(ctx context.Context, before io.ReadWriteCloser) error, log *slog.Logger,
) error {
	for ctx.Err() == nil {
		conn, ended := startInProcess(ctx, runNode)
		answered := HandOver(ctx, conn, stopDNS)
		err := <-ended
		if answered || ctx.Err() != nil {
			return err
		}

		log.Error("the node failed to start; retrying", "error", err, "in", retryDelay)
		select {
		case <-time.After(retryDelay):
		case <-ctx.Done():
		}
	}

	return nil
}

// startInProcess calls runNode in the background, and returns the connection to that node. ended receives its result.
func startInProcess(
	ctx context.Context, runNode func(context.Context, io.ReadWriteCloser) error,
) (conn io.ReadWriteCloser, ended <-chan error) {
	localEnd, successorEnd := net.Pipe()
	done := make(chan error, 1)
	go func() {
		defer successorEnd.Close()
		done <- runNode(ctx, successorEnd)
	}()

	_ = AwaitStep(localEnd) // its request to take over; a failure shows in the handover
	return localEnd, done
}
