package monitor

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/message"
)

// PathStep is one step of a JSON path. It selects the object member Name, or the array element Index if Name is nil.
type PathStep struct {
	Name  *string
	Index int
}

// MaxPathSteps is the maximum number of steps in a JSON path.
const MaxPathSteps = 32

// ParseJSONPath parses the subset of RFC 9535 that selects a single value: $, .name, ["name"], ['name'] and [n] with n
// from 0.
func ParseJSONPath(text string) ([]PathStep, error) {
	rest, ok := strings.CutPrefix(text, "$")
	if !ok {
		return nil, fmt.Errorf("a JSON path begins with $, such as $.status or $.checks[0]")
	}

	var steps []PathStep
	for rest != "" {
		step, after, err := parsePathStep(rest)
		if err != nil {
			return nil, fmt.Errorf("JSON path %q: %w", text, err)
		}

		steps = append(steps, step)
		if len(steps) > MaxPathSteps {
			return nil, message.Errorf("a JSON path can have at most %d steps", MaxPathSteps)
		}
		rest = after
	}

	return steps, nil
}

// parsePathStep parses the first step of s, and returns the remaining text.
func parsePathStep(s string) (step PathStep, rest string, err error) {
	if name, ok := strings.CutPrefix(s, "."); ok {
		end := strings.IndexAny(name, ".[")
		if end < 0 {
			end = len(name)
		}

		name, rest = name[:end], name[end:]
		if name == "" || strings.ContainsAny(name, `*"'] `) {
			return step, "", message.Errorf(`expected a name after the dot, as in $.status; write a name that has spaces or special characters in quotes and brackets, as in $["a b"]`)
		}
		return PathStep{Name: &name}, rest, nil
	}

	inner, ok := strings.CutPrefix(s, "[")
	if !ok || inner == "" {
		return step, "", fmt.Errorf("a step is .name, [\"name\"] or [0], not %q", s)
	}

	if q := inner[:1]; q == `"` || q == "'" {
		name, rest, ok := strings.Cut(inner[1:], q+"]")
		if !ok || strings.Contains(name, `\`) {
			return step, "", message.Errorf("the name in %q has no closing quote, or contains a backslash", s)
		}
		return PathStep{Name: &name}, rest, nil
	}

	digits, rest, ok := strings.Cut(inner, "]")
	n, err := strconv.ParseUint(digits, 10, 31)
	if !ok || err != nil {
		return step, "", message.Errorf("brackets must contain an index (0 or more) or a quoted name, not %q", digits)
	}
	return PathStep{Index: int(n)}, rest, nil
}
