package policy

import (
	"reflect"
	"testing"
)

// If two tables had the same number, swapping their contents would not change the state hash.
func TestTableNumbersAreUnique(t *testing.T) {
	seen := map[uint64]bool{zonesNumber: true}
	for _, table := range Tables {
		n := reflect.ValueOf(table).FieldByName("number").Uint()
		if seen[n] {
			t.Errorf("two tables have the number %d; %d is free", n, len(Tables)+1)
		}
		seen[n] = true
	}
}
