package units

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func TestDuration(t *testing.T) {
	for in, want := range map[string]time.Duration{
		`"500ms"`: 500 * time.Millisecond, `"30s"`: 30 * time.Second, `30`: 30 * time.Second, `"30"`: 30 * time.Second, `"2h"`: 2 * time.Hour,
		`0`: 0, `"-5s"`: -5 * time.Second, `-5`: -5 * time.Second, `"1m30s"`: 90 * time.Second, `8589934592`: 8589934592 * time.Second,
	} {
		var d Duration
		if err := json.Unmarshal([]byte(in), &d); err != nil || time.Duration(d) != want {
			t.Errorf("%s is %v, %v; want %v", in, d, err, want)
		}
	}

	for _, in := range []string{`"abc"`, `""`, `1.5`, `"1.5"`, `true`, `null`, `[]`, `8589934593`, `"9999999999h"`, `"\ud800x"`} {
		var d Duration
		if err := json.Unmarshal([]byte(in), &d); err == nil {
			t.Errorf("%s is read as %v", in, d)
		}
	}

	rapid.Check(t, func(t *rapid.T) {
		d := Duration(rapid.Int64().Draw(t, "d"))
		b, err := json.Marshal(d)
		var back Duration
		if err != nil || json.Unmarshal(b, &back) != nil || back != d {
			t.Fatalf("%d came back as %d through %s (%v)", d, back, b, err)
		}
	})
}

func TestSeconds(t *testing.T) {
	for in, want := range map[string]Seconds{`0`: 0, `30`: 30, `"30s"`: 30, `"5m"`: 300, `2147483647`: dnszone.MaxTTL} {
		var s Seconds
		if err := json.Unmarshal([]byte(in), &s); err != nil || s != want {
			t.Errorf("%s is %v, %v; want %v", in, s, err, want)
		}
		b, err := json.Marshal(want)
		if err != nil || string(b) != fmt.Sprint(uint32(want)) {
			t.Errorf("%d is written %s, %v", want, b, err)
		}
	}

	for _, in := range []string{`-1`, `"500ms"`, `2147483648`, `1.5`, `"x"`} {
		var s Seconds
		if err := json.Unmarshal([]byte(in), &s); err == nil {
			t.Errorf("%s is read as %v", in, s)
		}
	}
}
