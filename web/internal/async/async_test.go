package async

import (
	"fmt"
	"strings"
	"testing"
)

func TestGoReturnsTheResult(t *testing.T) {
	if got := Go(func() int { return 7 })(); got != 7 {
		t.Errorf("got %d, want 7", got)
	}
}

func TestPanicReachesTheWaiter(t *testing.T) {
	wait := Go(func() int { panic("bad reply") })
	defer func() {
		if v := fmt.Sprint(recover()); !strings.Contains(v, "bad reply") {
			t.Errorf("wait panicked with %q, want the goroutine's panic", v)
		}
	}()

	wait()
}
