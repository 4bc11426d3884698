package main

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestInterruptedWrite(t *testing.T) {
	const interruptAt = time.Second
	for _, c := range []struct {
		name         string
		starts, ends time.Duration
		want         error
	}{
		{"under way", 0, interruptAt + interruptGrace/2, nil},
		{"never confirmed", 0, time.Hour, errUnconfirmed},
		{"not begun", 2 * interruptAt, time.Hour, errNotSent},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), interruptAt)
			defer cancel()

			confirmed := time.After(c.ends)
			time.Sleep(c.starts)
			err := finishDespiteInterrupt(ctx, func(ctx context.Context) error {
				select {
				case <-confirmed:
					return nil
				case <-ctx.Done():
					return errInterrupted
				}
			})

			if !errors.Is(err, c.want) {
				t.Errorf("%s: got %v, want %v", c.name, err, c.want)
			}
		})
	}
}
