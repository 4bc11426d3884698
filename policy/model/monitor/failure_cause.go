package monitor

import (
	"fmt"
	"strconv"
)

// Cause classifies a probe failure in one byte. Reports and verdicts carry it in place of a text, so that their size
// does not grow with the number of failures.
type Cause uint8

// The numCauses. Their numbers are sent between nodes, so add new ones at the end.
const (
	CauseNone        Cause = iota
	CauseTimeout           // no response in time
	CauseRefused           // the connection was refused
	CauseReset             // the connection was reset
	CauseUnreachable       // no route to the target
	CauseDNS               // the host name has no address, or cannot be resolved
	CauseTLS               // the handshake failed
	CauseCertificate       // the server's certificate is not valid
	CauseStatus            // unexpected status; the detail is the HTTP status
	CauseContent           // unexpected header or body
	CauseProtocol          // the response violates the protocol
	CauseRole              // the server has the wrong role, such as replica instead of primary
	CauseLag               // the replica is too far behind
	CauseNotSent           // this node may not or cannot send the probe, so the target's health is unknown
	CauseExec              // a command failed; the detail is its exit code
	CauseOther
	numCauses // the number of causes
)

// causeTexts holds each Cause's encoded name and its description.
var causeTexts = [numCauses]struct{ name, text string }{
	CauseNone:        {"none", ""},
	CauseTimeout:     {"timeout", "timeout"},
	CauseRefused:     {"refused", "connection refused"},
	CauseReset:       {"reset", "connection reset"},
	CauseUnreachable: {"unreachable", "unreachable"},
	CauseDNS:         {"dns", "hostname has no address"},
	CauseTLS:         {"tls", "TLS handshake failed"},
	CauseCertificate: {"certificate", "certificate is not valid"},
	CauseStatus:      {"status", "unexpected status"},
	CauseContent:     {"content", "unexpected content"},
	CauseProtocol:    {"protocol", "invalid response for this protocol"},
	CauseRole:        {"role", "wrong role"},
	CauseLag:         {"lag", "replication lag too high"},
	CauseNotSent:     {"not-sent", "not probed: see this vantage's samples"},
	CauseExec:        {"exec", "command failed"},
	CauseOther:       {"other", "failed"},
}

// Text describes the cause and its detail in a few words, such as "status 503". The result is always short.
func (c Cause) Text(detail uint16) string {
	switch {
	case c == CauseStatus && detail != 0:
		return "status " + strconv.Itoa(int(detail))
	case c == CauseExec && detail != 0:
		return "command exited with code " + strconv.Itoa(int(detail))
	case c < numCauses:
		return causeTexts[c].text
	}
	return fmt.Sprintf("failed (cause %d, from a newer version)", uint8(c))
}

// String returns the cause's name, such as "timeout".
func (c Cause) String() string {
	if c < numCauses {
		return causeTexts[c].name
	}
	return fmt.Sprintf("cause(%d)", uint8(c))
}

// MarshalText returns the same text as String.
func (c Cause) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// UnmarshalText parses the output of String.
func (c *Cause) UnmarshalText(text []byte) error {
	for i := range numCauses {
		if causeTexts[i].name == string(text) {
			*c = i
			return nil
		}
	}

	var n uint8
	if _, err := fmt.Sscanf(string(text), "cause(%d)", &n); err != nil {
		return fmt.Errorf("%q is not a cause of a failed probe", text)
	}

	*c = Cause(n)
	return nil
}
