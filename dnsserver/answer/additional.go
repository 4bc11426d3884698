package answer

import (
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy"
)

// Limits on the additional data of one response, so that no RRset makes a query expensive.
const (
	maxTargets = 8 // records of an SVCB or HTTPS RRset whose targets are looked up
	maxVisited = 16
)

// noteAnswer records the result of writing an RRset to the answer section: it sets TC if the RRset did not fit, and
// returns fits. It remembers an SVCB or HTTPS RRset for addSVCBAdditionals.
func (r *Responder) answered(name wire.Ref, fits bool, typ uint16, data [][]byte) bool {
	if fits && (typ == policy.TypeSVCB || typ == policy.TypeHTTPS) && r.q.Type == typ {
		r.leads.name, r.leads.data = name, data
	}
	return r.required(fits)
}

// addSVCBAdditionals fills the additional section for an SVCB or HTTPS answer (RFC 9460 section 4.1). It adds the
// addresses of targets in local zones, an AliasMode target's own records of the queried type, and any CNAMEs in
// between. These records are optional: those that do not fit are omitted without setting TC. A steered target gets the
// addresses that this client would be given.
func (r *Responder) additional() {
	if len(r.leads.data) > 0 && r.flags&wire.FlagTC == 0 {
		r.visits = 0
		r.targets(r.leads.name, r.leads.data)
	}
}

// addTargets adds the additional records for each target of an SVCB or HTTPS RRset.
func (r *Responder) targets(owner wire.Ref, data [][]byte) {
	for _, d := range data[:min(len(data), maxTargets)] {
		priority, target, _ := policy.ReadSVCB(d)
		switch {
		case len(target) > 1:
			r.target(wire.Ref{Name: target}, priority == 0)
		case priority > 0: // "." means the owner, or in AliasMode no service (RFC 9460 section 2.5.1)
			r.target(owner, false)
		}
	}
}

// addTarget adds the additional records of one target, following CNAMEs. alias reports whether an AliasMode record led
// to it.
func (r *Responder) target(name wire.Ref, alias bool) {
	for len(name.Name) > 0 && r.visit(name.Name) {
		r.other.set(name.Name)
		p := r.find(&r.other, 0)
		if p.zone == nil || p.zone.Expired || p.kind != exists {
			return
		}
		var bindings [][]byte
		if alias && !sameName(name.Name, r.leads.name.Name) {
			a := r.add(&p, name, r.q.Type)
			if a.cname != nil {
				name = wire.Ref{Name: a.cname, Off: a.off}
				continue
			}
			bindings = a.data
		}
		a := r.add(&p, name, policy.TypeA)
		if a.cname == nil {
			a = r.add(&p, name, policy.TypeAAAA)
		}
		r.targets(name, bindings)
		name = wire.Ref{Name: a.cname, Off: a.off}
	}
}

// markVisited records a name as looked up for additional data. It returns false if the name was already visited or
// maxVisited is reached.
func (r *Responder) visit(name []byte) bool {
	for _, n := range r.seen[:r.visits] {
		if sameName(n, name) {
			return false
		}
	}
	if r.visits == maxVisited {
		return false
	}
	r.seen[r.visits] = name
	r.visits++
	return true
}

// addedRecords describes the records written to the additional section: an RRset's data, or a CNAME's target and its
// offset in the message.
type added struct {
	data  [][]byte
	cname []byte
	off   int
}

// addAdditional writes the RRset of a type at p, or the CNAME there, to the additional section if it fits.
func (r *Responder) add(p *place, name wire.Ref, typ uint16) added {
	if r.signs(p.zone) {
		return r.addSigned(p, name, typ)
	}
	if p.service > 0 {
		if set, ttl, scope := r.decide(p, typ); set != nil {
			a := r.write(name, typ, ttl, set.data, set.cname)
			if a.data != nil || a.cname != nil {
				r.scope = max(r.scope, scope)
			}
			return a
		}
	}
	if set := p.owner.Find(typ); set != nil {
		return r.write(name, typ, set.TTL, set.Data, nil)
	}
	if set := p.owner.Find(policy.TypeCNAME); set != nil {
		return r.write(name, typ, set.TTL, nil, set.Data[0])
	}
	return added{}
}

// writeAdditional writes a CNAME, or data if cname is nil, to the additional section if it fits.
func (r *Responder) write(name wire.Ref, typ uint16, ttl uint32, data [][]byte, cname []byte) (a added) {
	if cname != nil {
		if off, fits := r.b.Record(wire.Additional, name, policy.TypeCNAME, ttl, cname); fits {
			a.cname, a.off = cname, off
		}
	} else if r.b.RRset(wire.Additional, name, typ, ttl, data) {
		a.data = data
	}
	return a
}
