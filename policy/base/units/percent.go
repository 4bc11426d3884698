package units

import (
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/jsonform"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// Percent is a whole percentage, written as "50%" in a document. Zero means unset.
type Percent int

// String formats p as in a document.
func (p Percent) String() string { return strconv.Itoa(int(p)) + "%" }

// MarshalText returns the same text as String.
func (p Percent) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText parses a whole number with a percent sign. It rejects a bare number, which could mean a count or a
// fraction of 1.
func (p *Percent) UnmarshalText(text []byte) error {
	digits, sign := strings.CutSuffix(string(text), "%")
	n, err := strconv.ParseInt(digits, 10, 32)
	if !sign || err != nil {
		return message.Errorf("%q is not a valid share; use a whole percentage, such as 50%%", text)
	}
	*p = Percent(n)
	return nil
}

// UnmarshalJSON parses a JSON string. For a JSON number, it returns an error that shows the correct form.
func (p *Percent) UnmarshalJSON(b []byte) error {
	return jsonform.TextOrNumber(b, p.UnmarshalText)
}

// Reached reports whether part is at least p percent of whole. It is false if whole is 0.
func (p Percent) Reached(part, whole int) bool {
	return whole > 0 && part*100 >= int(p)*whole
}

// Validate adds a problem at the JSON pointer at unless p is between 1 and 100. The message calls the value what.
func (p Percent) Validate(at, what string, problems *apierr.Problems) {
	if p < 1 || p > 100 {
		problems.Add(at, "%s must be between 1%% and 100%%, not %v", what, p)
	}
}

// Amount is either a count, written as 2, or a percentage, written as "50%". The zero Amount means unset.
type Amount struct {
	Count int     `json:"-"`
	Share Percent `json:"-"` // replaces Count if not 0
}

// Of returns the amount as a count out of n. A percentage rounds up, and the result is at least 1.
func (a Amount) Of(n int) int {
	if a.Share != 0 {
		return max(1, (int(a.Share)*n+99)/100)
	}
	return max(1, a.Count)
}

// String formats a as in a document.
func (a Amount) String() string {
	if a.Share != 0 {
		return a.Share.String()
	}
	return strconv.Itoa(a.Count)
}

// MarshalJSON encodes a count as a number and a percentage as a string.
func (a Amount) MarshalJSON() ([]byte, error) {
	if a.Share != 0 {
		return strconv.AppendQuote(nil, a.Share.String()), nil
	}
	return strconv.AppendInt(nil, int64(a.Count), 10), nil
}

// UnmarshalText parses a count or a percentage.
func (a *Amount) UnmarshalText(text []byte) error {
	if strings.HasSuffix(string(text), "%") {
		var share Percent
		if err := share.UnmarshalText(text); err != nil {
			return err
		}
		if share == 0 { // would be mistaken for unset
			return message.Errorf("a share must be between 1%% and 100%%, not 0%%; omit it to use the default")
		}
		*a = Amount{Share: share}
		return nil
	}

	n, err := strconv.ParseInt(string(text), 10, 32)
	if err != nil {
		return message.Errorf("%q is not a number or a share; use a number (2) or a whole percentage (50%%)", text)
	}

	*a = Amount{Count: int(n)}
	return nil
}

// UnmarshalJSON parses a JSON number or string.
func (a *Amount) UnmarshalJSON(b []byte) error {
	return jsonform.TextOrNumber(b, a.UnmarshalText)
}

// Validate checks the setting called name for a pool of n endpoints, and adds any problem at the JSON pointer at.
func (a Amount) Validate(at, name string, n int, p *apierr.Problems) {
	if a.Share != 0 {
		a.Share.Validate(at, name, p)
		return
	}
	if a.Count < 0 || a.Count > n {
		p.Add(at, "%s must be between 0 and the pool's %d endpoints, not %d", name, n, a.Count)
	}
}
