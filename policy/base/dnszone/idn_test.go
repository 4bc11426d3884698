package dnszone

import (
	"strings"
	"testing"
)

func TestInternationalNames(t *testing.T) {
	for in, want := range map[string]string{
		"münchen.example.net":   "xn--mnchen-3ya.example.net",
		"MÜNCHEN.Example.net.":  "xn--mnchen-3ya.example.net",
		"mu\u0308nchen.example": "xn--mnchen-3ya.example", // a combining diaeresis, as macOS writes it
		"straße.example":        "xn--strae-oqa.example",  // IDNA 2008 does not map it to strasse
		"STRAẞE.example":        "strasse.example",        // as in every release
		"*.bücher.example":      "*.xn--bcher-kva.example",
		"_sip._tcp.bücher.de":   "_sip._tcp.xn--bcher-kva.de",
		"例え。テスト":                "xn--r8jz45g.xn--zckzah",
		"xn--mnchen-3ya":        "xn--mnchen-3ya",
		`m\195\188nchen`:        `m\195\188nchen`,
		"bad\xfc.example":       `name "bad\xfc.example" is not UTF-8 text`,
		"ü ü.example":           `label "ü ü" is not a valid internationalized name`,
		"_ü.example":            `label "_ü" is not a valid internationalized name`,
	} {
		n, err := ParseName(in)
		got := n.String()
		if err != nil {
			got = err.Error()
		}
		if got != want && (err == nil || !strings.Contains(got, want)) {
			t.Errorf("%s: %s, want %s", in, got, want)
		}
	}

	for in, want := range map[string]string{"*.xn--bcher-kva.example": "*.bücher.example", "www.example": "", "xn--.example": "", "xn--a-.example": ""} {
		if got := MustName(in).Unicode(); got != want {
			t.Errorf("%s is shown as %q, want %q", in, got, want)
		}
	}
}
