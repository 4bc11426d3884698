package versions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// askTimeout is how long a member may take to name its version. It allows for a new connection between continents, and
// a lost packet.
const askTimeout = 3 * time.Second

// ErrTooOld is wrapped by the errors that are caused by a member's version.
var ErrTooOld = errors.New("this version runs only beside " + feature.PreviousRelease + " and later")

// Running is what a running member says of itself. The keys are those of every release's reply to [rpc.CallStatus].
type Running struct {
	ID      string `json:"id"`
	Node    string `json:"node"`
	Voter   bool   `json:"voter"`
	Version string `json:"version"`
	Level   int    `json:"able"` // 0 from 0.1.0
}

func (r Running) isTooOld() bool { return r.Level < feature.Previous }

// callRunning is [rpc.CallStatus] with only the part of the reply that all releases share.
var callRunning = peer.Call[rpc.StatusRequest, Running]{Spec: rpc.CallStatus.Spec}

// Ask asks the member at addr what it runs. Unless id is empty, the member must have that ID.
func Ask(ctx context.Context, port *peer.Port, id, addr string) (Running, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()

	return peer.Ask(ctx, port.Unscreened(id), addr, callRunning, rpc.StatusRequest{})
}

// maxNamed is how many members a message names.
const maxNamed = 10

// describe names members and their versions, as in "ns1 (v0.7.0) and ns2 (v0.8.0)".
func describe(members []Running) string {
	var names []string
	for _, r := range members {
		if r.Version == "" {
			names = append(names, r.Node)
		} else {
			names = append(names, fmt.Sprintf("%s (%s)", r.Node, r.Version))
		}
	}

	slices.Sort(names)
	return message.Series(slices.Compact(names), maxNamed)
}
