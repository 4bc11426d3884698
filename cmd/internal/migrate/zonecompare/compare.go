package zonecompare

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// Comparison is one comparison of a zone. Set its fields and call Run.
type Comparison struct {
	Server   string // the old server, as host:port
	Rate     int    // queries per second to it; must be positive
	Zone     *dnszone.Zone
	Services map[dnszone.Name]Service
	// Old lists the old server's names. If it is nil, only the names of Zone and Services are compared.
	Old Listing
	// Clients lists the subnets to ask from for names that only the old server steers. The default is one on each
	// continent.
	Clients []netip.Prefix
	// Explain returns Meridian's possible answers to a query. client may be invalid.
	Explain func(ctx context.Context, name dnszone.Name, typ uint16, client netip.Prefix) (Explanation, error)

	turns                <-chan time.Time
	queries, done, total atomic.Int64
}

// Explanation lists Meridian's possible answers to a query.
type Explanation struct {
	Result       string // "answer" if the name is steered
	Sticky       string // not empty if a client always gets the same answer
	Distribution []struct {
		Answers     []string
		Probability float64
	}
}

// Report is the result of a comparison.
type Report struct {
	Zone        string       `json:"zone"`
	Server      string       `json:"server"`
	Names       int          `json:"names"`
	Queries     int          `json:"queries"`
	Complete    bool         `json:"complete"` // the old server's names were known
	Differences []Difference `json:"differences"`
	Warnings    []string     `json:"warnings"`
}

// Difference is a question that the two sides answer differently. Each side lists its records as "TYPE data", or has a
// status such as NODATA if there are none.
type Difference struct {
	Name     string   `json:"name"`
	Type     string   `json:"type"`
	Clients  []string `json:"clients,omitempty"` // the subnets that differ, unless all do
	Old      []string `json:"old"`
	Meridian []string `json:"meridian"`
}

// hasCNAME reports whether either side answered with a CNAME.
func (d Difference) hasCNAME() bool {
	return slices.ContainsFunc(d.Old, isCNAME) || slices.ContainsFunc(d.Meridian, isCNAME)
}

// findings collects the results for one name.
type findings struct {
	differences []Difference
	warnings    []string
}

// warn adds a warning, unless the same one is already present.
func (f *findings) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(f.warnings, text) {
		f.warnings = append(f.warnings, text)
	}
}

// add records a difference, unless another type showed the same one, as happens with an error.
func (f *findings) add(d Difference) {
	if !slices.ContainsFunc(f.differences, func(e Difference) bool {
		return slices.Equal(e.Old, d.Old) && slices.Equal(e.Meridian, d.Meridian) && slices.Equal(e.Clients, d.Clients)
	}) {
		f.differences = append(f.differences, d)
	}
}

// Progress returns the number of names compared so far, and in all. It may be called during Run.
func (c *Comparison) Progress() (done, total int) { return int(c.done.Load()), int(c.total.Load()) }

// concurrentNames is the number of names compared at once, so that a distant server can be asked at the full rate.
const concurrentNames = 8

// Run compares every name. It fails if the old server does not serve the zone, or if either side stops answering.
func (c *Comparison) Run(ctx context.Context) (*Report, error) {
	ticker := time.NewTicker(max(time.Second/time.Duration(c.Rate), time.Microsecond))
	defer ticker.Stop()

	c.turns = ticker.C
	if soa, err := c.ask(ctx, c.Zone.Name, dns.TypeSOA, netip.Prefix{}); err != nil {
		return nil, err
	} else if len(soa.records) == 0 {
		return nil, fmt.Errorf("%s is not authoritative for %s; give one of the old provider's nameservers, not a resolver", c.Server, c.Zone.Name)
	}

	listing := c.listing()
	names := slices.SortedFunc(maps.Keys(listing), func(a, b dnszone.Name) int { return cmp.Compare(a.Key(), b.Key()) })
	c.total.Store(int64(len(names)))
	found := make([]findings, len(names))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentNames)

	for i, name := range names {
		group.Go(func() error {
			defer c.done.Add(1)
			return c.compareName(ctx, name, listing[name], &found[i])
		})
	}

	if err := group.Wait(); err != nil {
		return nil, err
	}

	r := &Report{
		Zone: c.Zone.Name.String(), Server: c.Server, Names: len(names), Queries: int(c.queries.Load()), Complete: c.Old != nil,
		Differences: []Difference{}, Warnings: []string{},
	}
	for _, f := range found {
		r.Differences = append(r.Differences, f.differences...)
		r.Warnings = append(r.Warnings, f.warnings...)
	}
	return r, nil
}

// commonTypes lists the types to try at a name whose types at the old server are unknown.
var commonTypes = []uint16{dns.TypeA, dns.TypeAAAA, dns.TypeMX, dns.TypeTXT, dns.TypeNS, dns.TypeSRV, dns.TypeCAA, dns.TypeHTTPS}

// listing returns the names and types of both sides.
func (c *Comparison) listing() Listing {
	l := Listing{}
	l.AddZone(c.Zone)
	for name, s := range c.Services {
		for _, typ := range append([]uint16{dns.TypeA, dns.TypeAAAA}, s.Types...) {
			l.Add(name, typ)
		}
	}

	for name, types := range c.Old {
		for _, typ := range types {
			l.Add(name, typ)
		}
	}

	maps.DeleteFunc(l, func(name dnszone.Name, _ []uint16) bool { return !name.Under(c.Zone.Name) })
	for name, types := range l {
		more := commonTypes[:2] // a provider's file or transfer may omit steered addresses
		if c.Old == nil || slices.Contains(types, Dynamic) {
			more = commonTypes
		}
		if !slices.Contains(types, dns.TypeCNAME) {
			for _, typ := range more {
				l.Add(name, typ)
			}
		}
	}

	return l
}

// compareName compares the given types of one name.
func (c *Comparison) compareName(ctx context.Context, name dnszone.Name, types []uint16, f *findings) (err error) {
	service, steered := c.Services[name]
	dynamic, cut := slices.Contains(types, Dynamic), c.delegation(name)
	if !steered && dynamic {
		service.Clients = c.Clients
		if len(c.Clients) == 0 {
			service.Clients = worldClients()
		}
	}

	for _, typ := range slices.Sorted(slices.Values(types)) {
		address := typ == dns.TypeA || typ == dns.TypeAAAA
		switch {
		case typ == Dynamic, typ == dns.TypeNS && name == c.Zone.Name, typ == dns.TypeDS && name != cut:
		case cut != "":
			if (name == cut && (typ == dns.TypeNS || typ == dns.TypeDS)) || (address && c.isNameserver(name, cut)) {
				err = c.compareStatic(ctx, name, typ, f)
			}
		case slices.ContainsFunc(f.differences, Difference.hasCNAME): // every type would show it again
		case ((steered || dynamic) && address) || slices.Contains(service.Types, typ):
			err = c.compareSteered(ctx, name, typ, service.Clients, f)
		default:
			err = c.compareStatic(ctx, name, typ, f)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// delegation returns the topmost delegation of Meridian's zone at or above name, or "".
func (c *Comparison) delegation(name dnszone.Name) (cut dnszone.Name) {
	for ; name != c.Zone.Name; name = name.Parent() {
		if o := c.Zone.Owner(name); o != nil && o.Find(dns.TypeNS) != nil {
			cut = name
		}
	}
	return cut
}

// isNameserver reports whether the delegation at cut points to name, whose addresses are then glue.
func (c *Comparison) isNameserver(name, cut dnszone.Name) bool {
	return slices.ContainsFunc(c.Zone.Owner(cut).Find(dns.TypeNS).Data, func(data []byte) bool {
		return dnszone.Name(zonefile.Canonical(dns.TypeNS, data)) == name
	})
}

// compareStatic compares one answer of each side. A different TTL or DS record is only a warning.
func (c *Comparison) compareStatic(ctx context.Context, name dnszone.Name, typ uint16, f *findings) error {
	old, err := c.ask(ctx, name, typ, netip.Prefix{})
	if err != nil {
		return err
	}

	own, err := c.staticAnswer(ctx, name, typ)
	if err != nil {
		return err
	}

	switch same := slices.Equal(old.records, own.records) && !old.failed; {
	case own.steered && c.isSteered(name):
		// A service that answers with a CNAME does so for every type, and has been compared under type A.
	case own.steered && len(old.records) > 0 && isSubset(old.records, own.records): // below a steered wildcard
	case !same && typ == dns.TypeDS:
		f.warn("the DS records of %s differ; a child zone without its DS record is insecure, and one with a wrong DS record fails to validate", name)
	case !same:
		f.add(newDifference(name, typ, old, own.reply))
	case own.ttl != 0 && old.ttl != own.ttl:
		f.warn("%s %s has a TTL of %d s at the old server and %d s in Meridian", name, strings.Fields(own.records[0])[0], old.ttl, own.ttl)
	}

	return nil
}

// isSteered reports whether a service answers for name.
func (c *Comparison) isSteered(name dnszone.Name) bool {
	_, ok := c.Services[name]
	return ok
}

func isSubset(part, whole []string) bool {
	return !slices.ContainsFunc(part, func(r string) bool { return !slices.Contains(whole, r) })
}

func isCNAME(record string) bool { return strings.HasPrefix(record, "CNAME ") }

// newDifference describes two replies that differ. A reply without records is shown by its status.
func newDifference(name dnszone.Name, typ uint16, old, own reply) Difference {
	side := func(r reply) []string {
		if len(r.records) == 0 {
			return []string{r.status}
		}
		return r.records
	}
	return Difference{Name: name.String(), Type: zonefile.TypeString(typ), Old: side(old), Meridian: side(own)}
}

// staticAnswer returns Meridian's answer from the zone if the name is there and not steered, or else from Explain.
func (c *Comparison) staticAnswer(ctx context.Context, name dnszone.Name, typ uint16) (possible, error) {
	o := c.Zone.Owner(name)
	if (o == nil && c.delegation(name) == "") || c.isSteered(name) {
		return c.possibleAnswers(ctx, name, typ, netip.Prefix{})
	}

	own := possible{status: "NODATA"}
	if o == nil {
		return own, nil
	}

	if set := cmp.Or(o.Find(typ), o.Find(dns.TypeCNAME)); set != nil {
		for _, data := range set.Data {
			own.records = append(own.records, recordText(set.Type, data))
		}
		own.ttl = set.TTL
	}

	slices.Sort(own.records)
	return own, nil
}
