package cli

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

func TestEveryFieldIsDocumented(t *testing.T) {
	all, err := loadSchemas()
	if err != nil {
		t.Fatal(err)
	}

	reported := 0
	var walk func(path string, depth int)
	walk = func(path string, depth int) {
		s, isRequired, ok, err := lookupField(path)
		if !ok || err != nil {
			t.Fatalf("lookupField(%q): found %v, error %v, want the field", path, ok, err)
		}

		b := cmdutil.PageBuffer{Width: cmdutil.MaxLineWidth} // as on a terminal
		if err := printFieldDoc(&cmdutil.GlobalFlags{Output: "table"}, &b, path, s, isRequired); err != nil {
			t.Error(err)
		}

		for l := range strings.Lines(b.String()) {
			if len([]rune(l)) > cmdutil.MaxLineWidth+1 {
				t.Errorf("%s: a line is too long: %s", path, l)
			}
		}

		if f := s.doc(path, isRequired); f.Type == "" || f.Type == "any" {
			t.Errorf("%s has no type", path)
		}

		reported++
		if depth > 3 {
			return
		}

		for _, p := range s.fields(all) {
			walk(path+"."+p.name, depth+1)
		}
	}

	for _, k := range rootFields(all) {
		walk(k.name, 1)
	}

	if reported < 300 {
		t.Errorf("only %d fields were found", reported)
	}

	for path, want := range map[string]string{"pool.endpoints.weight": "0 to 1000000", "monitor.fall": "1 to 100", "pools.endpoints.weight": "0 to 1000000"} {
		if s, _, ok, _ := lookupField(path); !ok || s.doc(path, false).Range != want {
			t.Errorf("lookupField(%q) = %+v, want a field with the range %s", path, s, want)
		}
	}

	for _, name := range []string{"www.example.com", "pool.example.com", "pool.", "POOL", "pool..name", "", ".", "endpoint.com", "name"} {
		if _, _, ok, _ := lookupField(name); ok {
			t.Errorf("%q is taken for a field", name)
		}
	}
}

func TestExplainFieldOfEndpoint(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	expectLine(t, addr, "explain endpoint.addresses", "", 0, "list of")
}
