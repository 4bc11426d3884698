package zonefile

import (
	"errors"
	"strings"
	"testing"
)

const tallyZone = "$ORIGIN example.org.\n@ 60 SOA ns admin 1 3600 600 86400 60\n@ 60 NS ns\n"

func TestLimitsCountAcrossFiles(t *testing.T) {
	for want, limits := range map[string]Limits{
		"earlier zones of this request": {Generate: 150},
		"limit of 150 records":          {Records: 150},
		"more text than the limit":      {Bytes: 3000},
	} {
		limits.Tally = new(Tally)
		parse := func() error {
			_, _, err := Parse(strings.NewReader(tallyZone+"$GENERATE 1-100 h$ 60 A 192.0.2.$\n"), "", "f", limits)
			return err
		}
		if err := parse(); err != nil || limits.Tally.Full() {
			t.Fatalf("%s: the first file: %v", want, err)
		}
		if err := parse(); err == nil || !strings.Contains(err.Error(), want) || !limits.Tally.Full() {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestEmptyNonTerminalsAreCharged(t *testing.T) {
	parse := func(owner string) error {
		left := int64(500_000)
		_, _, err := Parse(strings.NewReader(tallyZone+"$GENERATE 1-100 "+owner+" 60 A 192.0.2.$\n"), "", "f", Limits{Tally: &Tally{Charge: func(n int64) error {
			left -= n
			if left < 0 {
				return errors.New("no memory")
			}
			return nil
		}}})
		return err
	}

	labels := strings.Repeat("a.", 100)
	if err := parse("h$." + labels + "b"); err != nil {
		t.Errorf("names with the same ancestors: %v", err)
	}
	if err := parse(labels + "h$"); err == nil || !strings.Contains(err.Error(), "no memory") {
		t.Errorf("names with their own ancestors: %v", err)
	}
}
