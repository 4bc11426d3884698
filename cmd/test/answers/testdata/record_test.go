package answers

import (
	"compress/gzip"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/answers/geo"
)

// TestRecord writes a line with the answers of each scenario to the file $RECORDING. The line of an invalid one is empty.
func TestRecord(t *testing.T) {
	level, err := strconv.Atoi(os.Getenv("LEVEL"))
	if err != nil {
		t.Fatal(err)
	}

	f, err := os.Create(os.Getenv("RECORDING"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	z, _ := gzip.NewWriterLevel(f, gzip.BestCompression) // the level is valid
	table := worldOfClients(t, geo.EmptyTable())
	for seed := range corpusSize {
		var answers []string
		sc := newGenerator(seed).scenario()
		if c, err := sc.config(); err == nil {
			answers = answersOf(t, sc.state(c, level), table)
		}
		fmt.Fprintln(z, strings.Join(answers, " "))
	}

	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
}
