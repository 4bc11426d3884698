package rpc

import (
	"context"
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// JSONHandler returns a handler for the calls that CallJSON makes. serve gets the caller's member ID.
func JSONHandler[In, Out any](serve func(from string, in In) Out) peer.Handler {
	return func(_ context.Context, from string, body []byte) ([]byte, error) {
		var in In
		if err := json.Unmarshal(body, &in); err != nil {
			return nil, apierr.Errorf(apierr.Invalid, "cannot read the request: %v", err)
		}
		return json.Marshal(serve(from, in))
	}
}
