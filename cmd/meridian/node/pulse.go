package node

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

const pulseEvery = 100 * time.Millisecond

// pulse looks at what changes with time alone: the leader, and island mode.
func (n *Node) pulse(ctx context.Context) error {
	isle := island{grace: time.Duration(n.cfg.Cluster.Grace)}
	var near countdown
	return every(ctx, pulseEvery, func() {
		n.watchLeader()
		n.glass.step(ctx)
		s := n.State()
		n.watchMembers(s)
		n.upgrade.due(s, time.Now())
		list := n.checks.of(s)
		if near.step(s, list, n.hearing, n.leaderless() == 0, time.Now()) {
			n.publisher.setNear(near.of)
		}
		down, changed := isle.step(s, list, n.hearing.all(s, list), n.leaderless(), n.references.Abstaining(), time.Now())
		if !changed {
			return
		}
		n.publisher.setDown(down)
		names := make([]string, 0, len(down))
		for check := range down {
			names = append(names, endpointOf(check))
		}
		text := "this node follows the cluster's verdicts again"
		if len(down) > 0 {
			text = fmt.Sprintf("no leader: in island mode, this node has removed %s from its answers", strings.Join(names, ", "))
		}
		n.log.Warn(text)
		n.events.tell(policy.Event{Type: "island", Index: s.Index, Text: text, Data: names})
	})
}
