package document

import (
	"fmt"
	"reflect"
	"unsafe"

	"go.yaml.in/yaml/v4"
)

// Estimates of a node's peak allocation while it reads and applies a document.
const (
	nodeCost    = int64(unsafe.Sizeof(yaml.Node{})) + 48 // with its text and its parent's pointer
	itemCost    = 128                                    // per item of a list or mapping, for indexes and errors
	mapSlots    = 4                                      // items that even the smallest map costs
	valueCopies = 4                                      // decoded here and from the log, merged, and compiled

	aliasTextCopies = 6 // of the text that aliases add, as for a request's own bytes
)

// maxYAMLNodes bounds countYAML. A valid document of MaxSize stays below it.
const maxYAMLNodes = MaxSize / 2

// meter charges estimated memory use to a budget, and keeps the first reason to stop reading.
type meter struct {
	charge func(bytes int64) error // may be nil
	err    error
}

// reserve charges n bytes, and reports whether reading may continue.
func (m *meter) reserve(n int64) bool {
	if m.err == nil && m.charge != nil {
		m.err = m.charge(n)
	}
	return m.err == nil
}

// reserveItems is like reserve, for the n items of a list or mapping.
func (m *meter) reserveItems(n int, t reflect.Type) bool {
	return m.allowCount(n) && m.reserve(int64(n)*(itemCost+valueCopies*int64(t.Size())))
}

// allowCount reports whether a list or mapping may have n items.
func (m *meter) allowCount(n int) bool {
	if m.err == nil && n > MaxItems {
		m.err = fmt.Errorf("a list or mapping has more than %d items; apply the document in parts", MaxItems)
	}
	return m.err == nil
}

// reserveYAML is like reserve, for the tree of a YAML text. The library builds the whole tree before it returns any of
// it.
func (m *meter) reserveYAML(text []byte) bool {
	n := countYAML(text)
	if n > maxYAMLNodes {
		m.err = fmt.Errorf("the document has more than %d keys and values; apply it in parts", maxYAMLNodes)
	}
	return m.reserve(n * nodeCost)
}

// countYAML estimates the nodes and comments of a text from its punctuation, which every node but the root needs.
func countYAML(text []byte) (n int64) {
	pair := false // the current item of a flow collection has been counted as a key and a value
	for i, c := range text {
		spaced := i+1 == len(text) || text[i+1] <= ' ' || text[i+1] >= 0x80 // also Unicode's line breaks
		switch {
		case c == ':' && spaced, c == '?':
			n, pair = n+2, true
		case c == ',' && !pair:
			n += 2 // in a mapping, a key alone has an empty value
		case c == ',', c == '[', c == '{':
			n, pair = n+1, false
		case c == '-' && spaced, c == '#':
			n++
		}
	}

	return n
}
