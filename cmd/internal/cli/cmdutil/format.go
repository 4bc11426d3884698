package cmdutil

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// OrDash returns s, or "-" if s is empty, for a table cell.
func OrDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

// CountText formats a number with its noun: 1 pool, 2 pools.
func CountText(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// ShortList joins the first few items with commas, and adds how many more there are.
func ShortList(list []string) string { return ShortListOf(list, len(list)) }

// ShortListOf is like ShortList for the start of a longer list of total items.
func ShortListOf(list []string, total int) string {
	const maxItems = 8
	return message.ListOf(list[:min(len(list), maxItems)], total)
}

// TruncateLine shortens a line to width characters.
func TruncateLine(line string, width int) string {
	if long := []rune(strings.TrimRight(line, " ")); len(long) > width {
		return string(long[:width-1]) + "…"
	}
	return line
}

// FormatPercent formats a share between 0 and 1 as a rounded percentage.
func FormatPercent(share float64) string {
	switch p := share * 100; {
	case p == 0:
		return "0 %"
	case p >= 99.95:
		return "100 %"
	case p >= 10:
		return fmt.Sprintf("%.0f %%", p)
	case p >= 0.1:
		return fmt.Sprintf("%.1f %%", p)
	}

	return "under 0.1 %"
}

// FormatFloat formats v with as few digits as needed and no exponent.
func FormatFloat(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

// FormatTime formats a time in UTC, to the second.
func FormatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05Z") }

// FormatDay formats a time in UTC as its day and the given layout of a clock, such as "15:04Z". It adds the year unless
// that is the present one.
func FormatDay(t time.Time, clock string) string {
	if t.UTC().Year() != time.Now().UTC().Year() {
		return t.UTC().Format("Jan 2 2006 " + clock)
	}
	return t.UTC().Format("Jan 2 " + clock)
}

// PrintFull says that a list may have lost its oldest items, if it is full.
func PrintFull(w io.Writer, full bool, items string) {
	if full {
		fmt.Fprintf(w, "Older %s may be missing, because their number has reached its limit.\n", items)
	}
}

// FormatTimeOrDash is like FormatTime, but returns "-" for the zero time.
func FormatTimeOrDash(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return FormatTime(t)
}

// FormatTimeMillis formats a time in UTC to the millisecond, or as "-" if it is zero.
func FormatTimeMillis(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.UTC().Format("2006-01-02 15:04:05.000Z")
}

// RoundDuration rounds a duration string to about three digits. It returns invalid text unchanged.
func RoundDuration(text string) string {
	d, err := time.ParseDuration(text)
	if err != nil {
		return text
	}
	return units.Duration(d).Brief()
}

// WithUnicodeName returns a DNS name, together with its Unicode form if it is internationalized.
func WithUnicodeName(name string) string {
	if n, err := dnszone.ParseName(name); err == nil && n.Unicode() != "" {
		return n.Display()
	}
	return name
}

// maxExcerpt is the most bytes that QuoteExcerpt keeps.
const maxExcerpt = 200

// QuoteExcerpt quotes the start of some text from outside, for a message.
func QuoteExcerpt(text string) string {
	return fmt.Sprintf("%q", message.Truncate(strings.TrimSpace(text), maxExcerpt))
}
