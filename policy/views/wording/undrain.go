package wording

import (
	"regexp"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// EndCommand returns the command line that ends one control.
func EndCommand(c *policy.Control) string {
	if c.Action == policy.Drain {
		return "meridian undrain " + c.ID
	}
	return "meridian lift " + c.ID
}

// storedLifts matches the advice to lift a drain in stored messages, whose words must not change.
var storedLifts = []struct {
	words       *regexp.Regexp
	replacement string
}{
	{regexp.MustCompile(`^((?:\S+ gets no clients, because of )?the drain .*, run meridian) lift( \S+)$`), "$1 undrain$2"},
	{regexp.MustCompile(`^(\S+ is overridden by \S+ \(drain of .*:) lift( that first)$`), "$1 undrain$2"},
	{regexp.MustCompile(`^(the backup contained a traffic override, [^;]*; the drain .*:) lift( it if it is over)$`), "$1 undrain$2"},
	{regexp.MustCompile(` lift( the drain \S+ of )`), " end$1"},
}

// WithUndrain rewords a stored message that advises lifting a drain, for display.
func WithUndrain(text string) string {
	if !strings.Contains(text, " lift ") {
		return text
	}

	for _, lift := range storedLifts {
		text = lift.words.ReplaceAllString(text, lift.replacement)
	}
	return text
}
