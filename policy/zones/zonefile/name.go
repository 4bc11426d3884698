package zonefile

import (
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// noOriginError is the error for a relative name when no origin is known.
type noOriginError struct{ name string }

func (e noOriginError) Error() string {
	return fmt.Sprintf("name %q is relative and no origin is known; end it with a dot", e.name)
}

// appendName appends a name in wire form, preserving its case. A relative name or @ is completed with origin, also in
// wire form, and is an error if origin is empty.
func appendName(dst []byte, text string, origin []byte) ([]byte, error) {
	if text == "." {
		return append(dst, 0), nil
	}

	text, err := dnszone.ASCIIName(text)
	if err != nil {
		return nil, err
	}

	base := len(dst)
	relative := true
	if text == "@" {
		text = ""
	}

	for i := 0; i < len(text); {
		start := len(dst)
		dst = append(dst, 0)
		relative = true
		for ; i < len(text) && relative; i++ {
			c := text[i]
			switch c {
			case '.':
				relative = false
				continue
			case '\\':
				v, n, err := unescape(text[i:])
				if err != nil {
					return nil, fmt.Errorf("name %q has %w", text, err)
				}
				c, i = v, i+n-1
			}
			dst = append(dst, c)
		}

		switch n := len(dst) - start - 1; {
		case n == 0:
			return nil, fmt.Errorf("name %q has an empty label", text)
		case n > 63:
			return nil, fmt.Errorf("name %q has a label of %d bytes; the limit is 63", excerpt(text), n)
		default:
			dst[start] = byte(n)
		}
	}

	switch {
	case !relative:
		dst = append(dst, 0)
	case len(origin) == 0:
		return nil, noOriginError{orDefault(text, "@")}
	default:
		dst = append(dst, origin...)
	}

	if n := len(dst) - base; n > dnszone.MaxNameLength {
		return nil, fmt.Errorf("name %q is %d bytes long with its origin; the limit is %d", excerpt(text), n, dnszone.MaxNameLength)
	}
	return dst, nil
}

// unescape decodes \DDD or \X at the start of text, and returns the byte and the length of the escape.
func unescape(text string) (byte, int, error) {
	if len(text) < 2 {
		return 0, 0, fmt.Errorf("a backslash at its end")
	}
	if !isDigit(text[1]) {
		return text[1], 2, nil
	}
	if len(text) < 4 || !isDigit(text[2]) || !isDigit(text[3]) {
		return 0, 0, fmt.Errorf("a bad escape %q; use three digits", text[:min(4, len(text))])
	}

	v := int(text[1]-'0')*100 + int(text[2]-'0')*10 + int(text[3]-'0')
	if v > 255 {
		return 0, 0, fmt.Errorf("an escape %q over 255", text[:4])
	}
	return byte(v), 4, nil
}

// ownerName converts a name in wire form to a dnszone.Name, which is in lower case.
func ownerName(wire []byte) dnszone.Name { return dnszone.Name(lowered(wire)) }

// lowered returns a copy of a wire name in lower case. Length bytes are below 'A', so they are unaffected.
func lowered(wire []byte) []byte {
	out := make([]byte, len(wire))
	for i, c := range wire {
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		out[i] = c
	}
	return out
}

// nameLen returns the length of the wire name at the start of b, or 0 if it is malformed.
func nameLen(b []byte) int {
	for i := 0; i < len(b) && i < dnszone.MaxNameLength && b[i] <= 63; i += 1 + int(b[i]) {
		if b[i] == 0 {
			return i + 1
		}
	}
	return 0
}

// nameText returns a wire name in absolute presentation form, preserving its case.
func nameText(wire []byte) string { return dnszone.Name(wire).FQDN() }

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func orDefault(s, instead string) string {
	if s == "" {
		return instead
	}
	return s
}

// excerpt truncates s to 80 bytes, to keep messages readable. It cuts elsewhere than message.Truncate, and must go on
// doing so, because refusals are hashed at the oldest feature levels.
func excerpt(s string) string {
	if len(s) <= 80 {
		return s
	}
	return strings.ToValidUTF8(s[:77], "") + "..."
}
