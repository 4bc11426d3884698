package client

import (
	"errors"
	"strings"

	"github.com/meridian-gtm/meridian/policy/message"
)

// trimEach trims the spaces around each item of a list flag that was typed as "a, b".
func trimEach(list []string) (out []string) {
	for _, item := range list {
		out = append(out, strings.TrimSpace(item))
	}
	return out
}

// withoutLineNumbers removes line numbers from the API error for a request that was built from flags, since the user
// never saw its body.
func withoutLineNumbers(err error) error {
	if r, ok := errors.AsType[*apiError](err); ok {
		if r.Code == message.Unreadable {
			r.Detail = "the settings are not valid"
		}
		for i := range r.Problems {
			r.Problems[i].Line = 0
		}
	}
	return err
}
