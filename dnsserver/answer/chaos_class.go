package answer

import (
	"bytes"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Chaos holds the answers to the conventional TXT queries of class CH that identify a server (RFC 4892). Queries for an
// empty field are refused.
type Chaos struct {
	Version string // version.bind and version.server; at most MaxText bytes
	ID      string // id.server and hostname.bind
}

var (
	versionNames = [][]byte{[]byte("\x07version\x04bind\x00"), []byte("\x07version\x06server\x00")}
	idNames      = [][]byte{[]byte("\x02id\x06server\x00"), []byte("\x08hostname\x04bind\x00")}
)

// chaosText returns the answer to a question of class CH, or "" if the server has none.
func (r *Responder) chaosText() string {
	if r.q.Class != wire.ClassCH || (r.q.Type != dnszone.TypeTXT && r.q.Type != dnszone.TypeANY) {
		return ""
	}

	for i := range versionNames {
		switch {
		case bytes.EqualFold(r.q.Name, versionNames[i]):
			return r.Chaos.Version
		case bytes.EqualFold(r.q.Name, idNames[i]):
			return r.Chaos.ID
		}
	}
	return ""
}

// writeChaos writes text as the TXT answer to a question of class CH.
func (r *Responder) writeChaos(text string) {
	r.flags |= wire.FlagAA
	data := append(append(r.synthesized[0][:0], byte(len(text))), text...)
	_, fits := r.b.Record(wire.Answer, wire.Ref{Name: r.q.Name, Off: wire.HeaderLen}, dnszone.TypeTXT, 0, data)
	r.truncateUnless(fits)
}
