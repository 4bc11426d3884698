package panics

import "testing"

func TestPanic(t *testing.T) {
	go panic("nil map")
	<-t.Context().Done()
}
