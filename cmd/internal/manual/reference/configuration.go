package main

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// rootSchema describes the whole configuration document.
const rootSchema = "Config"

const (
	// sharedFrom is the number of top-level lists that must use a type for it to be described apart from them.
	sharedFrom = 3
	// maxUses is the most places in which a type is said to be used.
	maxUses = 6
)

// configType is a named schema that the configuration uses.
type configType struct {
	Name        string
	Description string
	Form        string // how a value is written, unless it is always an object
	Uses        string
	Example     string
	Keys        []configKey
	TopLevel    bool

	shared bool
}

func (t configType) id() string {
	switch {
	case t.Name == rootSchema:
		return "root"
	case t.shared:
		return "shared"
	}
	return "nested"
}

// configKey is a key of a configType, or of an unnamed object within it.
type configKey struct {
	Path, Type, Description string
	Limits, Default         string
	Required                bool

	// borrowed names the key's type if the key has no description of its own.
	borrowed string
}

// use is a place where a named schema refers to another.
type use struct{ owner, path string }

// configSchemas is the part of the API's schemas that the configuration reaches.
type configSchemas struct {
	all  map[string]*schema
	uses map[string][]use // by the name of the schema that is used
}

// readConfiguration returns the types of the configuration: each top-level list is followed by what it nests.
func readConfiguration(repo fs.FS) ([]entry, error) {
	all, err := readSchemas(repo)
	if err != nil {
		return nil, err
	}

	c := configSchemas{all, map[string][]use{}}
	names := c.reach(nil, rootSchema)
	for _, name := range names {
		all[name].walk("", nil, func(at string, s, _ *schema) {
			if target := s.target(); target != "" {
				c.uses[target] = append(c.uses[target], use{name, at})
			}
		})
	}

	lists := map[string]int{} // how many top-level lists reach each schema
	for _, name := range names {
		if c.isTopLevel(name) {
			for _, nested := range c.reach(nil, name) {
				lists[nested]++
			}
		}
	}

	var types []entry
	for _, name := range names {
		t, err := c.describe(name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}

		t.shared = lists[name] >= sharedFrom
		types = append(types, t)
	}
	return types, nil
}

// reach appends the named schema and those that it refers to, depth first, unless the list has them already.
func (c configSchemas) reach(list []string, name string) []string {
	if name == "" || slices.Contains(list, name) {
		return list
	}

	list = append(list, name)
	c.all[name].walk("", nil, func(_ string, s, _ *schema) { list = c.reach(list, s.target()) })
	return list
}

func (c configSchemas) isTopLevel(name string) bool {
	return slices.ContainsFunc(c.uses[name], func(u use) bool { return u.owner == rootSchema })
}

// describe returns the entry of a named schema.
func (c configSchemas) describe(name string) (t configType, err error) {
	s := c.all[name]
	t = configType{Name: name, Description: s.Description, Uses: c.usesText(name), TopLevel: c.isTopLevel(name)}

	if form := s.limitedTypeText(); form != "object" {
		t.Form = form
	}

	if len(s.Examples) > 0 {
		if t.Example, err = flow(s.Examples[0]); err != nil {
			return t, err
		}
	}

	s.walk("", nil, func(at string, key, parent *schema) {
		if parent == nil || err != nil {
			return
		}

		k := configKey{Path: at, Type: key.typeText(), Description: key.Description, Limits: strings.Join(key.limits(), "; ")}
		k.Required = slices.Contains(parent.Required, at[strings.LastIndex(at, ".")+1:])
		if k.Description == "" && key.target() != "" {
			k.borrowed = key.target()
			k.Description = firstSentence(c.all[k.borrowed].Description)
		}
		if !key.Default.IsZero() {
			k.Default, err = flow(key.Default)
		}
		t.Keys = append(t.Keys, k)
	})
	return t, err
}

func firstSentence(text string) string {
	if first, _, ok := strings.Cut(oneLine(text), ". "); ok {
		return first + "."
	}
	return text
}

// usesText lists the places where a schema is used. It gives a key's whole path if there is only one, and otherwise the
// type that has the key.
func (c configSchemas) usesText(name string) string {
	var paths, others []string
	for _, u := range c.uses[name] {
		switch path, ok := c.onlyPath(u); {
		case ok:
			paths = append(paths, "`"+path+"`")
		case u.path == "":
			others = append(others, "a form of "+schemaLink(u.owner))
		default:
			others = append(others, "`"+u.path+"` in "+schemaLink(u.owner))
		}
	}

	places := append(paths, others...)
	if len(places) > maxUses {
		places = append(places[:maxUses-1], fmt.Sprintf("in %d other places", len(places)-maxUses+1))
	}
	return series(places, "and")
}

// onlyPath returns the path of a use from the top of the document. It reports false if there are several.
func (c configSchemas) onlyPath(u use) (string, bool) {
	if u.owner == rootSchema {
		return u.path, true
	}
	if len(c.uses[u.owner]) != 1 {
		return "", false
	}

	outer, ok := c.onlyPath(c.uses[u.owner][0])
	return joinPath(outer, u.path), ok
}
