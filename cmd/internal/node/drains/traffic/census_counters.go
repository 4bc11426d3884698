package traffic

import (
	"encoding/binary"
	"math/rand/v2"
	"net/netip"
	"slices"
	"unique"

	"github.com/meridian-gtm/meridian/policy"
)

// A network is a truncated client prefix in 64 bits: the first 56 of its address, then a bit for IPv6 and its length.
type network uint64

// ipv6Bit marks a network as IPv6.
const ipv6Bit = 0x80

// networkOf truncates a client prefix and packs it into a network.
func networkOf(p netip.Prefix) network {
	p = policy.ClientPrefix(p)
	var b [16]byte
	n := network(p.Bits())
	if copy(b[:], p.Addr().AsSlice()) == len(b) {
		n |= ipv6Bit
	}
	return n | network(binary.BigEndian.Uint64(b[:]))
}

// prefix unpacks n into an IP prefix.
func (n network) prefix() netip.Prefix {
	var b [16]byte
	binary.BigEndian.PutUint64(b[:], uint64(n&^0xff))
	if n&ipv6Bit != 0 {
		return netip.PrefixFrom(netip.AddrFrom16(b), int(n&0x7f))
	}
	return netip.PrefixFrom(netip.AddrFrom4([4]byte(b[:4])), int(n&0x7f))
}

// countKey is what is counted together.
type countKey struct {
	subject unique.Handle[string] // as in capacity.Demand
	network network
}

// countRow is a key with its count.
type countRow struct {
	countKey
	count float64
}

// countTable sums counts by key.
type countTable map[countKey]float64

// add adds each row's count to the total for its key.
func (t countTable) add(rows []countRow) {
	for _, r := range rows {
		t[r.countKey] += r.count
	}
}

// rows returns the totals as rows, in no particular order.
func (t countTable) rows() []countRow {
	list := make([]countRow, 0, len(t))
	for k, n := range t {
		list = append(list, countRow{k, n})
	}
	return list
}

// thin returns at most limit rows that stand for all of them, by priority sampling (Duffield, Lund and Thorup 2007).
// Large counts stay as they are, and the sum over any set of networks is unbiased. It does not modify rows.
func thin(rows []countRow, limit int) []countRow {
	if len(rows) <= limit {
		return rows
	}

	priorities := make([]float64, len(rows))
	for i, r := range rows {
		priorities[i] = r.count / (1 - rand.Float64())
	}

	sorted := slices.Clone(priorities)
	slices.Sort(sorted)
	threshold := sorted[len(rows)-limit-1]
	kept := make([]countRow, 0, limit)
	for i, r := range rows {
		if priorities[i] > threshold {
			kept = append(kept, countRow{r.countKey, max(r.count, threshold)})
		}
	}
	return kept
}

// Limits on the rows of one counter. A row takes 24 bytes in a list, and about twice that in a tally.
const (
	keptHours    = 7 * 24
	maxHourRows  = 2048    // of a past hour
	maxFreshRows = 1 << 16 // of the current hour after thinning, of the previous hour, and in a summary
	maxOpenRows  = 100_000 // of the current hour
)

// A hourlyCounter counts by the hour, for a week.
type hourlyCounter struct {
	hour     int64 // of open, since 1970
	open     countTable
	previous []countRow           // the hour before, in more detail than in past
	past     map[int64][]countRow // by hour
	pastSum  []countRow           // cached sum of past; nil if it is out of date
}

// advance closes the open hour and drops expired ones, if hour has changed. The clock may have been set back.
func (c *hourlyCounter) advance(hour int64) {
	if hour == c.hour && c.open != nil {
		return
	}
	if c.past == nil {
		c.past = map[int64][]countRow{}
	}

	c.previous, c.pastSum = nil, nil
	if len(c.open) > 0 {
		rows := c.open.rows()
		c.past[c.hour] = thin(rows, maxHourRows)
		if hour == c.hour+1 {
			c.previous = thin(rows, maxFreshRows)
		}
	}

	c.hour, c.open = hour, countTable{}
	c.open.add(c.past[hour])
	for h := range c.past {
		if h <= hour-keptHours || h == hour || h > hour+keptHours {
			delete(c.past, h)
		}
	}
}

// add adds count for a subject and client network. It first thins the open rows if there are too many.
func (c *hourlyCounter) add(subject string, client netip.Prefix, count float64) {
	if !client.IsValid() || count <= 0 {
		return
	}
	if len(c.open) >= maxOpenRows {
		rows := thin(c.open.rows(), maxFreshRows)
		clear(c.open)
		c.open.add(rows)
	}
	c.open[countKey{unique.Make(subject), networkOf(client)}] += count
}

// recentEnough is the count from which a subject's current and previous hours stand for its present demand.
const recentEnough = 1000

// summary returns the counts of the whole week, or else those that stand for the present: the last two hours, and the
// week for subjects with few counts in them.
func (c *hourlyCounter) summary(week bool) []countRow {
	sum, recent := make(countTable, len(c.open)), map[unique.Handle[string]]float64{}
	for k, n := range c.open {
		sum[k] = n
		recent[k.subject] += n
	}

	if !week {
		for _, r := range c.previous {
			recent[r.subject] += r.count
		}
		for _, r := range c.previous {
			if recent[r.subject] >= recentEnough {
				sum[r.countKey] += r.count
			}
		}
	}

	// For the present, older counts fill a subject up to at most recentEnough, so that a week of them does not outweigh
	// the two hours of a busier service.
	older := map[unique.Handle[string]]float64{}
	for _, r := range c.sumPast() {
		older[r.subject] += r.count
	}

	for _, r := range c.sumPast() {
		if week {
			sum[r.countKey] += r.count
		} else if missing := recentEnough - recent[r.subject]; missing > 0 {
			sum[r.countKey] += r.count * min(1, missing/older[r.subject])
		}
	}
	return thin(sum.rows(), maxFreshRows)
}

// sumPast returns the sum of the past hours.
func (c *hourlyCounter) sumPast() []countRow {
	if c.pastSum == nil {
		sum := countTable{}
		for hour, rows := range c.past {
			if hour == c.hour-1 && c.previous != nil {
				rows = c.previous
			}

			sum.add(rows)
			if len(sum) > 2*maxFreshRows {
				rows = thin(sum.rows(), maxFreshRows)
				clear(sum)
				sum.add(rows)
			}
		}
		c.pastSum = thin(sum.rows(), maxFreshRows)
	}

	return c.pastSum
}
