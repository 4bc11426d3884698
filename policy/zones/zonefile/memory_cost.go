package zonefile

import (
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Estimates of a node's peak allocation, in bytes, for importing one record.
const (
	recordCost = 300 // the parser's index, the tree and the answers
	ownerCost  = 200 // an empty non-terminal
	byteCopies = 8   // copies of names and data: parsed, encoded, staged, logged, decoded, journalled and served
)

// Cost estimates the memory that a node needs to import a sequence of records. The zero value is ready to use.
type Cost struct{ last dnszone.Name }

// Of returns the cost in bytes of the next record, given its owner and the length of its data.
func (c *Cost) Of(owner dnszone.Name, data int) int64 {
	cost := recordCost + byteCopies*(len(owner)+data)
	// A name also creates those of its ancestors that do not exist yet, which can be over a hundred.
	for above := owner.Parent(); above != "" && !c.last.Under(above); above = above.Parent() {
		cost += ownerCost + 2*len(above)
	}
	c.last = owner
	return int64(cost)
}

// Tally makes Limits apply to several files together, such as those of one request.
type Tally struct {
	// Charge, if set, is given the Cost of each record before it is stored. An error ends the parsing.
	Charge func(bytes int64) error

	records   int
	generated int   // records made by $GENERATE
	text      int64 // bytes made by $GENERATE
	cost      Cost
	full      bool
}

// Full reports whether a file has exceeded a limit, so that further files are not worth reading.
func (t *Tally) Full() bool { return t.full }

// Add charges for a record. Parse calls it for each record of a file.
func (t *Tally) Add(owner dnszone.Name, data int) error {
	if t.Charge == nil {
		return nil
	}
	err := t.Charge(t.cost.Of(owner, data))
	t.full = t.full || err != nil
	return err
}
