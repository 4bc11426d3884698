package policy

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/idna"

	"github.com/meridian-gtm/meridian/policy/message"
)

// aLabels is for names that people type: what browsers ask for them (UTS 46, without the deviations of IDNA 2003).
var aLabels = idna.New(idna.MapForLookup(), idna.Transitional(false), idna.BidiRule(), idna.CheckJoiners(true), idna.StrictDomainName(true))

// dots are the other characters that end a label where names are typed (UTS 46 section 2.3).
var dots = strings.NewReplacer("\u3002", ".", "\uff0e", ".", "\uff61", ".")

// ASCIIName writes the labels of a name that have other characters as A-labels (RFC 5890), which is how they are asked
// for: "münchen.example" is "xn--mnchen-3ya.example". Octets that are meant are escaped (\195), and stay.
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
	labels := strings.Split(dots.Replace(text), ".")
	for i, l := range labels {
		if strings.IndexFunc(l, func(r rune) bool { return r >= utf8.RuneSelf }) < 0 {
			continue
		}
		a, err := aLabels.ToASCII(l)
		if err != nil || a == "" {
			return "", message.Errorf("name %q: label %q is not a valid internationalized name (IDNA); use its A-label (xn--...) if it has one", text, l)
		}
		labels[i] = a
	}
	return strings.Join(labels, "."), nil
}

// Unicode is the name as people read it when it has A-labels, and "" when it has none.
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

// Both is the name, and behind it, where it has A-labels, what people read: "xn--mnchen-3ya.example (münchen.example)".
func (n Name) Both() string {
	if u := n.Unicode(); u != "" {
		return n.String() + " (" + u + ")"
	}
	return n.String()
}
