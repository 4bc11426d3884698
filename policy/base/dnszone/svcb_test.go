package dnszone

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/jsonform"
)

func TestReadSVCB(t *testing.T) {
	for data, want := range map[string]string{
		"\x00\x01\x00":      "1 target 1 hint ",
		"\x00\x00\x01a\x00": "0 target 3 hint ",
		"\x00\x01\x00\x00\x01\x00\x00\x00\x04\x00\x04\x01\x02\x03\x04": "1 target 1 hint \x01\x02\x03\x04",
		"\x00\x01\x00\x00\x04\x00\x09\x01":                             "1 target 1 hint ", // truncated
		"\x00\x01\x05ab":                                               "0 target 0 hint ",
		"":                                                             "0 target 0 hint ",
	} {
		priority, target, params := ReadSVCB([]byte(data))
		hint, _ := SVCBParam(params, ParamIPv4Hint)
		if got := jsonform.String(priority) + " target " + jsonform.String(len(target)) + " hint " + string(hint); got != want {
			t.Errorf("%q: %q, want %q", data, got, want)
		}
	}
}
