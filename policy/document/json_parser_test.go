package document

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

// The tree of a JSON text has the tokens that encoding/json finds.
func FuzzJSONTree(f *testing.F) {
	for _, seed := range []string{`1`, ` null `, `""`, `[[],{},[-1.5e+3,true]]`, "{\"é\\\\\":\r\n\t\"\\\"]\\ud83d\\ude00\" , \"b\":false}"} {
		if !json.Valid([]byte(seed)) {
			f.Fatalf("the seed %q is not JSON, so it would test nothing", seed)
		}
		f.Add([]byte(seed))
	}

	f.Fuzz(func(t *testing.T, data []byte) {
		if !json.Valid(data) || !utf8.Valid(data) {
			return // parseWith passes only valid JSON
		}

		var want []string
		dec := json.NewDecoder(bytes.NewReader(data))
		dec.UseNumber()

		for token, err := dec.Token(); err == nil; token, err = dec.Token() {
			if token == nil {
				token = "null"
			}
			want = append(want, fmt.Sprint(token))
		}

		if got := tokensOf(parseJSON(data)); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func tokensOf(n *yaml.Node) []string {
	if n.Kind == yaml.ScalarNode {
		return []string{n.Value}
	}
	brackets := map[yaml.Kind]string{yaml.MappingNode: "{}", yaml.SequenceNode: "[]"}[n.Kind]
	list := []string{brackets[:1]}
	for _, child := range n.Content {
		list = append(list, tokensOf(child)...)
	}
	return append(list, brackets[1:])
}
