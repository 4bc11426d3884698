// Package validate provides the checks of single values that the configuration objects share. Each adds its findings to
// a list of problems, at a JSON pointer. It knows no particular object.
package validate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// UniqueNames returns the position of each object in list by name. It adds a problem for each name that check rejects or that
// is used twice.
func UniqueNames[T any](p *apierr.Problems, at string, list []T, name func(T) string, check func(string) error) map[string]int {
	m := map[string]int{}
	for i, v := range list {
		n := name(v)
		if err := check(n); err != nil {
			p.Add(fmt.Sprintf("%s/%d/name", at, i), "%v", err)
		} else if j, ok := m[n]; ok {
			p.Add(fmt.Sprintf("%s/%d/name", at, i), "the name %q is already used by %s/%d", n, at, j)
		}
		m[n] = i
	}

	return m
}

// Between adds a problem unless low <= v <= high. The message calls the value what.
func Between(p *apierr.Problems, at, what string, v, low, high units.Duration) {
	if v < low || v > high {
		p.Add(at, "%s must be between %v and %v, not %v", what, low, high, v)
	}
}

// Port adds a problem unless n is between 1 and 65535.
func Port(p *apierr.Problems, at string, n int) {
	if n < 1 || n > 65535 {
		p.Add(at, "port must be between 1 and 65535, not %d", n)
	}
}

// Line adds a problem unless s is a single line of at most most bytes, without control characters.
func Line(p *apierr.Problems, at, what, s string, most int) {
	if len(s) > most {
		p.Add(at, "%s has %d bytes; the limit is %d", what, len(s), most)
	}
	if strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r == 0x7f }) {
		p.Add(at, "%s has a control character in it", what)
	}
}

// OneOf adds a problem unless v is one of the values in of.
func OneOf(p *apierr.Problems, at, what, v string, of ...string) {
	if !slices.Contains(of, v) {
		last := len(of) - 1
		p.Add(at, "unknown %s %q; use %s or %s", what, v, strings.Join(of[:last], ", "), of[last])
	}
}
