package geo

import (
	"net/netip"

	"github.com/meridian-gtm/meridian/policy/prefetch"
)

// Prefetch loads what looking up an address will read: three places in memory, each of which leads to the next. Call
// Start, Cell and Runs in that order, with other work in between.
type Prefetch struct {
	in      *ranges // nil: there is nothing to load
	cell    *uint32
	address uint32
}

// Start begins with an address in some classes, which may be nil.
func (p *Prefetch) Start(c *Classes, a netip.Addr) {
	if p.in = nil; c != nil && c.of == nil && a.Is4() {
		p.in, p.address = c.v4, number4(a)
		prefetch.Line(&p.in.nets[p.address>>16])
	}
}

// Cell is the second step.
func (p *Prefetch) Cell() {
	if p.in != nil {
		p.cell = p.in.cell(p.address)
		prefetch.Line(p.cell)
	}
}

// Runs is the last step.
func (p *Prefetch) Runs() {
	if p.in != nil && *p.cell&several != 0 {
		run := p.in.runs[*p.cell&^several:]
		prefetch.Line(&run[0])
		prefetch.Line(&run[2]) // a cell has two runs or more, and the one after
	}
}
