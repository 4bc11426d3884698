package secondary

import (
	"errors"
	"fmt"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/budget"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

const maxEmptyMessages = 1000 // messages without records in one transfer

// A transfer that others are waiting for must deliver paceBytes in each paceWindow.
const (
	paceBytes  = 1 << 20
	paceWindow = 30 * time.Second
)

// transfer reads one AXFR or IXFR.
type transfer struct {
	conn  *conn
	zone  dnszone.Name
	limit int // of records
	lease *budget.Lease

	unread         []zonefile.WireRecord
	records, bytes int
	incremental    bool
	empty          int // messages without records
	cost           zonefile.Cost
	pacedAt        time.Time // when the current window began
	pacedBytes     int       // bytes at that time
}

// run returns the primary's version of the zone. If have is not nil, it asks only for the changes since then.
func (t *transfer) run(have *dnszone.Zone) (*dnszone.Zone, error) {
	request := new(dns.Msg).SetAxfr(t.zone.FQDN())
	if have != nil {
		request.SetIxfr(t.zone.FQDN(), have.Serial(), ".", ".")
	}
	if err := t.conn.send(request); err != nil {
		return nil, err
	}

	first, err := t.nextRecord()
	if err != nil {
		return nil, err
	}
	if !t.isSOA(first) {
		return nil, errors.New("the transfer does not start with the zone's SOA record")
	}
	if have != nil && !dnszone.SerialAfter(serialOf(first), have.Serial()) {
		return nil, errors.New("the primary has no changes: the serial in its transfer is not newer than that of the copy here")
	}

	second, err := t.nextRecord()
	if err != nil {
		return nil, err
	}

	var z *dnszone.Zone
	t.incremental = have != nil && t.isSOA(second)
	if t.incremental {
		z, err = t.readIXFR(have, serialOf(first), second)
	} else {
		z, err = t.readAXFR(first, second)
	}

	switch {
	case err != nil:
		return nil, err
	case len(t.unread) > 0:
		return nil, errors.New("the transfer continues after its final SOA record")
	case z.Records > t.limit:
		return nil, t.tooLarge()
	}
	return z, t.conn.session.Done()
}

// isSOA reports whether rr is the SOA record at the apex of the transferred zone.
func (t *transfer) isSOA(rr zonefile.WireRecord) bool {
	return rr.Type == dnszone.TypeSOA && rr.Name == t.zone
}

// tooLarge returns the error for a zone that exceeds the record or size limit.
func (t *transfer) tooLarge() error {
	return fmt.Errorf("the zone is over the limit of %d records (maxRecords) or %d MiB", t.limit, zonefile.DefaultBytes>>20)
}

// describeBudgetError rewords a memory budget error without the limit, because that varies and each new message is
// written to the log.
func describeBudgetError(err error) error {
	if e, ok := errors.AsType[*budget.LimitError](err); ok {
		return fmt.Errorf("the zone is too large to transfer: it needs more than the cluster's leader can spare of its %d MiB of memory; add memory to every node, because any node can become the leader", e.Memory>>20)
	}
	return err
}

// nextRecord returns the next record. It skips records outside the zone, as BIND does.
func (t *transfer) nextRecord() (rr zonefile.WireRecord, err error) {
	for {
		for len(t.unread) == 0 {
			if err := t.receive(); err != nil {
				return rr, err
			}
		}

		rr, t.unread = t.unread[0], t.unread[1:]
		t.records, t.bytes = t.records+1, t.bytes+len(rr.Name)+len(rr.Data)
		if t.records > t.limit+1 || t.bytes > zonefile.DefaultBytes { // the SOA record comes twice
			return rr, t.tooLarge()
		}
		if !rr.Name.Under(t.zone) {
			continue
		}
		if err := t.lease.Grow(t.cost.Of(rr.Name, len(rr.Data))); err != nil {
			return rr, describeBudgetError(err)
		}

		return rr, nil
	}
}

// receive reads the next message. It fails if the primary is too slow while other transfers wait, or sends too many
// empty messages.
func (t *transfer) receive() (err error) {
	switch now := time.Now(); {
	case !t.lease.Blocking(), t.pacedAt.IsZero(), t.bytes-t.pacedBytes >= paceBytes:
		t.pacedAt, t.pacedBytes = now, t.bytes
	case now.Sub(t.pacedAt) > paceWindow:
		return fmt.Errorf("the transfer was stopped as too slow: the primary sent less than %d MiB in %v while other large transfers were waiting", paceBytes>>20, paceWindow)
	}

	if t.unread, _, err = t.conn.receive(messageTimeout); err == nil && len(t.unread) == 0 {
		t.empty++
		if t.empty > maxEmptyMessages {
			return errors.New("the primary keeps sending messages without records")
		}
	}
	return err
}

// readAXFR reads the rest of a full transfer, starting with rr, and builds the zone.
func (t *transfer) readAXFR(soa, rr zonefile.WireRecord) (_ *dnszone.Zone, err error) {
	records := []sortableRecord{newSortableRecord(soa)}
	for !t.isSOA(rr) {
		records = append(records, newSortableRecord(rr))
		if rr, err = t.nextRecord(); err != nil {
			return nil, err
		}
	}

	if serialOf(rr) != serialOf(soa) {
		return nil, fmt.Errorf("the transfer starts with serial %d but ends with %d", serialOf(soa), serialOf(rr))
	}
	return buildZone(t.zone, records)
}

// readIXFR reads a chain of differences, starting with rr, and applies it to a copy of have. Each difference is the old
// SOA record, deletions, the new SOA record and additions.
func (t *transfer) readIXFR(have *dnszone.Zone, final uint32, rr zonefile.WireRecord) (_ *dnszone.Zone, err error) {
	p := ixfrPatch{base: have, sets: map[rrsetKey]*editableRRset{}}
	serial, adding := have.Serial(), true
	for ; err == nil; rr, err = t.nextRecord() {
		switch {
		case !t.isSOA(rr):
			if err := p.apply(rr, adding); err != nil {
				return nil, err
			}
		case !adding:
			serial, adding = serialOf(rr), true
			p.replace(rr)
		case serialOf(rr) != serial:
			return nil, fmt.Errorf("the changes continue from serial %d instead of %d, so the incremental transfer (IXFR) does not fit this copy of the zone", serialOf(rr), serial)
		case serial == final:
			return p.finish()
		default:
			adding = false
		}
	}

	return nil, err
}
