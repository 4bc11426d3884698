package zonefile

import (
	"slices"
	"testing"
)

// A text is the same however it is divided into strings, and damaged data gives no more than it has.
func FuzzJoinStrings(f *testing.F) {
	f.Add([]byte("v=spf1 include:example.net -all"), uint8(4))
	f.Add([]byte("\x00\x05ab"), uint8(255))

	f.Fuzz(func(t *testing.T, text []byte, size uint8) {
		if got := joinStrings(text); len(got) > len(text) {
			t.Errorf("got %d bytes from %d", len(got), len(text))
		}

		var data []byte
		for part := range slices.Chunk(text, max(1, int(size))) {
			data = append(append(data, byte(len(part))), part...)
		}
		if got := joinStrings(data); got != string(text) {
			t.Errorf("got %q, want %q", got, text)
		}
	})
}
