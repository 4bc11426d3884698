package cli

import "testing"

func TestIsSingleObject(t *testing.T) {
	for text, want := range map[string]bool{
		"name: a\nendpoints: [{address: 2001:db8::}]": true,
		`{"asn": 64500}`:     true,
		"pools: [{name: a}]": false,
		"name: [":            false,
		"":                   false,
	} {
		if got := isSingleObject([]byte(text)); got != want {
			t.Errorf("isSingleObject(%q) = %t, want %t", text, got, want)
		}
	}
}
