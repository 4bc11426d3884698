package client

import (
	"fmt"
	"io"
	"strings"

	"github.com/meridian-gtm/meridian/policy/tail"
	"github.com/meridian-gtm/meridian/web/api"
)

// notMeasuredText describes a closed TTL window when nothing measures the target's traffic.
const notMeasuredText = "DNS caches have expired; traffic not measured"

// sparklineWidth is the most characters in a drawn tail.
const sparklineWidth = 60

// curveOf converts a tail from its API form. It returns nil for nil.
func curveOf(t *api.Tail) *tail.Curve {
	if t == nil {
		return nil
	}
	c := &tail.Curve{Source: t.Source, Before: t.Before, Rate: t.Rate, Problem: t.Problem, Gone50: t.Gone50, Gone90: t.Gone90, Gone99: t.Gone99}
	for _, p := range t.Points {
		c.Points = append(c.Points, tail.Point{From: p.From, To: p.To, Share: p.Share})
	}
	return c
}

// trafficWaitText says why drain --until-below is still waiting. Unless live is set, the text changes only in steps of
// ten points, so that it does not flood a log.
func trafficWaitText(t *api.Tail, live bool) string {
	switch {
	case t == nil:
		return "waiting: " + notMeasuredText + " (see meridian observe and meridian load pull)"
	case live || (t.Problem != "" && t.State == tail.Unknown):
		return "waiting: " + t.Text
	case t.Share == nil:
		return "waiting: traffic still arrives, and none was measured before the drain"
	case *t.Share >= 0.9:
		return "waiting: at least 90% of the traffic remains"
	}

	return fmt.Sprintf("waiting: less than %d%% of the traffic remains", int(*t.Share*10)*10+10)
}

// printTail prints how the traffic at a control's target has left and, once the TTL window has closed, whether the
// target is safe to power off.
func printTail(w io.Writer, v api.Control) {
	closed := v.Window.State == api.WindowStateDrained && v.Action == "drain"
	if v.Tail == nil {
		if closed {
			fmt.Fprintln(w, notMeasuredText)
		}
		return
	}

	c := curveOf(v.Tail)
	if line := c.Sparkline(sparklineWidth); line != "" {
		fmt.Fprintf(w, "0s %s %v\n%s\n", line, v.Tail.ThroughAt.Sub(v.Tail.StartAt), c.Milestones())
	}

	verdict := ""
	switch {
	case !closed:
	case v.Tail.State != tail.Gone:
		verdict = "not safe to power off: "
	case len(v.Outages) == 0 && !v.GiveWay && v.Covers != nil && len(v.Covers.SharedWith) == 0 && !strings.HasPrefix(v.Target, "service/"):
		verdict = "safe to power off: "
	}
	fmt.Fprintln(w, verdict+v.Tail.Text)
}
