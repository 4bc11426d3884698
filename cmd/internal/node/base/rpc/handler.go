package rpc

import (
	"context"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// ErrOutOfRange is a handler's error for a request with a value that no member sends.
var ErrOutOfRange = apierr.Errorf(apierr.Invalid, "cannot read the request: a value is out of range")

// Plain adapts a handler that needs no context and cannot fail to peer.Handle. serve gets the caller's member ID.
func Plain[In, Out any](serve func(from string, in In) Out) func(context.Context, string, In) (Out, error) {
	return func(_ context.Context, from string, in In) (Out, error) { return serve(from, in), nil }
}
