package dnstap

import (
	"encoding/json"
	"net/netip"

	pb "github.com/dnstap/golang-dnstap"
	"github.com/miekg/dns"
	"google.golang.org/protobuf/proto"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// steeringExtra describes the steering decision behind a response. It goes into dnstap's extra field as JSON.
type steeringExtra struct {
	Service      string       `json:"service,omitempty"`
	Subnet       netip.Prefix `json:"subnet,omitzero"`
	Endpoints    []string     `json:"endpoints,omitempty"`
	Regions      []string     `json:"regions,omitempty"`
	Reason       string       `json:"reason,omitempty"`
	Every        int          `json:"every"`
	ResponseSize int          `json:"responseSize,omitempty"` // only if the response was too large to keep
}

// encoder writes sampled queries as dnstap frames.
type encoder struct {
	identity, version []byte
	every             int
	reasons           snapshot.Reasons
	frame             []byte
}

// write sends a sample as a query and a response, as other authoritative servers do.
func (e *encoder) write(w pb.Writer, t *dnsserver.TapSample) error {
	m := &pb.Message{
		Type: pb.Message_AUTH_QUERY.Enum(), SocketFamily: pb.SocketFamily_INET.Enum(), SocketProtocol: socketProtocol(t).Enum(),
		QueryAddress: t.Client.AsSlice(), QueryMessage: trimToQuestion(t.Query, t.QuerySize),
		QueryTimeSec: new(uint64(t.At.Unix())), QueryTimeNsec: new(uint32(t.At.Nanosecond())),
	}

	if t.Client.Is6() {
		m.SocketFamily = pb.SocketFamily_INET6.Enum()
	}
	if err := e.writeFrame(w, m, nil); err != nil {
		return err
	}

	m.Type = pb.Message_AUTH_RESPONSE.Enum()
	m.QueryMessage = nil
	m.ResponseMessage = trimToQuestion(t.Response, t.ResponseSize)
	m.ResponseTimeSec, m.ResponseTimeNsec = m.QueryTimeSec, m.QueryTimeNsec
	decision, err := json.Marshal(e.describe(t))
	if err != nil {
		return err
	}
	return e.writeFrame(w, m, decision)
}

// writeFrame wraps m in a dnstap frame and writes it to w.
func (e *encoder) writeFrame(w pb.Writer, m *pb.Message, extra []byte) (err error) {
	frame := &pb.Dnstap{Type: pb.Dnstap_MESSAGE.Enum(), Identity: e.identity, Version: e.version, Message: m, Extra: extra}
	if e.frame, err = (proto.MarshalOptions{}).MarshalAppend(e.frame[:0], frame); err == nil {
		_, err = w.WriteFrame(e.frame)
	}
	return err
}

// describe returns the extra field for a sample.
func (e *encoder) describe(t *dnsserver.TapSample) steeringExtra {
	x := steeringExtra{Every: e.every}
	if t.ResponseSize > len(t.Response) {
		x.ResponseSize = t.ResponseSize
	}

	service := t.Pick.Service
	if service == nil {
		return x
	}

	x.Service, x.Reason = service.ID, e.reasons.For(t.Snapshot, service, t.Type, t.Asked)
	if t.Asked.Told {
		x.Subnet = netip.PrefixFrom(t.Asked.Client, t.Asked.Bits)
	}
	if t.Pick.Set >= 0 {
		x.Endpoints = service.Sets[t.Pick.Set].Endpoints
		x.Regions = service.Sets[t.Pick.Set].Regions
	}
	return x
}

func socketProtocol(t *dnsserver.TapSample) pb.SocketProtocol {
	switch {
	case t.TLS:
		return pb.SocketProtocol_DOT
	case t.TCP:
		return pb.SocketProtocol_TCP
	}
	return pb.SocketProtocol_UDP
}

// trimToQuestion returns a complete message unchanged. It reduces one that was captured only in part to its header and
// question, so that collectors can still parse it.
func trimToQuestion(message []byte, size int) []byte {
	if len(message) == size {
		return message
	}

	const recordCounts, typeAndClass = 6, 4
	_, end, err := dns.UnpackDomainName(message, wire.HeaderLen)
	if err != nil {
		return message
	}

	clear(message[recordCounts:wire.HeaderLen])
	return message[:min(end+typeAndClass, len(message))]
}
