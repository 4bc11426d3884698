package probes

import (
	"context"
	"io"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// maxTCPReply is the number of bytes in which a probe looks for the expected reply.
const maxTCPReply = 16 << 10

// probeTCP succeeds if the target accepts a connection, and gives the reply that the monitor expects, if any.
func probeTCP(ctx context.Context, t *Target) error {
	c := t.Check.Monitor.TCP
	send, accept, err := parseExchange(monitor.UDPCheck(*c))
	if err != nil {
		return err
	}

	conn, err := t.dial(ctx, c.Port)
	if err != nil {
		return err
	}
	defer conn.Close()

	if !c.ExpectsReply() {
		return nil
	}

	if len(send) > 0 {
		if _, err := conn.Write(send); err != nil {
			return err
		}
	}
	return t.awaitReply(conn, accept)
}

// awaitReply reads until the text so far is acceptable. Nothing marks the end of a reply, so a wrong one fails only when
// the connection ends or times out.
func (t *Target) awaitReply(conn io.Reader, accept func([]byte) bool) error {
	sent := time.Now()
	buf := make([]byte, maxTCPReply)

	size, err := io.ReadAtLeast(conn, buf, 1)
	if err == io.EOF {
		return fail(monitor.CauseReset, 0, "the server closed the connection without a reply")
	}
	if err != nil {
		return err
	}

	t.Trace.FirstByte = time.Since(sent)
	t.judged = true
	for !accept(buf[:size]) {
		n, err := io.ReadAtLeast(conn, buf[size:], 1) // also fails once buf is full
		if err != nil {
			return unexpectedReply(buf[:size], accept)
		}
		size += n
	}
	return nil
}
