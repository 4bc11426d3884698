package probes

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// grpcHealthPath is the Check method of the gRPC health checking protocol.
const grpcHealthPath = "/grpc.health.v1.Health/Check"

// probeGRPC calls Health/Check, which is one HTTP/2 request with two single-field messages. It avoids gRPC's own
// client, which reconnects after a failure and keeps doing so after the call.
func probeGRPC(ctx context.Context, t *Target) error {
	c := t.Check.Monitor.GRPC
	conn, err := t.dial(ctx, c.Port)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer closeOnDone(ctx, conn)()

	u := &url.URL{Scheme: "http", Host: net.JoinHostPort(t.Check.Host, strconv.Itoa(t.port(c.Port))), Path: grpcHealthPath}
	if authority := t.expandService(cmp.Or(c.Host, c.SNI)); authority != "" { // an ingress routes by it
		u.Host = authority
		if net.ParseIP(authority) != nil && strings.Contains(authority, ":") {
			u.Host = "[" + authority + "]"
		}
	}

	if c.TLS {
		name := t.serverName(c.SNI, c.Host)
		if conn, err = t.handshake(ctx, conn, name, !c.Insecure, "h2"); err != nil {
			return err
		}
		u.Scheme = "https"
	}

	message := grpcFrame(protowire.AppendString(protowire.AppendTag(nil, 1, protowire.BytesType), c.Service))
	req := &http.Request{
		Method: http.MethodPost, URL: u, Host: u.Host, ContentLength: int64(len(message)), Body: io.NopCloser(bytes.NewReader(message)),
		Header: http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}, "User-Agent": {userAgent}},
	}

	resp, err := t.exchangeHTTP2(ctx, conn, req)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return fail(monitor.CauseProtocol, 0, "HTTP status %d, expected 200: either this is not a gRPC server, or a proxy in front of it has no backend for this host", resp.StatusCode)
	}

	body, err := io.ReadAll(io.LimitReader(resp.Body, maxBodyBytes))
	if err != nil {
		return sanitizeError(err, monitor.CauseProtocol, notHTTP2Text)
	}

	// A response without a message has its status in the header.
	if err := grpcStatusError(cmp.Or(resp.Trailer.Get("Grpc-Status"), resp.Header.Get("Grpc-Status")), c.Service); err != nil {
		return err
	}
	return t.checkGRPCServing(body)
}

// grpcFrame prefixes a message with gRPC's compression flag (unset) and its length.
func grpcFrame(message []byte) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
}

// grpcStatusError translates a Grpc-Status value, and returns nil for OK. The server's own message is not shown.
func grpcStatusError(status, service string) error {
	code, err := strconv.ParseUint(status, 10, 8)
	if err != nil {
		return fail(monitor.CauseProtocol, 0, "the server's reply is not a gRPC response: it has no valid grpc-status")
	}

	switch code {
	case 0:
		return nil
	case 5:
		return fail(monitor.CauseContent, 0, "the server does not know the service %q", service)
	case 7, 16:
		return fail(monitor.CauseContent, 0, "the server denied access (PERMISSION_DENIED or UNAUTHENTICATED)")
	case 12:
		return fail(monitor.CauseProtocol, 0, "the server has no health service (grpc.health.v1.Health)")
	case 14:
		return fail(monitor.CauseContent, 0, "the server returned UNAVAILABLE")
	}

	return fail(monitor.CauseContent, 0, "gRPC status %d", code)
}

// grpcServingStatuses names the health protocol's statuses by number.
var grpcServingStatuses = []string{"UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"}

// checkGRPCServing parses a health response, and returns an error unless its status is SERVING.
func (t *Target) checkGRPCServing(body []byte) error {
	malformed := fail(monitor.CauseProtocol, 0, "the server's reply is not a gRPC health response")
	if len(body) < 5 || body[0] != 0 || int64(binary.BigEndian.Uint32(body[1:])) != int64(len(body)-5) {
		return malformed
	}

	status := uint64(0) // protobuf omits zero values
	for m := body[5:]; len(m) > 0; {
		field, typ, n := protowire.ConsumeTag(m)
		if n < 0 {
			return malformed
		}

		m = m[n:]
		if field == 1 && typ == protowire.VarintType {
			status, _ = protowire.ConsumeVarint(m)
		}

		n = protowire.ConsumeFieldValue(field, typ, m)
		if n < 0 {
			return malformed
		}
		m = m[n:]
	}

	if status >= uint64(len(grpcServingStatuses)) {
		return malformed
	}

	t.Trace.Status = grpcServingStatuses[status]
	if t.Trace.Status != "SERVING" {
		return fail(monitor.CauseContent, 0, "the service is %s", t.Trace.Status)
	}
	return nil
}
