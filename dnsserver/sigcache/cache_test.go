package sigcache

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

const now, hour = 1_800_000_000, 3600

func newTestCache(t *testing.T, size int64) (*Cache, *Keys) {
	private, record, err := sign.Generate(dnskey.ECDSAP256, dnskey.FlagsKSK)
	if err != nil {
		t.Fatal(err)
	}
	return New(func(string, []byte) ([]byte, error) { return private, nil }, size), NewKeys(&zonesign.Signing{
		Zone: dnszone.MustName("test"), Validity: units.Duration(2 * time.Hour), Keys: []zonesign.Key{{DNSKEY: record, SignsZone: true}},
	})
}

func newSubject(keys *Keys, name int, data ...[]byte) *Subject {
	s := new(Subject)
	s.Set(keys, []byte(dnszone.MustName(fmt.Sprint(name, ".test"))), dnszone.RRset{Type: dnszone.TypeA, Data: data})
	return s
}

func mustSign(t *testing.T, c *Cache, s *Subject, at int64) *Subject {
	if _, err := c.Sign(s, at); err != nil {
		t.Error(err)
	}
	return s
}

func TestOrderOfRecordsDoesNotMatter(t *testing.T) {
	c, keys := newTestCache(t, 1<<20)
	a, b := []byte{192, 0, 2, 1}, []byte{192, 0, 2, 2}
	mustSign(t, c, newSubject(keys, 1, b, a), now)
	if !c.Has(newSubject(keys, 1, a, b), now) || c.Has(newSubject(keys, 1, a), now) {
		t.Error("sets are not distinguished by their records alone")
	}
}

func TestEviction(t *testing.T) {
	const size = 256 << 10
	c, keys := newTestCache(t, size)
	hot := mustSign(t, c, newSubject(keys, 0), now)
	for i := range 3000 {
		if _, ok := c.Find(hot, now); !ok || c.Size() > size {
			t.Fatalf("after %d others: found %t, %d bytes", i, ok, c.Size())
		}
		mustSign(t, c, newSubject(keys, i+1), now)
	}
}

func TestInventedNamesEvictNoOthers(t *testing.T) {
	c, keys := newTestCache(t, 64<<10)
	unused := mustSign(t, c, newSubject(keys, 0), now)
	var flood sync.WaitGroup
	for range 3 {
		flood.Go(func() {
			for i := range 1000 {
				s := newSubject(keys, i+1)
				s.Invented = true
				c.Find(mustSign(t, c, s, now), now)
			}
		})
	}

	flood.Wait()
	if !c.Has(unused, now) {
		t.Error("the flood evicted a record of the zone")
	}
}

func TestSweep(t *testing.T) {
	c, keys := newTestCache(t, 1<<20)
	hot := mustSign(t, c, newSubject(keys, 1), now)
	cold := mustSign(t, c, newSubject(keys, 2), now)
	c.Find(hot, now)

	sweep := func(at int64, keys *Keys) {
		c.Sweep(at, now+hour, func(dnszone.Name) *Keys { return keys }, func(s *Subject) { mustSign(t, c, s, now+hour) })
	}

	sweep(now, keys)
	if !c.Has(hot, now) || !c.Has(hot, now+hour) || c.Has(cold, now+hour) {
		t.Error("want the set in use renewed ahead of time, and no other")
	}

	sweep(now+hour, keys)
	if c.Has(cold, now) || !c.Has(hot, now+hour) {
		t.Error("want only outdated signatures dropped")
	}

	sweep(now+hour, nil)
	if c.Size() != 0 {
		t.Errorf("%d bytes are left of a zone that is no longer signed", c.Size())
	}
}
