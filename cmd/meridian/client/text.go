package client

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// orDash fills the cell of a table.
func orDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

// count is a number of things: 1 pool, 2 pools.
func count(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// some is a list for a sentence: the first few, and how many more there are.
func some(list []string) string { return someOf(list, len(list)) }

// someOf is like some for the start of a longer list of total items.
func someOf(list []string, total int) string {
	const most = 8
	if list = list[:min(len(list), most)]; total > len(list) {
		return fmt.Sprintf("%s and %d more", strings.Join(list, ", "), total-len(list))
	}
	return strings.Join(list, ", ")
}

// cut is a line of at most 100 columns.
func cut(line string) string {
	if long := []rune(strings.TrimRight(line, " ")); len(long) > columns {
		return string(long[:columns-1]) + "…"
	}
	return line
}

// Quote quotes a word for a shell, if it needs quoting.
func Quote(word string) string {
	if word != "" && !strings.ContainsFunc(word, func(r rune) bool {
		return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_.:/@%+,=", r))
	}) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// percent is a share for reading.
func percent(share float64) string {
	switch p := share * 100; {
	case p >= 99.95:
		return "100 %"
	case p >= 10:
		return fmt.Sprintf("%.0f %%", p)
	case p >= 0.1:
		return fmt.Sprintf("%.1f %%", p)
	}
	return "under 0.1 %"
}

func decimal(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

// second is a time of the cluster's clock, to the second.
func second(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05Z") }

// whenOrDash is second, or a dash for no time.
func whenOrDash(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return second(t)
}

// moment is a time of the cluster's clock, to the millisecond.
func moment(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.UTC().Format("2006-01-02 15:04:05.000Z")
}

// clock is a time of day, UTC, as windows are read: to a tenth of a second.
func clock(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.UTC().Format("15:04:05.0Z")
}

// rounded is a duration as a table shows it: three digits are enough.
func rounded(text string) string {
	d, err := time.ParseDuration(text)
	if err != nil {
		return text
	}
	return policy.Duration(d).Brief()
}

// both shows a name as it is asked for, and as people read it where that is another.
func both(name string) string {
	if n, err := policy.ParseName(name); err == nil && n.Unicode() != "" {
		return n.Both()
	}
	return name
}
