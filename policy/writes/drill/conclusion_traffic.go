package drill

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// lateTraffic says whether clients still came to a report's targets after cached answers had expired. It says that none
// did only if logs covered that time, and no other figure disagrees.
func lateTraffic(v *policy.EvacuationReport) Finding {
	const (
		wentOn     = "Traffic went on after cached answers expired, as happens over open connections: "
		unmeasured = "Traffic after cached answers expired was not measured"
	)

	r := ResidualOf(v)
	switch {
	case r != nil && r.Clients > 0:
		return Finding{policy.CheckWarn, wentOn + counted(r.Count, "request") + " from " + counted(r.Clients, "client network") + "."}
	case !movedClients(v):
		return Finding{}
	case v.At.Closed == 0:
		return Finding{"", unmeasured + "."}
	}

	curve := cmp.Or(v.Tail, &tail.Curve{})
	closed := time.Unix(0, v.At.Closed).Add(time.Second - 1).Unix()
	if figure := lateFigure(curve, closed, cmp.Or(returnBegan(v), v.At.Ended)/int64(time.Second)); figure != "" {
		return Finding{policy.CheckWarn, wentOn + figure + "."}
	}

	if r == nil {
		return Finding{"", unmeasured + ": no access log covers that time."}
	}

	gap := logGap(curve)
	if v.Kind == "failover" || v.Real {
		gap = "a server that is down may log none"
	}
	if gap != "" {
		return Finding{"", unmeasured + " in full: the access logs show no request, but " + gap + "."}
	}
	return Finding{policy.CheckOK, "The access logs show no request after cached answers expired."}
}

// lateFigure describes traffic that a curve measured wholly between two Unix times, or returns "". A load, such as a
// processor's, may never reach zero, so it counts only from the share at which it would hold up a drain.
func lateFigure(c *tail.Curve, from, to int64) string {
	for _, row := range c.Rows {
		if row.Kind == tail.Load && isLoaded(row) && row.Age != nil && to-*row.Age > from {
			return fmt.Sprintf("the load of %s was still %s", row.Target, rateText(*row.Rate))
		}
	}

	most := 0.0
	for _, p := range c.Points {
		if p.To > p.From && c.Start+p.From >= from {
			most = max(most, p.Share)
		}
	}

	if most == 0 || (c.Source == tail.Load && most < tail.SafeShare) {
		return ""
	}
	return "up to " + rateText(100*most) + "% of the earlier traffic"
}

// logGap says why a curve does not confirm logs that show no late request, or returns "".
func logGap(c *tail.Curve) string {
	logged := map[string]bool{}
	for _, row := range c.Rows {
		logged[row.Endpoint] = logged[row.Endpoint] || row.Kind == tail.Requests
	}

	for _, row := range c.Rows {
		if !logged[row.Endpoint] || (row.Kind == tail.Requests && row.Rate == nil) {
			return "they do not cover " + serverWords(row.Endpoint)
		}
	}

	// A rate is an average, which may reach back to before the answers expired.
	busy := slices.ContainsFunc(c.Rows, func(row tail.Row) bool { return row.Kind == tail.Requests && isBusy(row) })
	if n := len(c.Points); n > 1 && c.Source == tail.Requests {
		busy = c.Points[n-1].Share > 0
	}

	if busy {
		return "the measurement ended before the average rate had fallen to zero"
	}
	return ""
}

// isBusy reports whether a row shows any traffic.
func isBusy(row tail.Row) bool { return row.Rate != nil && *row.Rate > 0 }

// isLoaded is like isBusy, but disregards a remainder that is small beside the earlier rate.
func isLoaded(row tail.Row) bool {
	return isBusy(row) && (row.Before == nil || *row.Rate >= tail.SafeShare**row.Before)
}

// rateText formats a number with three significant digits.
func rateText(v float64) string {
	if v >= 100 {
		return fmt.Sprintf("%.0f", v)
	}
	return fmt.Sprintf("%.3g", v)
}

// counted returns a number with its noun.
func counted(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// serverWords replaces the IDs of endpoints in a text by words such as "server web/a". Unlike the names in the state, those
// stay true after a server has been replaced.
func serverWords(text string) string {
	return strings.TrimPrefix(strings.ReplaceAll(" "+text, " endpoint/", " server "), " ")
}
