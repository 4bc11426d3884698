package health

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// parseLookups returns one lookup per word: comma-separated addresses, "-" for a vantage that did not report, or an
// error in upper case.
func parseLookups(text string) (lookups []VantageLookup) {
	for i, word := range strings.Fields(text) {
		v := VantageLookup{Vantage: fmt.Sprint("ns", i+1)}
		switch {
		case word == "-":
		case strings.ToUpper(word) == word && !strings.ContainsAny(word, ".:"):
			v.Error = word
		default:
			v.TTL = 60
			for a := range strings.SplitSeq(word, ",") {
				v.Addresses = append(v.Addresses, netip.MustParseAddr(a))
			}
		}
		lookups = append(lookups, v)
	}

	return lookups
}

func formatResolution(r policy.Resolution) string {
	var list []string
	for _, a := range r.Addresses {
		list = append(list, a.String())
	}
	text := strings.Join(list, ",")
	if r.Failing != 0 {
		text += " failing: " + r.Error
	}
	return text
}

// TestResolve checks how the vantages' lookups of a hostname are combined.
func TestResolve(t *testing.T) {
	for _, c := range []struct{ was, lookups, want string }{
		{"", "1.1.1.1 1.1.1.1 -", "1.1.1.1"},
		{"", "1.1.1.1 - -", ""},
		{"1.1.1.1", "2.2.2.2 1.1.1.1 1.1.1.1", "1.1.1.1"},
		{"1.1.1.1", "2.2.2.2 2.2.2.2 1.1.1.1", "2.2.2.2"},
		{"1.1.1.1", "2.2.2.2 - -", "1.1.1.1"},
		{"1.1.1.1", "NXDOMAIN SERVFAIL 1.1.1.1", "1.1.1.1 failing: 2 of 3 vantages get no answer; ns1: NXDOMAIN"},
		{"1.1.1.1", "NXDOMAIN - -", "1.1.1.1"},
		{"", "NXDOMAIN NXDOMAIN NXDOMAIN", " failing: 3 of 3 vantages get no answer; ns1: NXDOMAIN"},
		{"1.1.1.1", "1.1.1.1 1.1.1.1,::1 1.1.1.1,::1", "1.1.1.1,::1"},
		{"1.1.1.1,::1", "1.1.1.1 1.1.1.1 1.1.1.1,::1", "1.1.1.1"},
		{"", "1.1.1.1,2.2.2.2 2.2.2.2,3.3.3.3 3.3.3.3,1.1.1.1", "1.1.1.1,2.2.2.2,3.3.3.3"}, // two of three vantages have each
		{"", "1.1.1.1 2.2.2.2 3.3.3.3", "1.1.1.1"},                                         // each location gets a different address
		{"3.3.3.3", "1.1.1.1 2.2.2.2 3.3.3.3", "3.3.3.3"},
		{"3.3.3.3", "1.1.1.1 1.1.1.1 2.2.2.2 3.3.3.3", "1.1.1.1"},
		{"4.4.4.4,::4", "1.1.1.1,::4 2.2.2.2,::4 3.3.3.3,::4", "1.1.1.1,::4"},
		{"", "1.1.1.1,64:ff9b::101:101 1.1.1.1,64:ff9b:1::101:101", "1.1.1.1"},
		{"", "64:ff9b::101:101,64:ff9b:2::1", "64:ff9b:2::1"},
		{"", "64:ff9b::101:101", " failing: 1 of 1 vantages get no answer; ns1: " + policy.ErrOnlyNAT64.Error()},
		{"1.1.1.1", "1.1.1.1,64:ff9b::101:101", "1.1.1.1"},
		{"1.1.1.1,64:ff9b::101:101", "1.1.1.1,64:ff9b::101:101", "1.1.1.1"},
		{"1.1.1.1,64:ff9b::101:101", "- - -", "1.1.1.1"},
	} {
		was := policy.Resolution{Name: dnszone.MustName("db.example.net"), TTL: 60}
		if c.was != "" {
			was.Addresses = parseLookups(c.was)[0].Addresses
		}
		next, changed := Resolve(was, parseLookups(c.lookups), int64(time.Hour))
		if got := formatResolution(next); got != c.want || changed != (formatResolution(was) != c.want) {
			t.Errorf("%q, then %s: %q (changed: %v), want %q", c.was, c.lookups, got, changed, c.want)
		}
	}
}

// TestResolveTTL checks that a TTL counted down by a resolver is not a change, and that a different TTL is.
func TestResolveTTL(t *testing.T) {
	was, _ := Resolve(policy.Resolution{}, parseLookups("1.1.1.1"), int64(time.Hour))
	for ttl, want := range map[uint32]uint32{60: 60, 57: 60, 30: 30, 300: 300} {
		lookups := parseLookups("1.1.1.1")
		lookups[0].TTL = ttl
		if next, changed := Resolve(was, lookups, int64(2*time.Hour)); next.TTL != want || changed != (want != 60) {
			t.Errorf("a TTL of %d s makes %d (changed: %v)", ttl, next.TTL, changed)
		}
	}
}

// TestResolveBacksOff checks that a constantly changing name is written to the log less and less often, and that a
// single change is applied at once.
func TestResolveBacksOff(t *testing.T) {
	var at []time.Duration
	r, now := policy.Resolution{}, time.Hour
	for i := 0; now < 2*time.Hour; i++ {
		next, changed := Resolve(r, parseLookups(fmt.Sprintf("1.1.%d.%d", i/250, i%250)), int64(now))
		if changed {
			at = append(at, now-time.Hour)
		}
		r, now = next, now+2*time.Second
	}

	if len(at) < 10 || len(at) > 20 || at[1] != 2*time.Second {
		t.Errorf("it changed %d times, at first at %v", len(at), at[:min(len(at), 20)])
	}

	next, changed := Resolve(r, parseLookups("9.9.9.9"), int64(now+pastQuickWindow))
	if !changed || next.Quick != 0 {
		t.Errorf("after a quiet time it is followed slowly: %+v", next)
	}
}

const pastQuickWindow = quickChangeWindow + time.Second

// TestResolveKeepsAddresses checks that a name never loses all its addresses, and that it eventually has every address
// that a majority reports.
func TestResolveKeepsAddresses(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		address := rapid.Custom(func(t *rapid.T) netip.Addr {
			last := byte(rapid.IntRange(1, 4).Draw(t, "last"))
			if rapid.Bool().Draw(t, "v4") {
				return netip.AddrFrom4([4]byte{192, 0, 2, last})
			}
			return netip.AddrFrom16([16]byte{0x20, 1, 15: last})
		})

		lookup := rapid.Custom(func(t *rapid.T) (v Lookup) {
			switch rapid.IntRange(0, 4).Draw(t, "kind") {
			case 0:
			case 1:
				v.Error = "SERVFAIL"
			default:
				v.Addresses = rapid.SliceOfNDistinct(address, 1, 5, func(a netip.Addr) netip.Addr { return a }).Draw(t, "addresses")
				slices.SortFunc(v.Addresses, netip.Addr.Compare)
				v.TTL = uint32(rapid.IntRange(0, 300).Draw(t, "ttl"))
			}
			return v
		})

		r, now := policy.Resolution{}, int64(time.Hour)
		n := rapid.IntRange(1, 5).Draw(t, "vantages")
		var lookups []VantageLookup
		for range rapid.IntRange(1, 20).Draw(t, "steps") {
			lookups = lookups[:0]
			for i := range n {
				lookups = append(lookups, VantageLookup{fmt.Sprint("ns", i), lookup.Draw(t, "said")})
			}

			next, changed := Resolve(r, lookups, now)
			if len(r.Addresses) > 0 && len(next.Addresses) == 0 {
				t.Fatalf("%v has lost its addresses by %v", r, lookups)
			}
			if again, more := Resolve(next, lookups, now); changed && more {
				t.Fatalf("the same answers change it twice: %v, then %v", next, again)
			}
			r, now = next, now+int64(rapid.Int64Range(0, int64(20*time.Minute)).Draw(t, "pause"))
		}

		reports := 0
		for _, v := range lookups {
			if len(v.Addresses) > 0 {
				reports++
			}
		}

		r, _ = Resolve(r, lookups, now+int64(time.Hour))
		for _, v := range lookups {
			for _, a := range v.Addresses {
				votes := 0
				for _, other := range lookups {
					if slices.Contains(other.Addresses, a) {
						votes++
					}
				}
				if 2*reports > n && 2*votes > reports && !slices.Contains(r.Addresses, a) {
					t.Fatalf("%d of %d vantages have %v, and the name has %v", votes, reports, a, r.Addresses)
				}
			}
		}
	})
}

func TestFailingAddressesAreReplaced(t *testing.T) {
	stored := []netip.Addr{netip.MustParseAddr("192.0.2.2")}
	for _, c := range []struct {
		lookups string
		age     time.Duration
		want    string
	}{
		{"192.0.2.9 192.0.2.9 192.0.2.9", 0, "[192.0.2.9]"},
		{"192.0.2.1 192.0.2.2 192.0.2.3", 0, "[192.0.2.2]"}, // the edges of a CDN that is down are not tried at once
		{"192.0.2.1 192.0.2.2 192.0.2.3", minHoldTime, "[192.0.2.3]"},
		{"192.0.2.1 192.0.2.2 -", minHoldTime, "[192.0.2.1]"},
		{"192.0.2.1 192.0.2.2 192.0.2.2", time.Hour, "[192.0.2.2]"},
		{"SERVFAIL SERVFAIL 192.0.2.9", time.Hour, "[192.0.2.2]"},
	} {
		prev := policy.Resolution{Addresses: stored, TTL: 60, At: 1, Quick: 10}
		if next, _ := ResolveFailing(prev, parseLookups(c.lookups), stored, 1+int64(c.age)); fmt.Sprint(next.Addresses) != c.want {
			t.Errorf("%+v: got %v", c, next.Addresses)
		}
	}
}
