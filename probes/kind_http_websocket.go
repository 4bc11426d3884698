package probes

import (
	"crypto/rand"
	"crypto/sha1"
	"encoding/base64"
	"net/http"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// webSocketGUID is what a server appends to the client's key (RFC 6455 section 1.3).
const webSocketGUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"

// requestWebSocket turns req into the opening handshake of a WebSocket (RFC 6455 section 4.1).
func requestWebSocket(req *http.Request) {
	key := make([]byte, 16)
	rand.Read(key)

	req.Close = false
	req.Header.Set("Connection", "Upgrade")
	req.Header.Set("Upgrade", "websocket")
	req.Header.Set("Sec-WebSocket-Version", "13")
	req.Header.Set("Sec-WebSocket-Key", base64.StdEncoding.EncodeToString(key))
}

// checkWebSocket returns an error if a client must reject a response with status 101 (RFC 6455 section 4.1). It accepts
// any if the monitor's own headers ask for another protocol.
func checkWebSocket(resp *http.Response) error {
	asked := resp.Request.Header
	if !strings.EqualFold(asked.Get("Upgrade"), "websocket") {
		return nil
	}

	sum := sha1.Sum([]byte(asked.Get("Sec-WebSocket-Key") + webSocketGUID))
	protocol := resp.Header.Get("Sec-WebSocket-Protocol")

	var fault string
	switch {
	case !strings.EqualFold(resp.Header.Get("Upgrade"), "websocket"):
		fault = "no Upgrade: websocket"
	case !httpguts.HeaderValuesContainsToken(resp.Header.Values("Connection"), "Upgrade"):
		fault = "no Connection: Upgrade"
	case resp.Header.Get("Sec-WebSocket-Accept") != base64.StdEncoding.EncodeToString(sum[:]):
		fault = "a missing or wrong Sec-WebSocket-Accept"
	case protocol != "" && !httpguts.HeaderValuesContainsToken(asked.Values("Sec-WebSocket-Protocol"), protocol):
		fault = "a Sec-WebSocket-Protocol that was not requested"
	case resp.Header.Get("Sec-WebSocket-Extensions") != "" && asked.Get("Sec-WebSocket-Extensions") == "":
		fault = "Sec-WebSocket-Extensions that were not requested"
	default:
		return nil
	}
	return fail(monitor.CauseProtocol, 0, "not a WebSocket: status 101 with %s", fault)
}
