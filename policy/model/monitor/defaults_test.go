package monitor

import (
	"reflect"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// protection returns the values of confirm and maxFailureRate in a monitor that has its defaults.
func protection(m Monitor) string {
	confirm, rate := "off", "off"
	if m.Confirm != 0 {
		confirm = m.Confirm.Brief()
	}
	if m.AvoidsUnreliable() {
		rate = m.MaxFailureRate.String()
	}
	return confirm + " " + rate
}

func TestDefaultsFollowTheLevel(t *testing.T) {
	for _, tc := range []struct{ keys, before, after string }{
		{`"tcp":{"port":1}`, "off off", "1s 20%"},
		{`"tcp":{"port":1},"interval":"400ms"`, "off off", "400ms 20%"},
		{`"tcp":{"port":1},"fall":2`, "off off", "1s 20%"},
		{`"tcp":{"port":1},"fall":3,"resume":"auto"`, "off off", "1s 20%"},
		{`"tcp":{"port":1},"fall":4`, "off off", "off 20%"},
		{`"tcp":{"port":1},"holdDown":"1m"`, "off off", "off 20%"},
		{`"tcp":{"port":1},"resume":"manual"`, "off off", "off 20%"},
		{`"tcp":{"port":1},"exclusive":true`, "off off", "off off"},
		{`"tcp":{"port":1},"invert":true`, "off off", "1s off"},
		{`"postgres":{"role":"primary"}`, "off off", "1s off"},
		{`"postgres":{"role":"observe"}`, "off off", "1s 20%"},
		{`"signal":{"name":"s"}`, "off off", "off off"},
		{`"tcp":{"port":1},"confirm":"off"`, "off off", "off 20%"},
		{`"tcp":{"port":1},"maxFailureRate":false`, "off off", "1s off"},
		{`"tcp":{"port":1},"fall":9,"confirm":"3s","maxFailureRate":"50%"`, "3s 50%", "3s 50%"},
	} {
		m := parseMonitor(t, "{"+tc.keys+"}")
		for level, want := range map[int]string{feature.SafeDefaults - 1: tc.before, feature.SafeDefaults: tc.after} {
			d := m.AtLevel(level)
			if got := protection(d); got != want {
				t.Errorf("%s at level %d: confirm and maxFailureRate are %s, want %s", tc.keys, level, got, want)
			}
			if again := d.AtLevel(level); !reflect.DeepEqual(again, d) {
				t.Errorf("%s at level %d: a second call gives %+v, want %+v", tc.keys, level, again, d)
			}
		}
	}
}

func TestMonitorsThatWorkAlikeHaveEqualDefaults(t *testing.T) {
	for _, tc := range []struct {
		level      int
		short, all string
	}{
		{feature.SafeDefaults - 1, ``, `,"confirm":"off","maxFailureRate":"off"`},
		{feature.SafeDefaults, ``, `,"confirm":"1s","maxFailureRate":"20%"`},
		{feature.SafeDefaults, `,"exclusive":true`, `,"exclusive":true,"confirm":"off","maxFailureRate":"off"`},
	} {
		short, all := parseMonitor(t, `{"tcp":{"port":1}`+tc.short+"}"), parseMonitor(t, `{"tcp":{"port":1}`+tc.all+"}")
		if got, want := short.AtLevel(tc.level), all.AtLevel(tc.level); !reflect.DeepEqual(got, want) {
			t.Errorf("at level %d, got %+v, want %+v", tc.level, got, want)
		}
	}
}
