package document

import (
	"bytes"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"
)

// The library takes a colon or dash before a comma or a closing bracket for punctuation, as in [2001:db8::] and
// {note: -}. Documents have such values without quotes, so the library is shown a letter in its place. The letters are
// noncharacters, which Unicode reserves for a program's own use.
const (
	hiddenColon = "\ufdd0"
	hiddenDash  = "\ufdd1"
)

var (
	unhide        = strings.NewReplacer(hiddenColon, ":", hiddenDash, "-")
	escapedHidden = regexp.MustCompile(`\\(?i:u(0000)?fdd[01])`)
)

// canHide reports whether a text lacks those letters. Otherwise its own could not be told from them.
func canHide(data []byte) bool {
	return !bytes.ContainsAny(data, hiddenColon+hiddenDash) && !escapedHidden.Match(data)
}

// forLibrary rewrites what Meridian accepts and the library does not. Lines and columns stay the same.
func forLibrary(data []byte, hide bool) []byte {
	out := make([]byte, 0, len(data))
	inDocument := false // no directive can come here
	for line := range bytes.Lines(data) {
		switch text := bytes.TrimSpace(line); {
		case !inDocument && bytes.HasPrefix(line, []byte("%YAML 1.2")): // the library reads 1.2, but rejects its directive
			line = bytes.Replace(line, []byte("1.2"), []byte("1.1"), 1)
		case len(text) > 0 && text[0] != '#' && text[0] != '%':
			inDocument = !bytes.HasPrefix(line, []byte("..."))
		}

		for i, c := range line {
			last := hide && i+1 < len(line) && (line[i+1] == ',' || line[i+1] == ']' || line[i+1] == '}')
			switch {
			case last && c == ':' && i > 0 && strings.IndexByte(" \t\"']}", line[i-1]) < 0:
				out = append(out, hiddenColon...)
			case last && c == '-' && (i == 0 || strings.IndexByte(" \t,[{", line[i-1]) >= 0):
				out = append(out, hiddenDash...)
			default:
				out = append(out, c)
			}
		}
	}

	return out
}

// fromLibrary undoes [forLibrary] in a tree, and resolves the empty tag "!".
func fromLibrary(n *yaml.Node, hidden bool) {
	if hidden && strings.ContainsAny(n.Value, hiddenColon+hiddenDash) {
		n.Value = unhide.Replace(n.Value)
	}
	if n.Tag == "!" {
		n.Tag = n.ShortTag()
	}

	for _, child := range n.Content {
		fromLibrary(child, hidden)
	}
}
