package policy

import "testing"

// The parts of a check's ID, which vantages report, give that check again.
func FuzzSplitCheckID(f *testing.F) {
	for _, seed := range []string{"web/a@http", "web/a@http#192.0.2.1", "web/a@http#2001:DB8::1%a#b", "#"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, id string) {
		check, address := SplitCheckID(id)
		if IsAddressCheck(check) || IsAddressCheck(id) == (check == id) {
			t.Errorf("%q gives the check %q", id, check)
		}

		if gotCheck, got := SplitCheckID(AddressCheckID(check, address)); gotCheck != check || got != address {
			t.Errorf("got %q and %v, want %q and %v", gotCheck, got, check, address)
		}
	})
}
