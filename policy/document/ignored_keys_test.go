package document

import (
	"strings"
	"testing"
)

func TestWarningOfFollowHealth(t *testing.T) {
	long := strings.Repeat(`{"name": "a", "zones": ["*"], "key": "k"}, `, 5000)
	for text, want := range map[string]int{
		"zoneTransfers: [{name: a, followHealth: false}]":                         1,
		"zoneTransfers:\n- name: a\n  followHealth: False\n":                      1,
		"pools: []\n---\nzoneTransfers: [{name: a, followHealth: false}]\n":       1,
		`{"name": "a", "followHealth": false}`:                                    1,
		`{"zoneTransfers": [` + long + `{"followHealth": false}]}`:                1,
		`{"changes": [{"putObject": {"zoneTransfer": {"followHealth": false}}}]}`: 1,
		"zoneTransfers: [{name: a, followHealth: true, requireTLS: false}]":       0,
		"zoneTransfers: [{name: a}] # followHealth: false":                        0,
		`{"reason": "followHealth: false"}`:                                       0,
	} {
		if got := Warnings([]byte(text)); len(got) != want {
			t.Errorf("Warnings(%.80q) = %q, want %d", text, got, want)
		}
	}
}
