package geo

import (
	"net/netip"

	"github.com/meridian-gtm/meridian/policy/base/prefetch"
)

// Prefetch loads the memory that [Classes.Lookup] will read for an address into the CPU cache. That is a chain of three
// dependent reads, so call Start, Cell and Runs in that order, with other work in between.
type Prefetch struct {
	table   *classTable4 // nil: there is nothing to load
	cell    *uint32
	address uint32
}

// Start prefetches the /16 entry for address a in c, which may be nil.
func (p *Prefetch) Start(c *Classes, a netip.Addr) {
	p.table = nil
	if c != nil && c.classOfPlace == nil && a.Is4() {
		p.table, p.address = c.v4, toUint32(a)
		prefetch.Line(&p.table.nets[p.address>>16])
	}
}

// Cell prefetches the address's cell. Call it after Start.
func (p *Prefetch) Cell() {
	if p.table != nil {
		p.cell = p.table.cell(p.address)
		prefetch.Line(p.cell)
	}
}

// Runs prefetches the cell's runs, if it has several. Call it after Cell.
func (p *Prefetch) Runs() {
	if p.table != nil && *p.cell&multiRun != 0 {
		run := p.table.runs[*p.cell&^multiRun:]
		prefetch.Line(&run[0])
		prefetch.Line(&run[2]) // such a cell has at least two runs and a sentinel
	}
}
