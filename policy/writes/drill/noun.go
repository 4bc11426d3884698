package drill

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/message"
)

// withNoun puts a run's noun into a format that is written for a drill. The noun cannot be an argument, because the format
// is the key of a message's legacy wording, and arguments are hashed.
func withNoun(noun, format string) string {
	return strings.ReplaceAll(format, "drill", noun)
}

// coded is like message.Coded, with a run's noun in the format.
func coded(noun, code, format string, args ...any) message.Text {
	return message.Coded(code, withNoun(noun, format), args...)
}
