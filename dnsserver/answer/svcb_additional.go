package answer

import (
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Limits on the additional data of one response, so that no RRset makes a query expensive.
const (
	maxTargets = 8 // records of an SVCB or HTTPS RRset whose targets are looked up
	maxVisited = 16
)

// noteAnswer records the result of writing an RRset to the answer section: it sets TC if the RRset did not fit, and
// returns fits. It remembers an SVCB or HTTPS RRset for addSVCBAdditionals.
func (r *Responder) noteAnswer(name wire.Ref, fits bool, typ uint16, data [][]byte) bool {
	if fits && (typ == dnszone.TypeSVCB || typ == dnszone.TypeHTTPS) && r.q.Type == typ {
		r.svcb.name, r.svcb.data = name, data
	}
	return r.truncateUnless(fits)
}

// addSVCBAdditionals fills the additional section for an SVCB or HTTPS answer (RFC 9460 section 4.1). It adds the
// addresses of targets in local zones, an AliasMode target's own records of the queried type, and any CNAMEs in
// between. These records are optional: those that do not fit are omitted without setting TC. A steered target gets the
// addresses that this client would be given.
func (r *Responder) addSVCBAdditionals() {
	if len(r.svcb.data) > 0 && r.flags&wire.FlagTC == 0 {
		r.visitedCount = 0
		r.addTargets(r.svcb.name, r.svcb.data)
	}
}

// addTargets adds the additional records for each target of an SVCB or HTTPS RRset.
func (r *Responder) addTargets(owner wire.Ref, data [][]byte) {
	for _, d := range data[:min(len(data), maxTargets)] {
		priority, target, _ := dnszone.ReadSVCB(d)
		switch {
		case len(target) > 1:
			r.addTarget(wire.Ref{Name: target}, priority == 0)
		case priority > 0: // "." means the owner, or in AliasMode no service (RFC 9460 section 2.5.1)
			r.addTarget(owner, false)
		}
	}
}

// addTarget adds the additional records of one target, following CNAMEs. alias reports whether an AliasMode record led
// to it.
func (r *Responder) addTarget(name wire.Ref, alias bool) {
	for len(name.Name) > 0 && r.markVisited(name.Name) {
		r.other.set(name.Name)
		p := r.find(&r.other, 0)
		if p.zone == nil || p.zone.Expired || p.kind != nameExists {
			return
		}

		var bindings [][]byte
		if alias && !sameName(name.Name, r.svcb.name.Name) {
			a := r.addAdditional(&p, name, r.q.Type)
			if a.cname != nil {
				name = wire.Ref{Name: a.cname, Off: a.off}
				continue
			}
			bindings = a.data
		}

		a := r.addAdditional(&p, name, dnszone.TypeA)
		if a.cname == nil {
			a = r.addAdditional(&p, name, dnszone.TypeAAAA)
		}

		r.addTargets(name, bindings)
		name = wire.Ref{Name: a.cname, Off: a.off}
	}
}

// markVisited records a name as looked up for additional data. It returns false if the name was already visited or
// maxVisited is reached.
func (r *Responder) markVisited(name []byte) bool {
	for _, n := range r.visited[:r.visitedCount] {
		if sameName(n, name) {
			return false
		}
	}

	if r.visitedCount == maxVisited {
		return false
	}

	r.visited[r.visitedCount] = name
	r.visitedCount++
	return true
}

// addedRecords describes the records written to the additional section: an RRset's data, or a CNAME's target and its
// offset in the message.
type addedRecords struct {
	data  [][]byte
	cname []byte
	off   int
}

// addAdditional writes the RRset of a type at p, or the CNAME there, to the additional section if it fits.
func (r *Responder) addAdditional(p *match, name wire.Ref, typ uint16) addedRecords {
	if r.wantsSignatures(p.zone) {
		return r.addSignedAdditional(p, name, typ)
	}

	if p.service > 0 {
		if set, ttl, scope := r.decide(p, typ); set != nil {
			a := r.writeAdditional(name, typ, ttl, set.data, set.cname)
			if a.data != nil || a.cname != nil {
				r.scope = max(r.scope, scope)
			}
			return a
		}
	}

	if set := p.owner.Find(typ); set != nil {
		return r.writeAdditional(name, typ, set.TTL, set.Data, nil)
	}
	if set := p.owner.Find(dnszone.TypeCNAME); set != nil {
		return r.writeAdditional(name, typ, set.TTL, nil, set.Data[0])
	}
	return addedRecords{}
}

// writeAdditional writes a CNAME, or data if cname is nil, to the additional section if it fits.
func (r *Responder) writeAdditional(name wire.Ref, typ uint16, ttl uint32, data [][]byte, cname []byte) (a addedRecords) {
	if cname != nil {
		if off, fits := r.b.Record(wire.Additional, name, dnszone.TypeCNAME, ttl, cname); fits {
			a.cname, a.off = cname, off
		}
	} else if r.b.RRset(wire.Additional, name, typ, ttl, data) {
		a.data = data
	}
	return a
}
