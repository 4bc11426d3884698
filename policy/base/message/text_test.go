package message

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
)

// A format that is reworded without its key would silently lose its legacy wording.
func TestLegacyFormatsAreInTheSource(t *testing.T) {
	literals := map[string]bool{}
	for _, dir := range []string{".", "*", "*/*"} {
		names, _ := filepath.Glob(filepath.Join("../..", dir, "*.go"))
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") || filepath.Base(name) == "legacy_formats.go" {
				continue
			}

			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}

			for n := range ast.Preorder(file) {
				if lit, ok := n.(*ast.BasicLit); ok && lit.Kind == token.STRING {
					text, _ := strconv.Unquote(lit.Value)
					literals[text] = true
				}
			}
		}
	}

	for format := range legacyFormats {
		if !literals[format] {
			t.Errorf("%q is not in the source; if it was reworded, change its key in legacyFormats", format)
		}
	}
}

func TestNestedMessagesKeepBothWordings(t *testing.T) {
	inner := Errorf("the \"over\" setting (how long the gradual traffic move takes) must be between 0 and %v, not %v", "1h", "2h")
	got := Sprintf("cannot evaluate %s: %s", "x", fmt.Errorf("step 1: %w", inner))
	if want := "cannot evaluate x: step 1: the \"over\" setting (how long the gradual traffic move takes) must be between 0 and 1h, not 2h"; got.String() != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if want := "x cannot be told: step 1: over of 2h is not within 0 to 1h"; got.Legacy() != want {
		t.Errorf("got the legacy wording %q, want %q", got.Legacy(), want)
	}
}

func TestReasonsHoldNoProse(t *testing.T) {
	got := Coded("outer", "%s: %v, %s, %s", "pool/eu", errors.New("a library's words"), Raw("prose"), Coded("inner", "%d are down", 3)).Reason()
	if want := (&Reason{"outer", []string{"pool/eu"}, &Reason{"inner", []string{"3"}, nil}}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
