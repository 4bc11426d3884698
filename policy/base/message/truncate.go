package message

import "strings"

// Truncate cuts a text that is longer than limit bytes, without splitting a character, and adds an ellipsis. The state
// hash covers some of its results, so they must not change.
func Truncate(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "…"
}
