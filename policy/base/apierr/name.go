package apierr

import (
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/message"
)

// CheckLabel returns an error unless s is a valid object name: 1 to 63 letters, digits, dots, dashes and underscores,
// starting with a letter or digit.
func CheckLabel(s string) error {
	if s == "" {
		return fmt.Errorf("a name is missing")
	}
	if len(s) > 63 {
		return message.Errorf("name %q has %d characters; the limit is 63", s, len(s))
	}

	for i, r := range s {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9':
		case i > 0 && strings.ContainsRune(".-_", r):
		default:
			return message.Errorf("name %q contains %q; use only letters, digits, dots, dashes and underscores, and start with a letter or digit", s, r)
		}
	}
	return nil
}
