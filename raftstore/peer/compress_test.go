package peer

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"testing"
)

// bufferConn reads what was written to it. If it stutters, it gives one byte at a time, with a timeout before each.
type bufferConn struct {
	net.Conn
	data              bytes.Buffer
	stutters, expired bool
}

func (c *bufferConn) Write(b []byte) (int, error) { return c.data.Write(b) }

func (c *bufferConn) Read(b []byte) (int, error) {
	if !c.stutters {
		return c.data.Read(b)
	}

	c.expired = !c.expired
	if c.expired {
		return 0, os.ErrDeadlineExceeded
	}
	return c.data.Read(b[:1])
}

func TestCompressionRoundTrip(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	wire := new(bufferConn)
	conn := newCompressedConn(wire)

	for i := range 300 {
		size := 1 + random.IntN(dictionarySize/2)
		if i%25 == 0 {
			size = random.IntN(3 * maxBlock)
		}

		message, alphabet := make([]byte, size), 1<<random.IntN(9)
		for k := range message {
			message[k] = byte(random.IntN(alphabet))
		}
		must(conn.Write(message))

		wire.stutters = i%3 == 0
		got := make([]byte, size)
		for at := 0; at < size; {
			n, err := conn.Read(got[at:min(size, at+1+random.IntN(5000))])
			if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Fatalf("message %d: %v", i, err)
			}
			at += n
		}

		if !bytes.Equal(got, message) {
			t.Fatalf("message %d has changed", i)
		}
	}
}

func TestSimilarMessagesShrink(t *testing.T) {
	wire := new(bufferConn)
	conn := newCompressedConn(wire)
	for i := range 2000 {
		wire.data.Reset()
		must(fmt.Fprintf(conn, "POST /call/status HTTP/1.1\r\nHost: 192.0.2.1:7300\r\n\r\n{\"index\":%d,\"leader\":\"8f3a61c0\"}", i))
		if i > 0 && wire.data.Len() > 40 {
			t.Fatalf("message %d takes %d bytes", i, wire.data.Len())
		}
	}
}

func TestBadBlocksAreRefused(t *testing.T) {
	for name, input := range map[string]string{
		"empty":                 "\x01\x00\x00",
		"too long":              "\xfe\xff\x7f",
		"an endless number":     "\xff\xff\xff\xff",
		"too long when decoded": "\x04\xff\xff\xff\x7f",
		"cut off":               "\x03\x05\x10a",
	} {
		wire := new(bufferConn)
		wire.data.WriteString(input)
		if _, err := io.ReadAll(newCompressedConn(wire)); !errors.Is(err, errBadBlock) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestCompressionIsNegotiated(t *testing.T) {
	a := must(NewAuthority("c1"))
	server := startPort(t, newTestIdentity(t, a, "n1"))
	server.Register(Spec{Name: "echo"}, echo)

	id := newTestIdentity(t, a, "n2")
	earlier := server.clientConfig(id, protoCall, "", false)
	earlier.NextProtos = []string{protoCall}
	agent := *id
	agent.Agent = true

	for name, config := range map[string]*tls.Config{
		"a node": server.clientConfig(id, protoCall, "", false), "an earlier release": earlier, "an agent": server.clientConfig(&agent, protoCall, "", false),
	} {
		raw := must(tls.Dial("tcp", server.Addr().String(), config))
		defer raw.Close()
		if _, compressed := protocolOf(raw.ConnectionState()); compressed != (name == "a node") {
			t.Errorf("%s: compressed is %v", name, compressed)
		}

		var conn net.Conn = raw
		if name == "a node" {
			conn = newCompressedConn(raw)
		}

		must(io.WriteString(conn, "POST /call/echo HTTP/1.1\r\nHost: n1\r\n\r\n"))
		if res, err := http.ReadResponse(bufio.NewReader(conn), nil); err != nil || res.StatusCode != http.StatusOK {
			t.Errorf("%s: got %v, %v", name, res, err)
		}
	}
}
