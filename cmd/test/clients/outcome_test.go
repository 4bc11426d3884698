package clients

import (
	"strings"
	"testing"
	"time"
)

const (
	// cutOff is how long a failure is watched. It also stands for the recovery time of a client that did not recover.
	cutOff = 3 * time.Minute
	// steadyRequests is how many requests in a row the standby must answer for a client to have recovered.
	steadyRequests = 5
)

// result is what a client printed about one request.
type result struct {
	at   time.Time
	text string // such as "200 standby HTTP/2.0"
}

// outcome sums up the requests of one client in one failure.
type outcome struct {
	calm       int           // the number of requests before the failure or after the recovery
	calmErrors []string      // the results of those that failed
	recovery   time.Duration // from the failure to the first of steadyRequests
}

// summarize returns the outcome of a client's results, given when its region failed.
func summarize(results []result, failedAt time.Time) outcome {
	o := outcome{recovery: cutOff}
	var steady []result

	for _, r := range results {
		switch {
		case r.at.Before(failedAt) || len(steady) == steadyRequests:
			o.calm++
			if !strings.HasPrefix(r.text, "200 ") {
				o.calmErrors = append(o.calmErrors, r.text)
			}
		case strings.HasPrefix(r.text, "200 standby"):
			steady = append(steady, r)
		default:
			steady = nil
		}
	}

	if len(steady) == steadyRequests {
		o.recovery = min(cutOff, steady[0].at.Sub(failedAt))
	}
	return o
}

func TestSummarize(t *testing.T) {
	texts := map[rune]string{'p': "200 primary", 's': "200 standby", 'x': "503"}

	// Each letter is one second's request. The region fails at the fourth.
	for _, tc := range []struct {
		requests   string
		recovery   time.Duration
		calmErrors int
	}{
		{"pppxxsssss", 2 * time.Second, 0},
		{"pxpxsxsssss", 3 * time.Second, 1},
		{"pppxsssssxs", time.Second, 1},
		{"pppxxxxxss", cutOff, 0},
		{"pppppppppp", cutOff, 0},
		{"ppp", cutOff, 0},
	} {
		var results []result
		for i, letter := range tc.requests {
			results = append(results, result{time.Unix(int64(i), 0), texts[letter]})
		}

		got := summarize(results, time.Unix(3, 0))
		if got.recovery != tc.recovery || len(got.calmErrors) != tc.calmErrors {
			t.Errorf("%s: got %+v, want %v and %d errors in calm times", tc.requests, got, tc.recovery, tc.calmErrors)
		}
	}
}
