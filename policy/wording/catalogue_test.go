package wording

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

const foreignKeysStay = "its existing DNSKEY records stay published as foreign keys; when their signer has stopped, run meridian zone key remove-foreign"

// pieces are the source strings behind each entry of composed.txt.
var pieces = map[string][]string{
	"%s; it %s": {"; it "},
	"wants 1 undrained %ss for %s; %d would be left (%s)": {"wants %d undrained %ss for %s; %d would be left (%s)"},
	"%s: lift %s first": {", or lift %s first"},
	"%s: lift %s first, or wait until %s, when one of them ends": {", or wait until %s, when one of them ends"},
	"the window closes in %s":                                    {"the window %s", "closes in %s"},
	"the window closes in %s; not known of %s":                   {"; not known of %s"},

	"zone %s: " + foreignKeysStay: {"zone %s: %s", foreignKeysStay},
}

// format is a string expression as the catalogue writes it.
func format(n ast.Node) string {
	switch n := n.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(n.Value); err == nil {
			return text
		}
	case *ast.BinaryExpr:
		if n.Op == token.ADD {
			return format(n.X) + format(n.Y)
		}
	}
	return "%s"
}

func sourceFormats(t *testing.T) map[string]bool {
	t.Helper()
	found := map[string]bool{}
	for _, dir := range []string{".", "backup", "change", "drill", "safety", "zonefile"} {
		names, err := filepath.Glob(filepath.Join("..", dir, "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for n := range ast.Preorder(file) {
				text := format(n)
				found[text] = true
				if strings.HasSuffix(text, "/policy/wording") && name != filepath.Join("..", "drill", "shown.go") {
					t.Errorf("%s imports wording: reworded text must never reach State", name)
				}
			}
		}
	}
	return found
}

func TestStoredFormatsAreStillInTheSource(t *testing.T) {
	source := sourceFormats(t)
	for _, e := range catalogue() {
		parts, composed := pieces[e.stored]
		if !composed {
			parts = []string{e.stored}
		}
		for _, part := range parts {
			if !source[part] {
				t.Errorf("%s: %q is not in the source; stored text must not change", e.file, part)
			}
		}
	}
}

// example is a message in an entry's stored format, with a different value in each slot.
func example(e *entry) (text string, values []string) {
	text = e.fixed[0]
	for i, s := range e.slots {
		value := fmt.Sprintf("value-%d", i)
		switch s.verb {
		case 'd':
			value = strconv.Itoa(7000 + i)
		case 'q': // a user's value that looks like the message around it
			value = strconv.Quote(value + `": {1} %s; it ` + e.fixed[i+1])
		}
		values = append(values, value)
		text += value + e.fixed[i+1]
	}
	return text, values
}

func TestEveryEntryAppliesAndKeepsItsValues(t *testing.T) {
	for _, e := range catalogue() {
		text, values := example(e)
		got := Plain(text)
		if want := e.fill(values, func(s string) string { return s }); got != want {
			t.Errorf("%s: another entry shadows %q:\n got %s\nwant %s", e.file, e.stored, got, want)
		}
		for _, value := range values {
			if strings.Count(got, value) != 1 {
				t.Errorf("%s: %q must show %s once", e.file, e.plain, value)
			}
		}
		if again := Plain(got); again != got {
			t.Errorf("%s: reworded twice:\n%s\n%s", e.file, got, again)
		}
		if labelled := Plain("/pools/0: " + text); labelled != "/pools/0: "+got {
			t.Errorf("%s: after a label, %q gives %s", e.file, e.stored, labelled)
		}
	}
}
