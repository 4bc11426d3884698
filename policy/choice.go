package policy

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/meridian-gtm/meridian/policy/message"
)

// TTL is a service's TTL setting. It is either fixed, or a range within which the TTL shrinks as a monitor nears a
// change of verdict. A document writes it as a number or as a mapping.
type TTL struct {
	Max Seconds `json:"max"`
	Min Seconds `json:"min"`
}

// Fixed reports whether the TTL is a single value and not a range.
func (t TTL) Fixed() bool { return t.Max == t.Min }

// UnmarshalText parses the short form, such as "30" or "30s".
func (t *TTL) UnmarshalText(text []byte) error {
	err := t.Max.UnmarshalText(text)
	t.Min = t.Max
	return err
}

// UnmarshalJSON parses the short form or the mapping.
func (t *TTL) UnmarshalJSON(b []byte) error {
	type long TTL
	return either(b, t.UnmarshalText, (*long)(t))
}

// MarshalJSON writes the short form if possible.
func (t TTL) MarshalJSON() ([]byte, error) {
	type long TTL
	if t.Fixed() {
		return json.Marshal(t.Max)
	}
	return json.Marshal(long(t))
}

// The modes of LastResort.
const (
	ResortAll      = "all"      // serve every endpoint as if it were healthy
	ResortLastGood = "lastGood" // serve the endpoints that were available most recently
	ResortNoData   = "nodata"   // serve no records
)

// LastResort selects what a branch serves when nothing in the whole tree is available. It is either a mode or another
// branch.
type LastResort struct {
	Mode string `json:"-"` // "" when it is a branch
	Steering
}

// UnmarshalText parses a mode.
func (l *LastResort) UnmarshalText(text []byte) error {
	switch m := string(text); m {
	case ResortAll, ResortLastGood, ResortNoData:
		l.Mode = m
		return nil
	}
	return message.Errorf("unknown lastResort %q; use %s, %s, %s or a branch such as {pool: NAME}", text, ResortAll, ResortLastGood, ResortNoData)
}

// UnmarshalJSON parses a mode or a branch.
func (l *LastResort) UnmarshalJSON(b []byte) error { return either(b, l.UnmarshalText, &l.Steering) }

// MarshalJSON writes the mode as a string, or the branch as an object.
func (l LastResort) MarshalJSON() ([]byte, error) {
	if l.Mode != "" {
		return json.Marshal(l.Mode)
	}
	return json.Marshal(l.Steering)
}

// Sticky keeps a client on the same endpoint while that is available, by choosing on the client's network. The fields
// are the prefix lengths that count as one client.
type Sticky struct {
	IPv4 int `json:"ipv4,omitempty"` // 1 to 32, default 24
	IPv6 int `json:"ipv6,omitempty"` // 1 to 128, default 56
}

// StickyClient is the short form of Sticky, with the default lengths.
const StickyClient = "client"

// WithDefaults returns s with the default for each unset length.
func (s Sticky) WithDefaults() Sticky {
	if s.IPv4 == 0 {
		s.IPv4 = 24
	}
	if s.IPv6 == 0 {
		s.IPv6 = 56
	}
	return s
}

// UnmarshalText parses the short form, "client".
func (s *Sticky) UnmarshalText(text []byte) error {
	if string(text) != StickyClient {
		return message.Errorf("unknown sticky value %q; use %s, or the prefix lengths that count as one client, such as {ipv4: 24, ipv6: 56}", text, StickyClient)
	}
	*s = Sticky{}
	return nil
}

// UnmarshalJSON parses the short form or the mapping.
func (s *Sticky) UnmarshalJSON(b []byte) error {
	type long Sticky
	return either(b, s.UnmarshalText, (*long)(s))
}

// MarshalJSON writes the short form if possible.
func (s Sticky) MarshalJSON() ([]byte, error) {
	type long Sticky
	if s == (Sticky{}) {
		return json.Marshal(StickyClient)
	}
	return json.Marshal(long(s))
}

// Capacity is the load that a region or pool can carry, in the unit in which its load is reported. Between the low and
// high watermarks, it sheds clients gradually.
type Capacity struct {
	Limit float64 `json:"limit"`
	Low   float64 `json:"low,omitempty"`  // fraction of Limit at which shedding starts; default 0.8
	High  float64 `json:"high,omitempty"` // fraction of Limit at which shedding is at its maximum; default 1
}

// WithDefaults returns c with the default for each unset watermark.
func (c Capacity) WithDefaults() Capacity {
	if c.Low == 0 {
		c.Low = 0.8
	}
	if c.High == 0 {
		c.High = 1
	}
	return c
}

// UnmarshalText parses the short form, which is the limit alone.
func (c *Capacity) UnmarshalText(text []byte) error {
	f, err := strconv.ParseFloat(string(text), 64)
	if err != nil {
		return fmt.Errorf("%q is not a capacity; write a number, or {limit: 1000, low: 0.8, high: 1}", text)
	}
	*c = Capacity{Limit: f}
	return nil
}

// UnmarshalJSON parses the short form or the mapping.
func (c *Capacity) UnmarshalJSON(b []byte) error {
	type long Capacity
	return either(b, c.UnmarshalText, (*long)(c))
}

// MarshalJSON writes the short form if possible.
func (c Capacity) MarshalJSON() ([]byte, error) {
	type long Capacity
	if c.Low == 0 && c.High == 0 {
		return json.Marshal(c.Limit)
	}
	return json.Marshal(long(c))
}

// either decodes a JSON object into long, and passes the text of any other JSON value to short.
func either(b []byte, short func([]byte) error, long any) error {
	if b = bytes.TrimSpace(b); len(b) > 0 && b[0] == '{' {
		return json.Unmarshal(b, long)
	}
	return textOrNumber(b, short)
}
