package setup

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"net/netip"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/textfile"
)

const tokenPrefix = "merjoin_"

// joinToken is an API token with the role node, and what a machine must know to use it.
type joinToken struct {
	Secret  string `json:"t"`
	Address string `json:"a"` // of a node's cluster port
	Cluster string `json:"c"` // the cluster's ID
	Expires int64  `json:"e"` // in Unix seconds

	// All nodes should probe alike, so these are the defaults for the new one.
	Allow     []netip.Prefix `json:"p,omitempty"`
	Reference []string       `json:"r,omitempty"`

	Backups bool `json:"b,omitempty"` // the new node gets the same backup section
}

// encode returns the token as one word. Its checksum tells a copying mistake from a token that the cluster refuses.
func (t joinToken) encode() string {
	data, _ := json.Marshal(t) // these types always encode
	data = binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(data))
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(data)
}

// parseToken parses a join token, ignoring white space and surrounding quotes. It returns any other text as a bare
// Secret, which may be an API token.
func parseToken(input []byte) (joinToken, error) {
	input, err := textfile.Decode(bytes.ReplaceAll(input, []byte("\r"), []byte("\n")), "the join token") // a terminal ends lines with CR
	if err != nil {
		return joinToken{}, err
	}

	text := strings.Join(strings.Fields(string(input)), "")
	text = strings.Trim(text, "\"'`")

	encoded, ok := strings.CutPrefix(text, tokenPrefix)
	if !ok {
		return joinToken{Secret: text}, nil
	}

	var t joinToken
	data, err := base64.RawURLEncoding.DecodeString(encoded)
	end := len(data) - crc32.Size
	intact := err == nil && end > 0 && binary.BigEndian.Uint32(data[end:]) == crc32.ChecksumIEEE(data[:end])
	if !intact || json.Unmarshal(data[:end], &t) != nil {
		return joinToken{}, errors.New("the join token is incomplete or mistyped; copy the whole line that meridian init printed")
	}
	return t, nil
}
