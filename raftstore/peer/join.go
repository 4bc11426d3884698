package peer

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// JoinRequest describes a node or agent that wants to join the cluster.
type JoinRequest struct {
	NodeID      string   `json:"nodeID"` // random, chosen by the joiner and kept in its data directory
	NodeLabel   string   `json:"node"`
	Region      string   `json:"region,omitempty"`
	ClusterAddr string   `json:"cluster"` // the address of its cluster port
	APIAddr     string   `json:"api,omitempty"`
	DNS         []string `json:"dns,omitempty"`
	DNSAddress  string   `json:"dnsAddress,omitempty"`
	CSR         []byte   `json:"csr"`     // from NewRequest
	Feature     int      `json:"feature"` // highest feature level it can apply
	// Replaces is the ID that the joiner had in this cluster before it lost Raft's directory. That member is removed,
	// although its reports are still accepted.
	Replaces string `json:"replaces,omitempty"`
	// Agent requests membership as a vantage only, without Raft, the state or the cluster key.
	Agent  bool `json:"agent,omitempty"`
	Budget int  `json:"budget,omitempty"` // the most probes per second that it sends; 0 for no limit

	Memory  int64 `json:"memory,omitempty"`  // bytes that a node may use; 0 if unknown
	Witness bool  `json:"witness,omitempty"` // the node serves no DNS
	Edge    bool  `json:"edge,omitempty"`    // the node gets no vote

	// CheckMemory asks for a refusal with the code message.NoMemory if a node with so many bytes would leave the
	// configuration little or no room.
	CheckMemory int64 `json:"checkMemory,omitempty"`

	// Key is the join key that the joiner proved it knows. The server sets it, to support single-use tokens.
	Key []byte `json:"-"`
}

// JoinReply holds the certificate, cluster key and member list that a joiner needs to become a member.
type JoinReply struct {
	ClusterID   string          `json:"clusterID"`
	CA          []byte          `json:"ca"`         // DER
	Certificate []byte          `json:"cert"`       // DER
	ClusterKey  []byte          `json:"clusterKey"` // unseals the secrets in the state; not sent to agents
	Members     []policy.Member `json:"members"`

	// From feature.MemberKeys.
	Roster       json.RawMessage `json:"roster,omitempty"`       // the members' public keys
	OldKeys      [][]byte        `json:"oldKeys,omitempty"`      // as in policy.Cluster; not sent to agents
	Endorsements [][]byte        `json:"endorsements,omitempty"` // from Identity.Sponsor; only for a node that joins with a token
}

// JoinKey returns the verifier of a join token, which the cluster stores, sealed, instead of the token. Tokens should
// be random: an attacker who intercepts one exchange can guess a short token offline.
func JoinKey(token string) []byte {
	m := hmac.New(sha256.New, []byte(token))
	m.Write([]byte("meridian join"))
	return m.Sum(nil)
}

// The join exchange runs over TLS 1.3. Its proofs cover the exporter value, which only the two ends know and which
// differs for every connection, so a man in the middle cannot relay a proof:
//
//	joiner -> server   nonce (32), proof (32) over "client", exporter, nonce
//	server -> joiner   nonce (32), proof (32) over "server", exporter, both nonces
//	joiner -> server   length (4), JoinRequest as JSON
//	server -> joiner   status (1), length (4), JoinReply or apierr.Error as JSON
//
// The server sends nothing before it has verified the joiner's proof, and the joiner sends nothing about itself before
// it has verified the server's.
const (
	joinTimeout  = 60 * time.Second // the whole exchange, including a commit
	proofTimeout = 10 * time.Second
	maxJoinFrame = 4 << 20
	exportLabel  = "EXPORTER-meridian-join"
)

// joinProof returns the HMAC by which one side proves that it knows key, bound to the TLS connection and the nonces.
func joinProof(key []byte, side string, exporter []byte, nonces ...[]byte) []byte {
	m := hmac.New(sha256.New, key)
	m.Write([]byte(side))
	m.Write(exporter)
	for _, n := range nonces {
		m.Write(n)
	}
	return m.Sum(nil)
}

// Join asks the node at addr to admit this one to its cluster. token is a join token or the cluster's MERIDIAN_TOKEN.
// The error is of kind apierr.Unavailable if the node is unreachable, and apierr.Invalid if the two sides do not have
// the same token. Otherwise it is the error that the node returned.
func Join(ctx context.Context, addr, token string, request JoinRequest) (JoinReply, error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()

	dialing, stopDialing := context.WithTimeout(ctx, dialTimeout) // a firewall may drop the packets
	defer stopDialing()

	raw, err := dialer.DialContext(dialing, "tcp", addr)
	if err != nil {
		return JoinReply{}, apierr.Errorf(apierr.Unavailable, "the node at %s cannot be reached to join: %v", addr, err)
	}
	defer func() { _ = raw.Close() }()
	defer context.AfterFunc(ctx, func() { _ = raw.Close() })()

	handshake, stopHandshake := context.WithTimeout(ctx, handshakeTimeout)
	defer stopHandshake()

	conn := tls.Client(raw, joinClientConfig())
	if err := conn.HandshakeContext(handshake); err != nil {
		return JoinReply{}, apierr.Errorf(apierr.Unavailable, "cannot join through the node at %s, which may not be a cluster member yet: the TLS handshake on its cluster port failed: %v", addr, err)
	}
	return runJoinClient(conn, addr, JoinKey(token), request)
}

// joinClientConfig returns the TLS configuration of a node that has no certificate yet, and no authority to trust.
func joinClientConfig() *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		NextProtos:         []string{protoJoin},
		InsecureSkipVerify: true, // the proofs authenticate the server instead
	}
}

// runJoinClient performs the joiner's side of the join exchange.
func runJoinClient(conn *tls.Conn, addr string, key []byte, request JoinRequest) (JoinReply, error) {
	state := conn.ConnectionState()
	exporter, err := state.ExportKeyingMaterial(exportLabel, nil, 32)
	if err != nil {
		return JoinReply{}, fmt.Errorf("cannot join the cluster: exporting key material from the TLS connection failed: %w", err)
	}

	mine := make([]byte, 32)
	if _, err := rand.Read(mine); err != nil {
		return JoinReply{}, err
	}
	if _, err := conn.Write(append(mine, joinProof(key, "client", exporter, mine)...)); err != nil {
		return JoinReply{}, apierr.Errorf(apierr.Unavailable, "joining at %s: %v", addr, err)
	}

	theirs := make([]byte, 64)
	if _, err := io.ReadFull(conn, theirs); err != nil {
		return JoinReply{}, apierr.Errorf(apierr.Invalid, "the node at %s does not accept this join token (or is rate-limiting joins); create a new token and try again", addr)
	}
	if !hmac.Equal(theirs[32:], joinProof(key, "server", exporter, mine, theirs[:32])) {
		return JoinReply{}, apierr.Errorf(apierr.Invalid, "cannot join: the server at %s could not prove that it knows the join token; either it is not a node of this cluster, or the connection is being intercepted", addr)
	}

	body, err := json.Marshal(request)
	if err != nil {
		return JoinReply{}, err
	}
	if err := writeFrame(conn, body); err != nil {
		return JoinReply{}, apierr.Errorf(apierr.Unavailable, "joining at %s: %v", addr, err)
	}

	status := make([]byte, 1)
	if _, err = io.ReadFull(conn, status); err == nil {
		body, err = readFrame(conn)
	}
	if err != nil {
		return JoinReply{}, apierr.Errorf(apierr.Unavailable, "joining at %s ended without an answer; try again: %v", addr, err)
	}

	if status[0] != 0 {
		refusal := new(apierr.Error)
		if err := json.Unmarshal(body, refusal); err != nil {
			return JoinReply{}, fmt.Errorf("reading why %s refused the join: %w", addr, err)
		}
		return JoinReply{}, refusal
	}

	var reply JoinReply
	if err := json.Unmarshal(body, &reply); err != nil {
		return JoinReply{}, fmt.Errorf("reading the response of %s to this node's join request: %w", addr, err)
	}
	return reply, nil
}

// serve performs the server's side of the join exchange.
func (j *joinServer) serve(ctx context.Context, conn *tls.Conn, state tls.ConnectionState, log *slog.Logger) {
	from := remoteIP(conn)
	fn, keys := j.handler()
	if fn == nil {
		return
	}
	if !j.allowed(from) {
		logRefusal(log, from, "rate-limited", "too many failed joins from this address")
		return
	}

	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = conn.NetConn().Close() })()

	_ = conn.SetDeadline(time.Now().Add(proofTimeout))
	exporter, err := state.ExportKeyingMaterial(exportLabel, nil, 32)
	if err != nil {
		return
	}

	theirs := make([]byte, 64)
	if _, err := io.ReadFull(conn, theirs); err != nil {
		return
	}

	key := matchKey(keys(), theirs, exporter)
	if key == nil {
		j.recordFailure(from)
		logRefusal(log, from, "unauthenticated", "unknown or expired join token")
		return
	}
	if !j.acquire() {
		return
	}
	defer j.release()

	mine := make([]byte, 32)
	if _, err := rand.Read(mine); err != nil {
		return
	}
	if _, err := conn.Write(append(mine, joinProof(key, "server", exporter, theirs[:32], mine)...)); err != nil {
		return
	}

	body, err := readFrame(conn)
	if err != nil {
		return
	}

	request := JoinRequest{}
	var reply JoinReply
	if err = json.Unmarshal(body, &request); err != nil {
		err = apierr.Errorf(apierr.Invalid, "the join request cannot be read: %v", err)
	} else {
		request.Key = key
		_ = conn.SetDeadline(time.Now().Add(joinTimeout))
		reply, err = fn(ctx, request)
	}
	writeJoinReply(conn, reply, err)
}

// logRefusal logs a join that was refused.
func logRefusal(log *slog.Logger, from netip.Addr, kind, detail string) {
	log.Warn("a join was refused", "event", "refusal", "from", from, "kind", kind, "detail", detail)
}

// matchKey returns the key that a joiner's proof was made with, or nil. Its timing does not depend on which key
// matches.
func matchKey(keys [][]byte, hello, exporter []byte) []byte {
	var found []byte
	for _, key := range keys {
		if len(key) > 0 && hmac.Equal(hello[32:], joinProof(key, "client", exporter, hello[:32])) {
			found = key
		}
	}
	return found
}

// writeJoinReply sends the status byte, followed by the reply or the error.
func writeJoinReply(conn net.Conn, reply JoinReply, err error) {
	status, value := byte(0), any(reply)
	if err != nil {
		refusal := new(apierr.Error)
		if !errors.As(err, &refusal) {
			refusal = apierr.Errorf(apierr.Unavailable, "%v", err)
		}
		status, value = 1, refusal
	}

	body, err := json.Marshal(value)
	if err != nil {
		return
	}
	if _, err := conn.Write([]byte{status}); err == nil {
		_ = writeFrame(conn, body)
	}
}

// CallRejoin is the call by which a member asks to be admitted under a new ID. The handler gets its former one.
var CallRejoin = Call[JoinRequest, JoinReply]{Name: "rejoin"}

// Rejoin asks the node at addr to readmit this member under the ID in the request. This node's certificate proves its
// former identity. The error is of kind apierr.NotFound if the other node does not support the call. It is safe to
// repeat with the same ID.
func (p *Port) Rejoin(ctx context.Context, addr string, request JoinRequest) (JoinReply, error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	return Ask(ctx, p, addr, CallRejoin, request)
}

// writeFrame writes b after its 32-bit length.
func writeFrame(w io.Writer, b []byte) error {
	_, err := w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...))
	return err
}

// readFrame reads a message from writeFrame, of at most maxJoinFrame bytes.
func readFrame(r io.Reader) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return nil, err
	}

	n := binary.BigEndian.Uint32(size[:])
	if n > maxJoinFrame {
		return nil, fmt.Errorf("a message of %d bytes is too large for the exchange in which a node joins the cluster; the limit is %d bytes", n, maxJoinFrame)
	}

	b := make([]byte, n)
	_, err := io.ReadFull(r, b)
	return b, err
}
