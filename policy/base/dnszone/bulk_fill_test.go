package dnszone

import (
	"math/rand/v2"
	"reflect"
	"testing"
)

// A Filler builds the same zone as Zone.Set, whether or not its input is in order.
func TestFillerMatchesSet(t *testing.T) {
	apex := MustName("example.com")
	labels := []string{"a", "b", "B", "*", "x-1"}
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 7))
		one := New(apex)
		for range r.IntN(40) {
			name := "example.com"
			for range r.IntN(5) {
				name = labels[r.IntN(len(labels))] + "." + name
			}

			set := RRset{Type: uint16(1 + r.IntN(3)), TTL: 5}
			for range 1 + r.IntN(3) {
				set.Data = append(set.Data, []byte{byte(r.IntN(4))})
			}

			if err := one.Set(MustName(name), set); err != nil {
				t.Fatal(err)
			}
		}

		type item struct {
			name Name
			set  RRset
		}

		var items []item
		for name, set := range one.Sets {
			items = append(items, item{name, set})
		}

		if seed%3 == 0 && len(items) > 1 {
			i, j := r.IntN(len(items)), r.IntN(len(items))
			items[i], items[j] = items[j], items[i]
		}

		other := New(apex)
		fill := other.Fill()
		for _, i := range items {
			if err := fill.Set(i.name, i.set); err != nil {
				t.Fatal(err)
			}
		}

		fill.Finish()
		if other.Records != one.Records || other.Bytes != one.Bytes || other.Owners.Sum() != one.Owners.Sum() || other.Owners.Len() != one.Owners.Len() {
			t.Fatalf("seed %d: %d records, %d owners, sum %x, and Set makes %d, %d, %x", seed, other.Records, other.Owners.Len(), other.Owners.Sum(), one.Records, one.Owners.Len(), one.Owners.Sum())
		}

		for key, want := range one.Owners.All {
			if got, _ := other.Owners.Get(key); !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d: %q is %+v, and Set makes %+v", seed, key, got, want)
			}
		}
	}
}
