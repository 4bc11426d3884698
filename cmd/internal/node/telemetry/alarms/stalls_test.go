package alarms

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

func TestStallsAreCritical(t *testing.T) {
	var none, both policy.Alarms
	Stalls{}.Add(&none)
	Stalls{Prober: errors.New("cause one"), Publisher: errors.New("cause two")}.Add(&both)

	text := fmt.Sprint(both)
	if len(none.Warnings) != 0 || len(both.Critical) != 2 || !strings.Contains(text, "cause one") || !strings.Contains(text, "cause two") {
		t.Errorf("without stalls: %v; with both: %v", none, both)
	}
}

func TestLogStallsOnceEach(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		var log strings.Builder
		began := time.Now()
		_ = LogStalls(ctx, slog.New(slog.NewTextHandler(&log, nil)), func() (s Stalls) {
			if time.Since(began) < 30*time.Second {
				s.Prober = errors.New("why")
			}
			return s
		})

		lines := strings.Split(strings.TrimSpace(log.String()), "\n")
		if len(lines) != 2 || !strings.Contains(lines[0], `ERROR msg="the prober is stuck" cause=why`) || !strings.Contains(lines[1], "progress again") {
			t.Errorf("it logged %q", lines)
		}
	})
}
