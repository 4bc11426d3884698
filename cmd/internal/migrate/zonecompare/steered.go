package zonecompare

import (
	"context"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// The old server reveals its possible answers only by being asked repeatedly.
const (
	minSamples = 32  // per subnet, to find answers that Meridian lacks
	maxSamples = 500 // per subnet, to find answers that Meridian has
	// falseAlarm is the accepted chance of missing an answer that the old server gives as often as Meridian does.
	falseAlarm = 1e-9
)

// possible is the union of Meridian's answers to a query.
type possible struct {
	reply
	chance          map[string]float64 // of each record being in an answer
	steered, sticky bool
	mayBeEmpty      bool // subnets that do not get the CNAME get NODATA
}

// possibleAnswers asks Meridian for all records that it may answer a query with.
func (c *Comparison) possibleAnswers(ctx context.Context, name dnszone.Name, typ uint16, client netip.Prefix) (possible, error) {
	x, err := c.Explain(ctx, name, typ, client)
	p := possible{status: strings.ToUpper(x.Result), chance: map[string]float64{}, steered: x.Result == "answer", sticky: x.Sticky != "" || c.Services[name].Mixed}
	if x.Result == "answer" || x.Result == "static" {
		p.status = "NODATA"
	}

	for _, share := range x.Distribution {
		for _, text := range share.Answers {
			typ := typ
			if strings.HasSuffix(text, ".") && !strings.Contains(text, " ") && !slices.Contains([]uint16{dns.TypeNS, dns.TypePTR, dns.TypeDNAME}, typ) {
				typ = dns.TypeCNAME
			}
			if data, err := zonefile.ParseRData(typ, text, dnszone.Root); err == nil {
				p.chance[recordText(typ, data)] += share.Probability
			}
		}
	}

	p.records = slices.Sorted(maps.Keys(p.chance))
	p.mayBeEmpty = c.Services[name].Mixed && typ != dns.TypeA && !slices.ContainsFunc(p.records, func(r string) bool { return !isCNAME(r) })
	return p, err
}

// sample is the union of the old server's answers to a repeated query.
type sample struct {
	reply
	count int
}

// add merges a reply's records into the sample. The sample keeps the status of its first failed reply.
func (s *sample) add(r reply) {
	s.records = slices.Compact(slices.Sorted(slices.Values(append(r.records, s.records...))))
	s.count++
	if !s.failed {
		s.status, s.failed = r.status, r.failed
	}
}

// samplesNeeded returns the number of answers after which the absence of a record with the given chance is significant.
func samplesNeeded(chance float64) float64 {
	return max(1, math.Log(falseAlarm)/math.Log1p(-min(chance, 1)))
}

// compareSteered compares the possible answers to a query from each subnet.
func (c *Comparison) compareSteered(ctx context.Context, name dnszone.Name, typ uint16, clients []netip.Prefix, f *findings) error {
	var found []Difference
	var unscoped sample // answers that hold for all subnets
	var first []string
	varies, scoped := false, false
	for i, client := range clients {
		own, err := c.possibleAnswers(ctx, name, typ, client)
		if err != nil {
			return err
		}
		if i == 0 {
			first = own.records
		}

		varies = varies || !slices.Equal(first, own.records)
		old, err := c.sampleOld(ctx, name, typ, client, own, &unscoped)
		if err != nil {
			return err
		}

		scoped = scoped || old != &unscoped
		if agree(name, old, own, f) {
			continue
		}

		d := newDifference(name, typ, old.reply, own.reply)
		at := slices.IndexFunc(found, func(e Difference) bool { return slices.Equal(e.Old, d.Old) && slices.Equal(e.Meridian, d.Meridian) })
		if at < 0 {
			at, found = len(found), append(found, d)
		}
		found[at].Clients = append(found[at].Clients, client.String())
	}

	for _, d := range found {
		if len(d.Clients) == len(clients) {
			d.Clients = nil
		}
		f.add(d)
	}

	if len(found) > 0 && varies && !scoped {
		f.warn("the old server did not use the client subnet (ECS) for %s; if it steers by location, it answered for this machine's location, so the differences found may not be real", name)
	}
	return nil
}

// sampleOld asks the old server until it has shown all of Meridian's records, or has had a fair chance to. If its
// answers do not depend on the subnet, they are added to unscoped, which is returned.
func (c *Comparison) sampleOld(ctx context.Context, name dnszone.Name, typ uint16, client netip.Prefix, own possible, unscoped *sample) (*sample, error) {
	old := unscoped
	for asked := 1; ; asked++ {
		r, err := c.ask(ctx, name, typ, client)
		if err != nil {
			return nil, err
		}
		if asked == 1 && r.scoped {
			old = &sample{}
		}

		old.add(r)
		undecided := func(record string) bool {
			return !own.sticky && !slices.Contains(old.records, record) && float64(old.count) < min(samplesNeeded(own.chance[record]), maxSamples)
		}
		if old.failed || len(old.records)+len(own.records) == 0 || ((asked >= minSamples || old.count >= 4*minSamples) && !slices.ContainsFunc(own.records, undecided)) {
			return old, nil
		}
	}
}

// agree reports whether the old server's sample fits Meridian's possible answers. It warns of records that are too rare
// to judge. A sticky service shows each client only one of its answers, so the old server need not show them all.
func agree(name dnszone.Name, old *sample, own possible, f *findings) bool {
	if old.failed || !isSubset(old.records, own.records) {
		return false
	}

	for _, record := range own.records {
		switch {
		case slices.Contains(old.records, record), own.sticky && (len(old.records) > 0 || own.mayBeEmpty):
		case samplesNeeded(own.chance[record]) > maxSamples:
			f.warn("%s: cannot tell whether the old server also has the record %s: it was not seen there, but even Meridian returns it in only %.2g%% of answers, which is too rare to compare by sampling", name, record, 100*own.chance[record])
		default:
			return false
		}
	}
	return true
}
