package alerts

import (
	"context"
	"errors"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/notify"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

const (
	relayTimeout     = 15 * time.Second // for one node's attempt at a receiver
	mailRelayTimeout = 50 * time.Second // the same for a mail server
)

// callRelay asks a node to send a message for the leader.
var callRelay = peer.Call[notify.RelayRequest, notify.RelayReply]{Name: "relay-notice"}

// Relay asks the other nodes in turn to send a message, until the receiver responds to one.
func (w *Watcher) Relay(ctx context.Context, req notify.RelayRequest) (notify.RelayReply, error) {
	timeout := relayTimeout
	if o := w.State().Receivers.Ref(req.Receiver); o != nil && o.Spec.Email != nil {
		timeout = mailRelayTimeout
	}

	var byProxy *notify.RelayReply
	err := errors.New("no other node can be reached")
	silent := ""
	fresh := w.Vantage.FreshMembers()
	for _, m := range find.Voters(w.State(), w.Peers.Self()) {
		if !fresh(m.ID) {
			continue
		}

		var reply notify.RelayReply
		ctx, cancel := context.WithTimeout(ctx, timeout)
		reply, err = w.Peers.Ask(ctx, m.Cluster, callRelay, req)
		cancel()

		switch _, unanswered := errors.AsType[*peer.CallError](err); {
		case unanswered:
			silent = m.Node
		case err != nil:
		case !reply.ByProxy:
			return reply, nil
		case byProxy == nil || reply.Code >= 500: // which, unlike a refusal, is retried
			byProxy = &reply
		}
	}

	switch {
	case silent != "": // the message may have arrived
		return notify.RelayReply{Error: "the leader cannot reach the receiver, and " + silent + " did not say whether it could"}, nil
	case byProxy != nil:
		return *byProxy, nil
	}
	return notify.RelayReply{}, err
}

// serveRelay sends a message for the leader.
func (w *Watcher) serveRelay(ctx context.Context, from string, req notify.RelayRequest) (notify.RelayReply, error) {
	if from != w.Leaders.LeaderID() {
		return notify.RelayReply{}, apierr.Errorf(apierr.Unavailable, "this node sends notifications only for its leader")
	}
	return w.Notifier.Relay(ctx, req)
}
