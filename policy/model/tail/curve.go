package tail

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// The values of Curve.Source.
const (
	Requests = "requests" // observations, in requests per second
	Load     = "load"     // reported loads, in the operator's unit
)

// The states of a tail.
const (
	Flowing = "flowing" // traffic is at SafeShare or above
	Gone    = "gone"    // fresh data for every endpoint shows less
	Unknown = "unknown" // some data is missing or old
)

// SafeShare is the share of its traffic below which a target is safe to power off.
const SafeShare = 0.01

// Curve is the traffic at a drained target over time. Times are Unix seconds, and nil means unknown.
type Curve struct {
	Source  string   `json:"source"`
	Start   int64    `json:"start"`
	Through int64    `json:"through"`           // the end of the data
	Before  *float64 `json:"before,omitempty"`  // the rate before Start
	Rate    *float64 `json:"rate,omitempty"`    // the current rate, at the endpoints that have fresh data
	Problem string   `json:"problem,omitempty"` // why there may be more traffic than Rate
	// The seconds from Start until 50, 90 and 99% of the traffic had gone for good.
	Gone50 *int64  `json:"gone50,omitempty"`
	Gone90 *int64  `json:"gone90,omitempty"`
	Gone99 *int64  `json:"gone99,omitempty"`
	Points []Point `json:"points,omitempty"`
	// Rows holds each source's figures for each endpoint, the worst first. They decide the state; the other fields show
	// the total. Reports that were stored below feature level 13 have none.
	Rows []Row `json:"rows,omitempty"`
}

// Point is the average traffic in a period, as a share of the rate before. Times are seconds since the start.
type Point struct {
	From  int64   `json:"from"`
	To    int64   `json:"to"`
	Share float64 `json:"share"`
}

// Share returns the current rate as a share of the rate before. No traffic is a share of 0, whatever came before.
func (c *Curve) Share() (share float64, known bool) {
	switch {
	case c == nil || c.Rate == nil:
		return 0, false
	case *c.Rate == 0:
		return 0, true
	case c.Before == nil || *c.Before == 0:
		return 0, false
	}
	return min(*c.Rate / *c.Before, math.MaxFloat32), true
}

// Below reports whether fresh data for every endpoint shows less than the given share. It is false for a nil curve.
func (c *Curve) Below(limit float64) bool {
	if c != nil && len(c.Rows) > 0 {
		return Judge(Query{}, c, Limit{Share: limit}, Facts{}).Result == Safe
	}
	share, known := c.Share()
	return known && c.Problem == "" && share < limit
}

// State returns Flowing, Gone or Unknown.
func (c *Curve) State() string {
	switch share, known := c.Share(); {
	case c.Below(SafeShare):
		return Gone
	case c != nil && len(c.Rows) > 0:
		if Judge(Query{}, c, DefaultLimit, Facts{}).Result == Unsafe {
			return Flowing
		}
	case c != nil && c.Rate != nil && (!known || share >= SafeShare):
		return Flowing
	}
	return Unknown
}

// String describes the current traffic on one line.
func (c *Curve) String() string {
	if c == nil {
		return "traffic not measured"
	}
	if c.State() == Unknown {
		return "traffic unknown: " + c.Problem
	}

	if c.Rate == nil || (c.State() == Flowing && c.remaining() < SafeShare) { // the total hides a row
		return Judge(Query{}, c, DefaultLimit, Facts{}).Text
	}
	if c.Problem != "" {
		return c.describeRate() + "; " + c.Problem
	}
	return c.describeRate()
}

// describeRate compares the current rate, which must be known, with the one before.
func (c *Curve) describeRate() string {
	rate := "%s requests/s"
	if c.Source == Load {
		rate = "a load of %s"
	}

	switch share, known := c.Share(); {
	case c.Before != nil && *c.Before > 0 && known:
		return fmt.Sprintf("traffic is at %s%% of its rate before the drain ("+rate+", was %s)", brief(100*share), brief(*c.Rate), brief(*c.Before))
	case known:
		return "no traffic arrives"
	}
	return fmt.Sprintf("traffic still arrives ("+rate+"), and none was measured before the drain", brief(*c.Rate))
}

// Milestones describes the times until 50, 90 and 99% of the traffic had gone.
func (c *Curve) Milestones() string {
	pending := "not reached"
	if c.Problem != "" || len(c.Points) == 0 {
		pending = "unknown"
	}
	return c.milestones(pending)
}

// Reached is like Milestones, but leaves out those that had not been reached when the measurement ended.
func (c *Curve) Reached() string {
	if text := c.milestones(""); text != "" {
		return text
	}
	return "the measurement does not show when half of it had gone"
}

// milestones describes the milestones. pending stands for one that has not been reached, which is left out if that is "".
func (c *Curve) milestones(pending string) string {
	var parts []string
	var step int64
	for i, after := range []*int64{c.Gone50, c.Gone90, c.Gone99} {
		text := pending
		if after != nil {
			text = "after " + seconds(*after).String()
			step = max(step, c.stepEndingAt(*after))
		}
		if text != "" {
			parts = append(parts, fmt.Sprintf("%d%% gone: %s", []int{50, 90, 99}[i], text))
		}
	}

	text := strings.Join(parts, ", ")
	if step > minPeriod {
		text += fmt.Sprintf(" (measured in steps of %v)", seconds(step))
	}
	return text
}

// stepEndingAt returns the length of the point that ends some seconds after the start, or 0 if there is none.
func (c *Curve) stepEndingAt(after int64) int64 {
	for _, p := range c.Points {
		if p.To == after {
			return p.To - p.From
		}
	}
	return 0
}

// Sparkline draws the curve with up to width block characters. Each shows the highest share in its period. Only zero is
// an underscore, and a question mark means no data.
func (c *Curve) Sparkline(width int) string {
	if len(c.Points) < 2 {
		return ""
	}

	bars, length := []rune("_▁▂▃▄▅▆▇█"), c.Points[len(c.Points)-1].To
	columns := min(int64(width), length)
	line := make([]rune, columns)
	for i := range columns {
		from := i * length / columns
		to := (i + 1) * length / columns
		share := -1.0
		for _, p := range c.Points {
			if p.From < to && p.To > from {
				share = max(share, p.Share)
			}
		}

		line[i] = '?'
		if share >= 0 {
			line[i] = bars[int(math.Ceil(min(share, 1)*8))]
		}
	}

	return string(line)
}

// brief formats a number with three significant digits, or as a whole number if it has more.
func brief(v float64) string {
	if v >= 100 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', 3, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}

// ParseShare parses a percentage above 0 and below 100, such as "1%" or "0.5%", and returns it as a fraction.
func ParseShare(text string) (share float64, ok bool) {
	number, ok := strings.CutSuffix(text, "%")
	if !ok || strings.Trim(number, "0123456789.") != "" {
		return 0, false
	}
	percent, err := strconv.ParseFloat(number, 64)
	return percent / 100, err == nil && percent > 0 && percent < 100
}
