package main

import (
	"context"
	"errors"
	"time"
)

// interruptGrace is how long a write may go on after an interrupt. It leaves time to give up on one silent node, and to
// repeat the request at another.
const interruptGrace = time.Minute

var (
	errInterrupted = errors.New("the run was interrupted")
	errNotSent     = errors.New("the run was interrupted before this change was sent, so nothing was changed")
	errUnconfirmed = errors.New("the run was interrupted, and no node confirmed this change in the minute after that. " +
		"It may have been made. The next plan shows that, and prints an import block if one is needed")
)

// finishDespiteInterrupt calls write with a context that outlasts ctx by interruptGrace, unless ctx is done already.
// Terraform cancels ctx at the first Ctrl-C, but waits for the result. A write that was abandoned then could be
// committed without being in the state.
func finishDespiteInterrupt(ctx context.Context, write func(context.Context) error) error {
	if ctx.Err() != nil {
		return errNotSent
	}

	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()

	stop := context.AfterFunc(ctx, func() {
		select {
		case <-time.After(interruptGrace):
			cancel()
		case <-lasting.Done():
		}
	})
	defer stop()

	err := write(lasting)
	if errors.Is(err, errInterrupted) {
		return errUnconfirmed
	}
	return err
}
