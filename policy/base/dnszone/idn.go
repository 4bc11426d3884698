package dnszone

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/idna"

	"github.com/meridian-gtm/meridian/policy/base/message"
)

// idnaProfile converts typed names as browsers do (UTS 46, without the deviations of IDNA 2003).
var idnaProfile = idna.New(idna.MapForLookup(), idna.Transitional(false), idna.BidiRule(), idna.CheckJoiners(true), idna.StrictDomainName(true))

// dotReplacer converts the Unicode label separators to ASCII dots (UTS 46 section 2.3).
var dotReplacer = strings.NewReplacer("\u3002", ".", "\uff0e", ".", "\uff61", ".")

// sharpSReplacer maps the capital sharp s as UTS 46 did before Unicode 15.1. Raft logs hold scopes as they were typed, so a
// name must keep its meaning whichever tables Go has.
var sharpSReplacer = strings.NewReplacer("\u1e9e", "ss")

// ASCIIName converts the non-ASCII labels of a name to A-labels (RFC 5890), the form used in queries:
// "münchen.example" becomes "xn--mnchen-3ya.example". Escaped bytes such as \195 are left unchanged.
func ASCIIName(text string) (string, error) {
	ascii := true
	for i := range len(text) {
		ascii = ascii && text[i] < utf8.RuneSelf
	}

	if ascii {
		return text, nil
	}
	if !utf8.ValidString(text) {
		return "", fmt.Errorf("name %q is not UTF-8 text; write it with its A-labels (xn--...)", text)
	}

	labels := strings.Split(dotReplacer.Replace(text), ".")
	for i, l := range labels {
		if strings.IndexFunc(l, func(r rune) bool { return r >= utf8.RuneSelf }) < 0 {
			continue
		}
		a, err := idnaProfile.ToASCII(sharpSReplacer.Replace(l))
		if err != nil || a == "" {
			return "", message.Errorf("name %q: label %q is not a valid internationalized name (IDNA); use its A-label (xn--...) if it has one", text, l)
		}
		labels[i] = a
	}

	return strings.Join(labels, "."), nil
}

// Unicode returns the name with its A-labels decoded, or "" if it has none.
func (n Name) Unicode() string {
	text := n.String()
	if !strings.Contains(text, "xn--") {
		return ""
	}

	labels := strings.Split(text, ".")
	for i, l := range labels {
		if u, err := idna.Display.ToUnicode(l); err == nil && u != "" && strings.HasPrefix(l, "xn--") {
			labels[i] = u
		}
	}

	if u := strings.Join(labels, "."); u != text {
		return u
	}
	return ""
}

// Display returns the name, followed by its Unicode form if it has A-labels: "xn--mnchen-3ya.example (münchen.example)".
func (n Name) Display() string {
	if u := n.Unicode(); u != "" {
		return n.String() + " (" + u + ")"
	}
	return n.String()
}
