package dnszone

import (
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/message"
)

// Name is an absolute DNS name in lower-case, uncompressed wire form (RFC 1035 section 3.1): length-prefixed labels,
// ending with the root's zero byte. The zero value "" means no name. With wire form, a name from a packet can be looked
// up without parsing. String returns the text form.
type Name string

// Root is the name of the DNS root.
const Root Name = "\x00"

// MaxNameLength is the maximum length of a name in wire form, in bytes (RFC 1035 section 2.3.4).
const MaxNameLength = 255

// ParseName parses a name in presentation form. The final dot is optional, because names are always absolute. It
// accepts the escapes of RFC 1035 section 5.1 (\. and \DDD), and converts non-ASCII labels to A-labels.
func ParseName(text string) (Name, error) {
	text, err := ASCIIName(text)
	if err != nil {
		return "", err
	}
	if text == "" {
		return "", fmt.Errorf("empty name")
	}
	if text == "." {
		return Root, nil
	}

	wire := make([]byte, 1, len(text)+2)
	start := 0
	end := func() error {
		n := len(wire) - start - 1
		if n == 0 {
			return fmt.Errorf("name %q has an empty label", text)
		}
		if n > 63 {
			return message.Errorf("name %q has a label of %d bytes; the limit is 63", text, n)
		}

		wire[start] = byte(n)
		start = len(wire)
		wire = append(wire, 0)
		return nil
	}

	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '.':
			if err := end(); err != nil {
				return "", err
			}
			continue
		case c == '\\' && i+3 < len(text) && allDigits(text[i+1:i+4]):
			v := int(text[i+1]-'0')*100 + int(text[i+2]-'0')*10 + int(text[i+3]-'0')
			if v > 255 {
				return "", fmt.Errorf("name %q has an escape over 255", text)
			}
			c, i = byte(v), i+3
		case c == '\\':
			if i+1 >= len(text) {
				return "", fmt.Errorf("name %q ends in a backslash", text)
			}
			if allDigits(text[i+1 : i+2]) {
				return "", fmt.Errorf("name %q has an escape of fewer than three digits", text)
			}
			i++
			c = text[i]
		}
		wire = append(wire, toLower(c))
	}

	if len(wire)-start > 1 {
		if err := end(); err != nil {
			return "", err
		}
	}

	if len(wire) > MaxNameLength {
		return "", message.Errorf("name %q is %d bytes long; the limit is %d", text, len(wire), MaxNameLength)
	}
	return Name(wire), nil
}

// MustName is like ParseName, but panics if the name is invalid.
func MustName(text string) Name {
	n, err := ParseName(text)
	if err != nil {
		panic(err)
	}
	return n
}

func allDigits(s string) bool {
	for i := range len(s) {
		if s[i] < '0' || s[i] > '9' {
			return false
		}
	}
	return true
}

func toLower(c byte) byte {
	if 'A' <= c && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}

// Valid reports whether n is a complete, lower-case name in wire form.
func (n Name) Valid() bool {
	if len(n) == 0 || len(n) > MaxNameLength {
		return false
	}

	for i := 0; ; {
		l := int(n[i])
		if l == 0 {
			return i == len(n)-1
		}
		if l > 63 || i+1+l >= len(n) {
			return false
		}

		for _, c := range []byte(n[i+1 : i+1+l]) {
			if toLower(c) != c {
				return false
			}
		}
		i += 1 + l
	}
}

// String returns the name in presentation form without the final dot, or "." for the root.
func (n Name) String() string {
	if n == "" {
		return ""
	}
	if n == Root {
		return "."
	}

	var b strings.Builder
	b.Grow(len(n) - 1)
	for i := 0; i < len(n) && n[i] != 0; {
		l := int(n[i])
		if i > 0 {
			b.WriteByte('.')
		}

		for _, c := range []byte(n[i+1 : i+1+l]) {
			switch {
			case c == '.' || c == '\\' || c == '"' || c == ';' || c == '(' || c == ')' || c == '@' || c == '$':
				b.WriteByte('\\')
				b.WriteByte(c)
			case c <= ' ' || c >= 0x7f:
				fmt.Fprintf(&b, "\\%03d", c)
			default:
				b.WriteByte(c)
			}
		}
		i += 1 + l
	}

	return b.String()
}

// FQDN returns the name in presentation form with the final dot.
func (n Name) FQDN() string {
	if n == Root {
		return "."
	}
	return n.String() + "."
}

// MarshalText returns the same text as String.
func (n Name) MarshalText() ([]byte, error) { return []byte(n.String()), nil }

// UnmarshalText parses a name as ParseName does.
func (n *Name) UnmarshalText(text []byte) error {
	v, err := ParseName(string(text))
	if err == nil {
		*n = v
	}
	return err
}

// Labels returns the number of labels. The root has none.
func (n Name) Labels() int {
	k := 0
	for i := 0; i < len(n) && n[i] != 0; i += 1 + int(n[i]) {
		k++
	}
	return k
}

// FirstLabel returns the name's first label as text, or "" for the root.
func (n Name) FirstLabel() string {
	if n == Root || n == "" {
		return ""
	}
	return (n[:1+int(n[0])] + Root).String()
}

// Parent returns the name without its first label. The root's parent is "".
func (n Name) Parent() Name {
	if n == Root || n == "" {
		return ""
	}
	return n[1+int(n[0]):]
}

// Under reports whether n equals zone or is below it.
func (n Name) Under(zone Name) bool {
	for m := n; len(m) >= len(zone) && m != ""; m = m.Parent() {
		if m == zone {
			return true
		}
	}
	return false
}

// Wildcard reports whether the first label is a single asterisk (RFC 4592 section 2.1.1).
func (n Name) Wildcard() bool { return len(n) > 2 && n[0] == 1 && n[1] == '*' }

// Key returns the name's sort key: its labels from the root down, each followed by a zero byte. The byte order of keys
// is the canonical order of RFC 4034 section 6.1, and a name's key is a prefix of the keys of all names below it.
func (n Name) Key() string {
	return string(AppendKey(make([]byte, 0, MaxNameLength), []byte(n)))
}

// AppendKey appends the sort key of a name in wire form, in any letter case, to dst.
func AppendKey(dst, wire []byte) []byte {
	var starts [128]uint8
	k := 0
	for i := 0; i < len(wire) && wire[i] != 0 && k < len(starts); i += 1 + int(wire[i]) {
		starts[k] = uint8(i)
		k++
	}

	for k--; k >= 0; k-- {
		i := int(starts[k])
		for _, c := range wire[i+1 : i+1+int(wire[i])] {
			switch {
			case c <= 1:
				dst = append(dst, 1, c+1)
			case 'A' <= c && c <= 'Z':
				dst = append(dst, c+'a'-'A')
			default:
				dst = append(dst, c)
			}
		}
		dst = append(dst, 0)
	}

	return dst
}

// IsACMEChallenge reports whether the name starts with _acme-challenge.
func (n Name) IsACMEChallenge() bool { return strings.HasPrefix(string(n), challengeLabel) }

// challengeLabel is the first label, in wire form, of the names of ACME challenges (RFC 8555 section 8.4).
const challengeLabel = "\x0f_acme-challenge"

// NameOfKey is the inverse of [Name.Key].
func NameOfKey(key string) Name {
	var wire [MaxNameLength]byte
	at := len(wire) - 1 // the root's zero byte; labels are prepended
	for len(key) > 0 {
		var label [63]byte
		n := 0
		i := 0
		for ; key[i] != 0; i++ {
			c := key[i]
			if c == 1 { // the bytes 0 and 1 are escaped as 1,1 and 1,2
				i++
				c = key[i] - 1
			}
			label[n] = c
			n++
		}

		key = key[i+1:]
		at -= n
		copy(wire[at:], label[:n])
		at--
		wire[at] = byte(n)
	}

	return Name(wire[at:])
}

// NameFromRData converts a wire-form name from RDATA, in any letter case, to a Name. Lower-casing every byte is safe,
// because length bytes are smaller than any letter.
func NameFromRData(wire []byte) Name {
	b := make([]byte, len(wire))
	for i, c := range wire {
		b[i] = toLower(c)
	}
	return Name(b)
}
