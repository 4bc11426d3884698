package drill

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// Split describes a failover that some nodes missed, as when a region is lost together with its node.
type Split struct {
	Prompt []string // the nodes that removed the endpoints in time
	Lost   []string // the nodes that may have served old answers

	// Moved is the time from the first failed probe until the prompt nodes' TTL windows had closed. It is nil if the
	// targets recovered before that.
	Moved   *time.Duration
	AtLeast bool  // Moved counts from the decision, because the first failed probe is unknown
	Until   int64 // when the last lost node removed the endpoints; 0 if one never confirmed that
}

// SplitOf returns the split in a failover report, or nil if all nodes or none followed the decision in time, or if
// some clients had nowhere to go before the window closed.
func SplitOf(v *policy.EvacuationReport) *Split {
	s := &Split{AtLeast: v.At.First == 0}
	var first, closed int64
	for _, n := range v.Nodes {
		if n.Published != 0 {
			first = min(cmp.Or(first, n.Published), n.Published)
		}
	}

	for _, n := range v.Nodes {
		switch {
		case slices.Contains(v.Missing, n.Node):
			s.Lost = append(s.Lost, n.Node)
		case n.Published == 0: // it only answered test queries
		case n.Published-first > int64(lateAfter):
			s.Lost = append(s.Lost, n.Node)
			s.Until = max(s.Until, n.Published)
		default:
			s.Prompt = append(s.Prompt, n.Node)
			closed = max(closed, n.Closes)
		}
	}

	if len(s.Prompt) == 0 || len(s.Lost) == 0 || !beforeOutage(v, closed) {
		return nil
	}
	if len(v.Missing) > 0 {
		s.Until = 0
	}
	if v.At.Restored == 0 || closed <= v.At.Restored {
		s.Moved = new(time.Duration(max(0, closed-cmp.Or(v.At.First, v.At.Decided))))
	}
	return s
}

// MovedText says when the clients of the prompt nodes had moved.
func (s *Split) MovedText() string {
	nodes := strings.Join(s.Prompt, ", ")
	if s.Moved == nil {
		return fmt.Sprintf("the targets recovered before all clients of %s had moved", nodes)
	}

	since := "the first failure"
	if s.AtLeast {
		since = "the decision"
	}
	return fmt.Sprintf("%v after %s, for the clients of %s", s.Moved.Round(time.Millisecond), since, nodes)
}

// LostText says which nodes may have served old answers, and for how long.
func (s *Split) LostText() string {
	subject := "it"
	if len(s.Lost) > 1 {
		subject = "they"
	}

	text := fmt.Sprintf("%s missed the decision, and may have served old answers until %s returned", strings.Join(s.Lost, ", "), subject)
	if s.Until != 0 {
		text += fmt.Sprintf("; %s had removed the servers by %s", subject, formatTime(s.Until))
	}
	return text
}

// summaryRows returns the rows that lead a report's summary, or none if s is nil.
func (s *Split) summaryRows() [][2]string {
	if s == nil {
		return nil
	}
	return [][2]string{{"New connections moved", s.MovedText()}, {"Old answers", s.LostText()}}
}
