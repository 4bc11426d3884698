package peer

import (
	"bytes"
	"errors"
	"io"
	"testing"
)

// Messages arrive as they were sent, and whatever follows them is refused or gives blocks of a bounded size.
func FuzzCompression(f *testing.F) {
	const message = `{"term":7,"leader":"ns1","entries":[]}`

	wire := new(bufferConn)
	sender := newCompressedConn(wire)
	for range 3 {
		_, _ = sender.Write([]byte(message))
	}

	f.Add([]byte(message), uint8(0), wire.data.Bytes())
	f.Add([]byte("a\nbc\n"+message+"\n"+message), uint8(9), []byte{0xff, 0xff, 0x7f})
	f.Add(bytes.Repeat([]byte(message), 500), uint8(1), []byte{3, 0xff, 0xff, 0x03})

	f.Fuzz(func(t *testing.T, messages []byte, repeats uint8, rest []byte) {
		wire := new(bufferConn)
		conn := newCompressedConn(wire)
		for range repeats % 16 {
			for sent := range bytes.Lines(messages) {
				_, _ = conn.Write(sent) // a buffer takes everything

				got := make([]byte, len(sent))
				if _, err := io.ReadFull(conn, got); err != nil || !bytes.Equal(got, sent) {
					t.Fatalf("got %q and %v, want %q", got, err, sent)
				}
			}
		}

		wire.data.Write(rest)
		block := make([]byte, maxBlock+1)
		for {
			n, err := conn.Read(block)
			if errors.Is(err, io.EOF) || errors.Is(err, errBadBlock) {
				return
			}
			if err != nil || n == 0 || n > maxBlock {
				t.Fatalf("got %d bytes and %v, want 1 to %d", n, err, maxBlock)
			}
		}
	})
}
