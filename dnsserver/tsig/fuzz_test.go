package tsig

import (
	"bytes"
	"testing"
	"time"
)

// FuzzVerify checks that a client trusts no responses but those that the server signed.
func FuzzVerify(f *testing.F) {
	now := time.Unix(1_900_000_000, 0)
	request, _ := Sign(message, rollingKey, now)
	_, server, _ := Accept(request, lookupKey, now)
	first := server.Sign(message, now)
	f.Add(first, server.Sign(message, now))
	f.Add(first, message)
	f.Add(message, first)
	_, late, _ := Accept(request, lookupKey, now.Add(time.Hour))
	f.Add(late.Sign(message, now), []byte{})

	f.Fuzz(func(t *testing.T, one, two []byte) {
		_, client := Sign(message, rollingKey, now)
		for _, msg := range [][]byte{one, two} {
			if client.Verify(msg, now) != nil {
				return
			}
			if bare, _, _ := splitTSIG(msg); client.Done() == nil && !bytes.Equal(bare[2:], message[2:]) {
				t.Fatalf("trusted %x", msg)
			}
		}
	})
}
