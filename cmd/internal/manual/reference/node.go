package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"io/fs"
	"reflect"
	"regexp"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
)

// nodeKey is a key of node.yaml that is not a section.
type nodeKey struct {
	Path     string // such as "dns.tcp.maxConns"
	Text     string
	Default  string // as YAML, or empty if there is none
	Required bool
}

func (k nodeKey) id() string { return k.Path }

// readNode returns the keys of node.yaml in the order of their structs.
func readNode(repo fs.FS) ([]entry, error) {
	keys, err := nodeKeys(repo, reflect.TypeFor[node.Config](), "")
	return asEntries(keys), err
}

// nodeKeys returns the keys of a section and of the sections in it.
func nodeKeys(repo fs.FS, section reflect.Type, prefix string) (keys []nodeKey, err error) {
	comments, err := fieldComments(repo, section)
	if err != nil {
		return nil, err
	}

	for field := range section.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name == "-" || !field.IsExported() {
			continue
		}

		t := field.Type
		if t.Kind() == reflect.Pointer {
			t = t.Elem()
		}

		if t.Kind() == reflect.Struct {
			nested, err := nodeKeys(repo, t, prefix+name+".")
			if err != nil {
				return nil, err
			}
			keys = append(keys, nested...)
			continue
		}

		text, err := sentence(field.Name, comments[field.Name])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", section, err)
		}
		keys = append(keys, newNodeKey(prefix+name, text, t))
	}
	return keys, nil
}

// statedDefault matches the end of a comment that gives a default. TestNodeDefaultsAreReal checks the value.
var statedDefault = regexp.MustCompile(" Default `([^`]+)`\\.$")

// newNodeKey returns a key, with what the last sentence of its comment says about leaving it out.
func newNodeKey(path, text string, t reflect.Type) nodeKey {
	key := nodeKey{Path: path}
	key.Text, key.Required = strings.CutSuffix(text, " Required.")

	if m := statedDefault.FindStringSubmatch(text); m != nil {
		key.Text, key.Default = strings.TrimSuffix(text, m[0]), m[1]
	} else if t.Kind() == reflect.Bool && !key.Required {
		key.Default = "false"
	}
	return key
}

// fieldComments returns the doc comments of a struct's fields, by name.
func fieldComments(repo fs.FS, t reflect.Type) (map[string]string, error) {
	p, err := parsePackage(repo, strings.TrimPrefix(t.PkgPath(), module))
	if err != nil {
		return nil, err
	}

	comments := map[string]string{}
	p.eachSpec(token.TYPE, func(_ *ast.GenDecl, spec ast.Spec) {
		s := spec.(*ast.TypeSpec)
		if body, ok := s.Type.(*ast.StructType); ok && s.Name.Name == t.Name() {
			for _, field := range body.Fields.List {
				for _, name := range field.Names {
					comments[name.Name] = field.Doc.Text()
				}
			}
		}
	})
	return comments, nil
}
