package xfrout

import (
	"encoding/binary"
	"fmt"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

const (
	headerSize         = 12
	answerCountOffset  = 6
	recordFixed        = 10 // type, class, TTL and length
	originalTTLOffset  = 4  // in an RRSIG record
	compressionPointer = 0xc000
	// targetMessageSize is as far as a compression pointer reaches. Only a single large record makes a longer message.
	targetMessageSize = 1 << 14
)

var be = binary.BigEndian

// messageWriter packs records into the messages of a transfer. It copies RDATA as stored, and compresses owner names
// only.
type messageWriter struct {
	zone    dnszone.Name
	send    func(msg []byte) error
	maxSize int

	msg             []byte
	head            int    // length of the header and question
	opt             []byte // follows the answers
	owner           dnszone.Name
	ownerAt, zoneAt int
	count, total    int

	err    error // the first error; nothing is added after it
	broken bool  // sending failed
}

func newMessageWriter(r *dnsserver.Request) (*messageWriter, error) {
	empty, err := r.Response(dns.RcodeSuccess).Pack()
	if err != nil {
		return nil, err
	}

	head := headerSize + len(r.Name) + 4
	w := &messageWriter{zone: r.Name, send: r.SendPacked, maxSize: dns.MaxMsgSize, msg: empty[:head:head], head: head, opt: empty[head:]}
	if r.TCP { // over UDP, SendPacked truncates
		w.maxSize = r.MaxResponseSize()
	}
	return w, nil
}

// add writes an RRset, and reports whether the transfer can continue.
func (w *messageWriter) add(owner dnszone.Name, set dnszone.RRset) bool {
	for _, data := range set.Data {
		// Clients tell AXFR from IXFR by the second record, and take a first message with one record for "up to date".
		size := len(owner) + recordFixed + len(data) + len(w.opt)
		if end := len(w.msg) + size; (end > targetMessageSize && w.total > 1) || end > w.maxSize {
			w.err = w.flush()
		}
		if w.err == nil && w.head+size > w.maxSize {
			w.err = fmt.Errorf("a record of %s has %d bytes, which do not fit into a DNS message", owner, len(data))
		}
		if w.err != nil {
			break
		}

		ttl := set.TTL
		if set.Type == dnszone.TypeRRSIG && len(data) >= originalTTLOffset+4 { // stored as one set, whatever they cover
			ttl = be.Uint32(data[originalTTLOffset:])
		}

		w.writeOwner(owner)
		w.msg = be.AppendUint32(be.AppendUint16(be.AppendUint16(w.msg, set.Type), dns.ClassINET), ttl)
		w.msg = append(be.AppendUint16(w.msg, uint16(len(data))), data...)
		w.count++
		w.total++
	}

	return w.err == nil
}

// writeOwner writes a compressed owner name. It never points to the question, whose case the client chose.
func (w *messageWriter) writeOwner(owner dnszone.Name) {
	at, labels := len(w.msg), owner[:len(owner)-len(w.zone)]
	switch {
	case w.count == 0:
		w.msg, w.zoneAt = append(w.msg, owner...), at+len(labels)
	case labels == "":
		at = w.zoneAt
		w.msg = be.AppendUint16(w.msg, compressionPointer|uint16(at))
	case owner == w.owner:
		at = w.ownerAt
		w.msg = be.AppendUint16(w.msg, compressionPointer|uint16(at))
	default:
		w.msg = be.AppendUint16(append(w.msg, labels...), compressionPointer|uint16(w.zoneAt))
	}
	w.owner, w.ownerAt = owner, at
}

// flush sends the current message, if it has any records, and starts the next.
func (w *messageWriter) flush() error {
	if w.err != nil || w.count == 0 {
		return w.err
	}
	be.PutUint16(w.msg[answerCountOffset:], uint16(w.count))
	err := w.send(append(w.msg, w.opt...))
	w.msg = w.msg[:w.head]
	w.count = 0
	w.broken = err != nil
	return err
}
