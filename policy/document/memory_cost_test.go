package document

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

func TestReadingStopsAtTheBudget(t *testing.T) {
	const budget = 4 << 20
	for name, text := range map[string]string{
		"JSON objects": `{"pools":[` + strings.Repeat("{},", 200_000) + "{}]}",
		"JSON, nested": `{"pools":[{"endpoints":[[[` + strings.Repeat("0,", 200_000) + "0]]]}]}",
		"JSON names":   `{"services":[{"names":[` + numbered(300, `"`+strings.Repeat("a.", 120)+`n%d",`) + `"a"]}]}`,
		"YAML flow":    "pools: [" + strings.Repeat("a,", 200_000) + "a]",
		"YAML block":   "pools:\n" + strings.Repeat("-\n", 200_000),
	} {
		var before, after runtime.MemStats
		var charged int64
		runtime.ReadMemStats(&before)

		_, err := DecodeWithin([]byte(text), "f", func(n int64) error {
			charged += n
			if charged > budget {
				return errors.New("no memory")
			}
			return nil
		})

		runtime.ReadMemStats(&after)
		if got := problemLines(t, err); got[len(got)-1] != "f: no memory" {
			t.Errorf("%s: problems = %.200q, want the last to say that there is no memory", name, got)
		}
		if used := after.TotalAlloc - before.TotalAlloc; used > 4*budget {
			t.Errorf("%s: allocated %d MiB", name, used>>20)
		}
	}
}

// numbered concatenates format n times, with the numbers from 0.
func numbered(n int, format string) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format, i)
	}
	return b.String()
}

func TestListsAndErrorsAreCounted(t *testing.T) {
	for want, text := range map[string]string{
		"more than 1000000 items":   `{"pools":[` + strings.Repeat("0,", MaxItems) + "0]}",
		"and over 1000 more errors": "{" + numbered(5000, `"key%d":1,`) + `"a":1}`,
		"the limit is 256":          `{"regions":[{"name":"eu","azs":[` + numbered(256, `"az%d",`) + `"a"]}]}`,
	} {
		if _, err := Decode([]byte(text), "f"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %.300v, want %q", err, want)
		}
	}
}

func TestCollectStopsAndShortens(t *testing.T) {
	for _, test := range []struct{ size, want int }{{10, apierr.MaxProblems}, {600 << 10, 2}} {
		found := apierr.Collect(func(p *apierr.Problems) {
			for range 2 * test.want {
				p.Add("", "%s", strings.Repeat("x", test.size))
			}
		})
		if len(found) != test.want+1 || !found.Incomplete() || len(found[0].Message) > 5000 {
			t.Errorf("messages of %d bytes: %d problems, the first of %d bytes", test.size, len(found), len(found[0].Message))
		}
	}
}

// FuzzCountYAML checks that no text produces many more nodes than were charged for.
func FuzzCountYAML(f *testing.F) {
	for _, item := range []string{"a,", "a: b,", `"a":b,`, "[],", "? ,", "{a},", "&a ,"} {
		f.Add("[" + strings.Repeat(item, 20) + "]")
		f.Add("{" + strings.Repeat(item, 20) + "}")
	}

	for _, line := range []string{"-\n", "a:\n", "?\n", "- - a:\n", "-\u2028", "a:\t\r"} {
		f.Add(strings.Repeat(line, 20))
	}

	var count func(n *yaml.Node) int64
	count = func(n *yaml.Node) (nodes int64) {
		for _, child := range n.Content {
			nodes += count(child)
		}
		return nodes + 1
	}

	f.Fuzz(func(t *testing.T, text string) {
		if checkText([]byte(text)) != nil {
			return
		}
		docs, _ := parseYAML([]byte(text))
		if nodes := count(&yaml.Node{Content: docs}) - 1; nodes > 2*countYAML([]byte(text))+4 {
			t.Errorf("%d nodes, estimated as %d", nodes, countYAML([]byte(text)))
		}
	})
}
