package dnsreach

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// AddAlarms reports the running nodes that do not answer their peers, given every member's status. That is critical for
// one that has stopped answering them all. An address that has never answered is only a note, because it may be closed to
// peers on purpose.
func (c *Checker) AddAlarms(replies []rpc.Reply[rpc.StatusReply], a *policy.Alarms) {
	s := c.State()
	var silent []policy.Alarm
	for _, target := range replies {
		if target.Value.Reachable && target.Value.Published.Index == 0 { // still starting
			continue
		}
		if target.Value.Withholding || !c.shouldAnswer(s, target.Member) { // not every peer may know that
			continue
		}

		addr := dnsclient.AddressOf(target.Member)
		var lostBy []string
		var answers, awaited bool
		var failure string
		for _, peer := range replies {
			switch check := peer.Value.DNSChecks[target.ID]; {
			case check.Address != addr: // not checked, or before a move
				awaited = awaited || (peer.ID != target.ID && c.mayBeRestarting(peer))
			case check.Error == "":
				answers = true
			case check.HasAnswered:
				lostBy = append(lostBy, peer.Node)
				failure = check.Error
			case failure == "":
				failure = check.Error
			}
		}

		switch {
		case len(lostBy) > 0:
			slices.Sort(lostBy)
			kind := alarm.DNSSilent
			if answers || awaited {
				kind = kind.Mild()
			}

			text := fmt.Sprintf("%s is running, but no longer answers DNS queries from %s at %s (%s); check its firewall and its log",
				target.Node, strings.Join(lostBy, ", "), addr, failure)
			silent = append(silent, kind.New(text, target.Node))
		case failure != "" && !answers:
			advice := "open that port to the nodes, or set dns.advertise"
			if target.DNSAddress == "" {
				advice = "that address is a guess until the cluster's new features are switched on (meridian cluster upgrade)"
			}
			text := fmt.Sprintf("%s has never answered another node's DNS query at %s (%s), so a blocked port would go unnoticed; %s",
				target.Node, addr, failure, advice)
			a.Raise(alarm.DNSUnverified.New(text, target.Node))
		}
	}

	slices.SortFunc(silent, func(x, y policy.Alarm) int { return strings.Compare(x.Text, y.Text) })
	for _, found := range silent {
		a.Raise(found)
	}
}

// restartTime is how long the result of a node that has gone silent is awaited.
const restartTime = time.Minute

// mayBeRestarting reports whether a member is a node that has only just stopped, or has yet to check the others. It may
// be the one that gets answers.
func (c *Checker) mayBeRestarting(peer rpc.Reply[rpc.StatusReply]) bool {
	if peer.Agent || peer.Edge {
		return false
	}
	if peer.Value.Reachable {
		return len(peer.Value.DNSChecks) == 0
	}

	silence := c.Peers.Silence(peer.ID)
	return silence > 0 && silence < restartTime
}
