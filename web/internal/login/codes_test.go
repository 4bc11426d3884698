package login

import (
	"fmt"
	"testing"
	"time"
)

func TestFloodDisplacesOnlyItself(t *testing.T) {
	for name, address := range map[string]func(int) string{
		"one address":     func(int) string { return "192.0.2.9" },
		"the same /24":    func(i int) string { return fmt.Sprint("192.0.2.", 10+i%200) },
		"a /64 each time": func(i int) string { return fmt.Sprintf("2001:db8:%x::1", i) },
	} {
		var table CodeTable
		var now time.Time
		before := table.Add(Request{Address: "192.0.2.1"}, now)
		for i := range maxCodes + 20 {
			table.Add(Request{Address: address(i)}, now)
		}
		after := table.Add(Request{Address: "192.0.2.2"}, now)

		if table.Find(before, now) == nil || table.Find(after, now) == nil {
			t.Errorf("%s: the code of another address is lost", name)
		}
		if n := len(table.entries); n > maxCodes {
			t.Errorf("%s: %d codes, want at most %d", name, n, maxCodes)
		}

		table.Add(Request{}, now.Add(CodeLife))
		if n := len(table.entries); n != 1 {
			t.Errorf("%s: %d codes after the expiry, want 1", name, n)
		}
	}
}

func TestParse(t *testing.T) {
	for typed, want := range map[string]string{
		"bcdfghjk": "BCDF-GHJK", " BCDF – GHJK\n": "BCDF-GHJK",
		"": "", "BCDF-GHJ": "", "BCDF-GHJKL": "", "BCAF-GHJK": "", "BCD\xffJK": "",
	} {
		if got, ok := ParseCode(typed); got != want || ok != (want != "") {
			t.Errorf("ParseCode(%q) = %q, %v, want %q", typed, got, ok, want)
		}
	}
}
