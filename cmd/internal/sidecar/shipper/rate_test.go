package shipper

import (
	"testing"
	"time"
)

const servedLine = `91.10.3.77 - - [02/Jan/2026:03:04:05 +0000] "GET / HTTP/1.1" 200 2 "-" "curl/8"`

func TestRateIsUnknownWithoutRecentCounts(t *testing.T) {
	var s Shipper
	at := time.Unix(1000, 0)
	second := func(requests int, read bool) {
		for range requests {
			s.Count("log", servedLine)
		}
		s.ClosePeriod(at, at.Add(time.Second), read)
		at = at.Add(time.Second)
	}

	for _, requests := range []int{100, 10, 10, 10, 10, 20} {
		second(requests, true)
	}
	if rate, measured := s.Rate(at); rate != 12 || !measured {
		t.Errorf("rate = %v, measured = %v, want 12 over the last five seconds", rate, measured)
	}
	if _, measured := s.Rate(at.Add(time.Minute)); measured {
		t.Error("the rate is measured a minute after the last period")
	}

	second(0, false)
	if _, measured := s.Rate(at); measured {
		t.Error("the rate is measured although the log could not be read")
	}
}

func TestOnlyALastingFormatIsUnparsable(t *testing.T) {
	var s Shipper
	for range maxUnparsed {
		s.Count("changed", "nonsense")
		s.Count("changed", "nonsense")
		s.Count("noisy", "nonsense")
		s.Count("noisy", "nonsense")
		s.Count("noisy", servedLine)
	}

	if got := s.Unparsable(); len(got) != 1 || got[0] != "changed" {
		t.Errorf("unparsable = %q, want only the log without any request", got)
	}
}
