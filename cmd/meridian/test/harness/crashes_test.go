package harness

import "testing"

func TestCheckCrash(t *testing.T) {
	const started = "level=INFO msg=started\n"

	for _, test := range []struct {
		name      string
		log       string
		dataLimit int64
		want      bool
	}{
		{"no crash", started, 0, false},
		{"a panic before a restart", "panic: nil map\n\ngoroutine 1 [running]:\n" + started, 0, true},
		{"an error of the runtime", started + "fatal error: concurrent map writes\n", 0, true},
		{"a signal", started + "SIGSEGV: segmentation violation\n", 0, true},
		{"a recovered panic", started + "level=ERROR msg=\"panic: nil map\"\n", 0, false},
		{"the test's own limit", started + "fatal error: out of memory\n", 1 << 20, false},
	} {
		p := &Process{Name: "ns1", DataLimit: test.dataLimit}
		if err := p.checkCrash([]byte(test.log)); (err != nil) != test.want {
			t.Errorf("%s: error = %v, want one: %t", test.name, err, test.want)
		}
	}
}
