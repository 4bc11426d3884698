package tfconfig

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/meridian-gtm/meridian/policy/document"
)

// Block is one resource block.
type Block struct {
	Resource *Resource
	Object   Object // in the API's spelling
	Import   bool   // the object exists, so an import block precedes the resource
}

// Preamble is the HCL that requires the provider.
const Preamble = `terraform {
  required_providers {
    meridian = { source = "` + Source + `" }
  }
}
`

// Write returns the blocks as HCL, formatted as by `tofu fmt`. Where one names another, it writes a reference, so that
// they are created and destroyed in a valid order.
func Write(blocks []Block) string {
	w := writer{addresses: map[Target]string{}, regions: map[string][]Target{}, pools: map[string][]Target{}, used: map[string]bool{}}
	taken, addresses := map[string]bool{}, make([]string, len(blocks))
	for i, b := range blocks {
		id := b.Resource.ID(b.Object)
		base := b.Resource.Type() + "." + label(b.Resource, id)
		address := base
		for n := 2; taken[address]; n++ {
			address = fmt.Sprint(base, "_", n)
		}

		taken[address] = true
		addresses[i] = address
		w.addresses[Target{b.Resource.Name, id}] = address

		if provider, ok := b.Object["provider"].(string); ok && b.Resource.Name == "region" {
			w.regions[provider] = append(w.regions[provider], Target{"region", id})
		}

		if b.Resource.Name == "pool" {
			Walk(b.Object, "", func(key string, leaf any) {
				if region, ok := leaf.(string); ok && key == "region" {
					w.pools[region] = append(w.pools[region], Target{"pool", id})
				}
			})
		}
	}

	bodies := make([]string, len(blocks))
	for i, b := range blocks {
		bodies[i] = w.body(b)
	}

	var out strings.Builder
	for i, b := range blocks {
		if b.Import {
			fmt.Fprintf(&out, "\nimport {\n  to = %s\n  id = %s\n}\n", addresses[i], Quote(b.Resource.ID(b.Object)))
		}

		typ, name, _ := strings.Cut(addresses[i], ".")
		fmt.Fprintf(&out, "\nresource %q %q {\n%s", typ, name, bodies[i])

		// Its users must let go of an object before it is deleted. But a CNAME cannot be created beside the records that
		// it replaces.
		if w.used[addresses[i]] && b.Resource.Name != "zone" && b.Resource.Name != "record_set" {
			out.WriteString("\n  lifecycle {\n    create_before_destroy = true\n  }\n")
		}
		out.WriteString("}\n")
	}

	return out.String()
}

var (
	notInLabel = regexp.MustCompile(`[^A-Za-z0-9_-]+`)
	identifier = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_-]*$`)
)

// label returns a name for the block of the object with the given ID.
func label(r *Resource, id string) string {
	if r.Name == "record_set" {
		_, name, typ, _ := SplitRecordSetID(id)
		id = name + "_" + typ
	}
	name := notInLabel.ReplaceAllString(strings.ReplaceAll(id, "*", "wildcard"), "_")
	if !identifier.MatchString(name) {
		return "_" + name
	}
	return name
}

// writer writes the bodies of resource blocks.
type writer struct {
	addresses map[Target]string
	regions   map[string][]Target // by provider
	pools     map[string][]Target // by region
	used      map[string]bool     // the addresses that other blocks refer to

	resource *Resource       // of the current block
	referred map[string]bool // the addresses that the current block refers to
}

// body returns the attributes of a block.
func (w *writer) body(b Block) string {
	w.resource, w.referred = b.Resource, map[string]bool{}
	text := alignMembers(w.members(b.Resource.Shape, b.Object, "  "), "  ")
	var others []string

	targets := b.Resource.Targets(b.Object)
	for _, t := range append(slices.Clone(targets), Target{b.Resource.Name, b.Resource.ID(b.Object)}) {
		if t.Resource == "provider" { // it exists only as long as a region names it
			targets = append(targets, w.regions[t.ID]...)
		}
	}

	for _, t := range slices.Clone(targets) {
		if t.Resource == "region" && b.Resource.Name != "provider" { // the targets of drills and rules must have endpoints
			targets = append(targets, w.pools[t.ID]...)
		}
	}

	for _, t := range targets {
		if address := w.addresses[t]; address != "" && !w.referred[address] {
			others, w.referred[address] = append(others, address), true
		}
	}

	maps.Copy(w.used, w.referred)
	slices.Sort(others)
	if others != nil {
		text += "\n  depends_on = [" + strings.Join(others, ", ") + "]\n"
	}
	return text
}

// member is one attribute of a block or an object.
type member struct{ name, value string }

// members returns the attributes of an object in the order of its shape, or the entries of a map in the order of their
// keys. indent is that of their lines.
func (w *writer) members(s *Shape, o Object, indent string) (list []member) {
	for _, f := range s.Fields {
		if v := o[f.Key]; v != nil {
			list = append(list, member{f.Name, w.value(f.Shape, f.Key, v, indent)})
		}
	}

	for _, key := range slices.Sorted(maps.Keys(o)) {
		if s.Field(key) == nil {
			name, shape := s.member(key)
			if !identifier.MatchString(name) || name == "for" {
				name = Quote(name)
			}
			list = append(list, member{name, w.value(shape, "", o[key], indent)})
		}
	}
	return list
}

// alignMembers returns one line for each member. It aligns the equal signs of neighbours that each fit on a line.
func alignMembers(list []member, indent string) string {
	var out strings.Builder
	for len(list) > 0 {
		n := slices.IndexFunc(list, func(m member) bool { return strings.Contains(m.value, "\n") })
		if n < 0 {
			n = len(list)
		}

		n = max(n, 1)
		width := 0
		for _, m := range list[:n] {
			width = max(width, len([]rune(m.name)))
		}

		for _, m := range list[:n] {
			fmt.Fprintf(&out, "%s%-*s = %s\n", indent, width, m.name, m.value)
		}
		list = list[n:]
	}

	return out.String()
}

// maxInline is the length up to which a list or an object is written on one line.
const maxInline = 80

// value returns v, which is under the given API key, as an expression that starts on a line with the given indent.
func (w *writer) value(s *Shape, key string, v any, indent string) string {
	inner := indent + "  "
	fits := func(line string) bool { return len(line) <= maxInline && !strings.Contains(line, "\n") }
	switch v := v.(type) {
	case Object:
		list := w.members(s, v, inner)
		var parts []string
		for _, m := range list {
			parts = append(parts, m.name+" = "+m.value)
		}

		if len(list) == 0 {
			return "{}"
		} else if line := "{ " + strings.Join(parts, ", ") + " }"; fits(line) {
			return line
		}
		return "{\n" + alignMembers(list, inner) + indent + "}"
	case []any:
		var parts []string
		for _, item := range v {
			parts = append(parts, w.value(s.item(), key, item, inner))
		}
		if line := "[" + strings.Join(parts, ", ") + "]"; fits(line) {
			return line
		}
		return "[\n" + inner + strings.Join(parts, ",\n"+inner) + ",\n" + indent + "]"
	case string:
		if to := w.resource.Reference(key); to != nil && w.addresses[Target{to.Name, v}] != "" {
			address := w.addresses[Target{to.Name, v}]
			w.referred[address] = true
			return address + ".id"
		}
		return Quote(v)
	case nil:
		return "null"
	}

	return fmt.Sprint(v)
}

// Quote returns text as an HCL string, in which nothing is interpolated.
func Quote(text string) string {
	var out strings.Builder
	for i, c := range text {
		template := (c == '$' || c == '%') && strings.HasPrefix(text[i+1:], "{")
		hidden := !unicode.IsPrint(c) || document.IsInvisible(c)
		switch {
		case c == '"', c == '\\':
			out.WriteString(`\` + string(c))
		case c == '\n':
			out.WriteString(`\n`)
		case template && !strings.HasSuffix(text[:i], string(c)):
			out.WriteString(string(c) + string(c))
		case hidden && c > 0xffff:
			fmt.Fprintf(&out, `\U%08x`, c)
		case hidden, template: // doubling is ambiguous in a run of these characters
			fmt.Fprintf(&out, `\u%04x`, c)
		default:
			out.WriteRune(c)
		}
	}

	return `"` + out.String() + `"`
}
