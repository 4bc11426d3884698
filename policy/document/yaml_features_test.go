package document

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func TestDecodeReadsOrdinaryYAML(t *testing.T) {
	const two = "regions: [{name: a, provider: p}, {name: b, provider: p}]"
	equals := func(value string) string {
		return "monitors: [{name: a, http: {body: {json: {path: $.ok, equals: " + value + "}}}}]"
	}
	for name, c := range map[string]struct{ text, same string }{
		"alias":               {"regions: [{name: a, provider: &p p}, {name: b, provider: *p}]", two},
		"merge key":           {"regions: [&a {name: a, provider: p}, {name: b, <<: *a}]", two},
		"earlier merge":       {"x-a: &a {provider: p}\nx-b: &b {provider: q, name: b}\nregions: [{<<: *a, name: a}, {<<: [*a, *b]}]", two},
		"nested merge":        {"x-: [&p {provider: p}, &a {<<: *p, name: a}]\nregions: [*a, {<<: *a, name: b}]", two},
		"empty documents":     {"---\n# Source: a.yaml\n---\n" + two + "\n---\n", two},
		"several documents":   {"regions:\n---\nregions: [{name: a, provider: p}]\n...\n---\nregions:\n---\nregions: [{name: b, provider: p}]", two},
		"an earlier document": {"x-a: &a {provider: p}\n---\nregions: [{<<: *a, name: a}, {<<: *a, name: b}]", two},
		"a shared list":       {"regions: &l [{name: a}]\nproviders: *l\n---\nregions: [{name: b}]", "regions: [{name: a}, {name: b}]\nproviders: [{name: a}]"},
		"YAML 1.2":            {"# comment\n%YAML 1.2\n---\nregions:\n...\n%YAML 1.2\n---\n" + two, two},
		"a final colon":       {"pools: [{endpoints: [{address: 2001:db8::}, {addresses: [2001:db8:1::, 2001:db8:2::]}]}]", `pools: [{endpoints: [{address: "2001:db8::"}, {addresses: ["2001:db8:1::", "2001:db8:2::"]}]}]`},
		"a dash alone":        {"regions: [{name: -, azs: [-, a-, '-,', b:]}]", `{"regions": [{"name": "-", "azs": ["-", "a-", "-,", "b:"]}]}`},
		"the empty tag":       {"regions: ! [{name: ! 'a', provider: p}, {name: ! b, provider: p}]", two},
		"equals true":         {equals("True"), equals(`"true"`)},
		"equals a number":     {equals("1.50"), equals(`"1.50"`)},
		"equals null":         {equals("null"), equals(`"null"`)},
		"equals in JSON":      {`{"monitors": [{"name": "a", "http": {"body": {"json": {"path": "$.ok", "equals": false}}}}]}`, equals(`"false"`)},
	} {
		got, err := Decode([]byte(c.text), "f")
		want, _ := Decode([]byte(c.same), "f")
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v; want %+v", name, got, err, want)
		}
	}
}

// The noncharacters that stand in for a colon and a dash are also text that a user can write.
func TestDecodeKeepsStandIns(t *testing.T) {
	for _, value := range []string{"a\ufdd0\ufdd1", `"a\ufdd0\uFDD1"`, `"a\U0000FDD0\U0000fdd1"`} {
		c, err := Decode([]byte("regions: [{name: "+value+"}]"), "f")
		if err != nil {
			t.Fatal(err)
		}
		if got, want := c.Regions[0].Name, "a\ufdd0\ufdd1"; got != want {
			t.Errorf("%+q is read as %+q, want %+q", value, got, want)
		}
	}
}

func TestDecodeExplainsMisusedYAML(t *testing.T) {
	for text, want := range map[string]string{
		"regions: &a [*a]":                                    "f:1:14: alias *a is inside its own anchor",
		"regions: [{<<: x}]":                                  "takes a mapping or a list of mappings",
		"regions: [&a {name: a}, {<<: *a, <<: *a}]":           "only one merge key",
		"x-a: &a {name: a, name: b}\nregions: [{<<: *a}]":     `duplicate key "name"`,
		"defaults: &a {name: a}\nregions: [*a]":               "start it with x-",
		"x-a: &a {name: a}":                                   "the document is empty",
		"---\n---\n":                                          "the document is empty",
		"regions: []\n---\n- a":                               "f:3:1: expected a mapping",
		"regions: []\n---\nregions: []\nregions: []":          `duplicate key "regions"`,
		"services:\n  - name: *.example.com":                  "in quotes",
		"regions:\n  - name: &foo=bar baz":                    "f:2:11: a value that starts with * or &",
		`regions: [{name: "it\'s"}]`:                          "f:1:21: found unknown escape character: double the backslash",
		"regions:\n  - name: a\n    place: {lat: 1,\nlon: 2}": "f:4: did not find expected node content: a value is missing, or this line is inside brackets and must be indented",
		"regions:\n  - name: [::1]:53":                        "f:2:11: an IPv6 address in brackets needs quotes",
		"regions: [{name: [2001:db8::1]:53}]":                 "f:1:18: an IPv6 address in brackets needs quotes",
		"regions: [{azs: [[::1]:53]}]":                        "not an address in brackets without quotes",
		"regions: []\n\ufeff---\npools: []":                   "f:2:1: found a byte-order mark",
		"regions: []# none":                                   "f:1:12: found a comment without preceding whitespace: put a space",
		"regions:\n  - {name: a\n  - {name: b}\n\npools: []":  "f:2: a bracket that opens here is not closed",
		"regions: []\npools\n  name: a":                       "f:2: could not find expected ':'",
		"services: [{name: [a.example.com, b.example.com]}]":  "use names",
		"monitors: [{http: {body: {json: {equals: }}}}]":      "has no value",
		"monitors: [{http: {body: {json: {equals: 0x10}}}}]":  "put it in quotes",
	} {
		if _, err := Decode([]byte(text), "f"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}

	var settings struct{ A, B int }
	if err := DecodeInto([]byte("A: 1\n---\nB: 2"), "f", &settings); err == nil || !strings.Contains(err.Error(), "a second document") {
		t.Errorf("two documents of settings: %v", err)
	}
}

func TestLocateInLaterDocument(t *testing.T) {
	text := []byte("regions: [{name: a}]\n---\nregions:\n  - name: b\n    place: {iata: XXX}\n")
	c, err := Decode(text, "f")
	if err != nil {
		t.Fatal(err)
	}
	if err := Locate(text, "f", c.Validate()); err == nil || !strings.Contains(err.Error(), "f:5:19: /regions/1/place/iata") {
		t.Error(err)
	}
}

func TestAliasExpansionIsBounded(t *testing.T) {
	bomb := func(leaf string, levels int) []byte {
		text := "x-0: &a0 " + leaf + "\n"
		for i := range levels {
			text += fmt.Sprintf("x-%d: &a%[1]d [%s]\n", i+1, strings.Repeat(fmt.Sprintf("*a%d,", i), 10))
		}
		return []byte(text + "regions: []")
	}

	for _, text := range [][]byte{bomb("a", 30), bomb(strings.Repeat("a", 50_000), 3)} {
		if _, err := Decode(text, "f"); err == nil || !strings.Contains(err.Error(), "aliases expand to more than") {
			t.Errorf("Decode(%.40q) = %v, want an error that the aliases expand too far", text, err)
		}
	}

	// Within the limits, the expansion counts against the caller's budget.
	for _, text := range [][]byte{bomb("a", 5), bomb(strings.Repeat("a", 50_000), 2)} {
		if _, err := Decode(text, "f"); err != nil {
			t.Fatal(err)
		}

		left := int64(4 << 20)
		_, err := DecodeWithin(text, "f", func(n int64) error {
			left -= n
			if left < 0 {
				return errors.New("over budget")
			}
			return nil
		})
		if err == nil || !strings.Contains(err.Error(), "over budget") {
			t.Errorf("DecodeWithin(%.40q) = %v, want the budget's error", text, err)
		}
	}
}
