package timeout

import (
	"net"
	"testing"
	"time"
)

// A handshake that was slow, as after a lost packet, does not set the round-trip time.
func TestKernelMeasuresRoundTrip(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	raw, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}

	want := kernelRTT(raw)
	conn := Watch(t.Context(), raw, 900*time.Millisecond)
	conn.Close()

	if _, got := conn.measure(); got != want {
		t.Errorf("the round-trip time is %v, want the kernel's %v", got, want)
	}
}
