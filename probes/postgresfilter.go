package probes

import (
	"bytes"
	"encoding/binary"
	"io"
	"strconv"

	"github.com/meridian-gtm/meridian/policy"
)

const (
	maxPostgresMessage  = 64 << 10
	maxPostgresMessages = 1000 // a probe needs about 40
	// maxSCRAMIterations bounds a computation that no timeout can interrupt. PostgreSQL's default is 4096.
	maxSCRAMIterations = 1_000_000
)

var errNotPostgres = fail(policy.CauseProtocol, 0, "%s", notPostgresText)

// postgresFilter passes a server's messages to the driver, above TLS, and limits the work that they can cause.
type postgresFilter struct {
	r          io.Reader
	messages   int
	challenged bool
	unread     []byte // the unread part of the current message
	err        error
}

func (f *postgresFilter) Read(b []byte) (int, error) {
	if len(f.unread) == 0 && f.err == nil {
		f.unread, f.err = f.readMessage()
	}
	if f.err != nil {
		return 0, f.err
	}
	n := copy(b, f.unread)
	f.unread = f.unread[n:]
	return n, nil
}

// readMessage reads one message and enforces the limits on size, count and SCRAM iterations.
func (f *postgresFilter) readMessage() ([]byte, error) {
	message := make([]byte, 5)
	if _, err := io.ReadFull(f.r, message); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(message[1:]) - 4
	if f.messages++; size > maxPostgresMessage || f.messages > maxPostgresMessages {
		return nil, errNotPostgres
	}
	message = append(message, make([]byte, size)...)
	body := message[5:]
	if _, err := io.ReadFull(f.r, body); err != nil {
		return nil, err
	}
	if message[0] == 'R' && bytes.HasPrefix(body, []byte{0, 0, 0, 11}) { // AuthenticationSASLContinue
		_, count, _ := bytes.Cut(body, []byte(",i="))
		n, err := strconv.Atoi(string(count))
		if err != nil || f.challenged {
			return nil, errNotPostgres
		}
		if f.challenged = true; n > maxSCRAMIterations {
			return nil, fail(policy.CauseProtocol, 0, "the server asks for over %d SCRAM iterations; lower scram_iterations and set the password again", maxSCRAMIterations)
		}
	}
	return message, nil
}
