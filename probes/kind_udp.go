package probes

import (
	"bytes"
	"context"
	"encoding/hex"
	"regexp"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// probeUDP sends one datagram and checks the first reply.
func probeUDP(ctx context.Context, t *Target) error {
	c := t.Check.Monitor.UDP
	send, accept, err := parseExchange(*c)
	if err != nil {
		return err
	}

	conn, err := t.dialTo(ctx, "udp", t.Check.Host, t.port(c.Port))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer closeOnDone(ctx, conn)()

	if _, err := conn.Write(send); err != nil {
		return err
	}

	sent := time.Now()
	buf := make([]byte, 64<<10)
	n, err := conn.Read(buf)
	if err != nil {
		return err
	}

	t.Trace.FirstByte = time.Since(sent)
	if !accept(buf[:n]) {
		return unexpectedReply(buf[:n], accept)
	}
	return nil
}

// unexpectedReply returns the error for a reply that is not acceptable.
func unexpectedReply(reply []byte, accept func([]byte) bool) error {
	return fail(monitor.CauseContent, 0, "the response does not match what the monitor expects%s", lineEndHint(reply, accept))
}

// parseExchange returns the data to send, and a function that reports whether a reply is acceptable. A TCP check has the
// same settings.
func parseExchange(c monitor.UDPCheck) (send []byte, accept func([]byte) bool, err error) {
	send, expect := []byte(c.Send), []byte(c.Expect)
	if c.SendHex != "" {
		send, err = hex.DecodeString(c.SendHex)
	}
	if c.ExpectHex != "" && err == nil {
		expect, err = hex.DecodeString(c.ExpectHex)
	}
	if err != nil {
		return nil, nil, notSent(`not probed: the monitor's "sendHex" or "expectHex" setting is not valid hexadecimal`)
	}
	if c.Matches == "" {
		return send, func(b []byte) bool { return bytes.Contains(b, expect) }, nil
	}

	re, err := regexp.Compile(c.Matches)
	if err != nil {
		return nil, nil, notSent("not probed: the monitor's regular expression is not valid")
	}
	return send, re.Match, nil
}
