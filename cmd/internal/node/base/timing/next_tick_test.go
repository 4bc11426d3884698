package timing

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestNextAlignsTasks(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct{ start, interval, first time.Duration }{
		{0, 100 * ms, 100 * ms},
		{37 * ms, 100 * ms, 100 * ms},
		{399 * ms, 200 * ms, 400 * ms},
		{1337 * ms, 5 * time.Second, 6 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now() // a whole second
			<-time.After(c.start)
			<-time.After(NextTick(c.interval))
			if first, then := time.Since(began), NextTick(c.interval); first != c.first || then != c.interval {
				t.Errorf("%+v: it runs at %v, and again after %v", c, first, then)
			}
		})
	}
}
