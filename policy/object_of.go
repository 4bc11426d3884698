package policy

import (
	"cmp"
	"encoding/json"
	"iter"
	"slices"
	"strings"
)

// objectOps is the set of operations on the objects of one kind. Objects from a State are copies; objects from a Config
// point into it.
type objectOps interface {
	// New returns an empty object to decode into.
	New() any
	// NameOf returns the object's name.
	NameOf(object any) string
	// Plain converts a name as typed by a user to its canonical form in State.
	Plain(name string) string

	// In iterates over the names and objects in a configuration.
	In(c *Config) iter.Seq2[string, any]
	Names(c *Config) []string
	Add(c *Config, object any)
	// Remove removes all objects with the name, and reports whether there were any.
	Remove(c *Config, name string) bool
	// Sort sorts the objects by name.
	Sort(c *Config)

	Get(s *State, name string) (object any, revision uint64, ok bool)
	Set(s *State, name string, object any, revision uint64)
	// Create is like Set, for a new object. It does nothing and returns false if the name is taken or the object cannot
	// be encoded.
	Create(s *State, name string, object any, revision uint64) bool
	// JSON returns an object's encoding, or nil if there is no such object.
	JSON(s *State, name string) json.RawMessage
	Delete(s *State, name string)
	// Keys iterates over the names of the objects in a state, in order.
	Keys(s *State) iter.Seq[string]
	Len(s *State) int
	// Touched returns the sorted names of the objects that may differ between two states.
	Touched(before, after *State) []string
	// Take replaces the objects in to with those in from.
	Take(to, from *State)

	table() Table
	copyToConfig(s *State, c *Config)
}

// typedOps implements objectOps for objects of type T.
type typedOps[T any] struct {
	stateTable table[Object[T]]
	list       func(*Config) *[]T
	name       func(*T) string
	canonical  func(string) string // nil if names need no normalization
}

// kind returns the ObjectKind, given its singular and plural names in words and the feature level that introduced it.
func (o typedOps[T]) kind(one, many string, level int) ObjectKind {
	return ObjectKind{
		Name: camelCase(one), List: camelCase(many), ID: strings.ReplaceAll(one, " ", "-"), Path: strings.ReplaceAll(many, " ", "-"), Text: one,
		Feature: level, objectOps: o,
	}
}

// camelCase converts "safety rule" to "safetyRule".
func camelCase(words string) string {
	list := strings.Fields(words)
	for i := range list[1:] {
		list[i+1] = strings.ToUpper(list[i+1][:1]) + list[i+1][1:]
	}
	return strings.Join(list, "")
}

func (o typedOps[T]) New() any { return new(T) }

func (o typedOps[T]) NameOf(object any) string { return o.name(object.(*T)) }

func (o typedOps[T]) Plain(name string) string {
	if o.canonical == nil {
		return name
	}
	return o.canonical(name)
}

func (o typedOps[T]) In(c *Config) iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		list := *o.list(c)
		for i := range list {
			if !yield(o.name(&list[i]), &list[i]) {
				return
			}
		}
	}
}

func (o typedOps[T]) Names(c *Config) []string {
	list := *o.list(c)
	names := make([]string, len(list))
	for i := range list {
		names[i] = o.name(&list[i])
	}
	return names
}

func (o typedOps[T]) Add(c *Config, object any) { *o.list(c) = append(*o.list(c), *object.(*T)) }

func (o typedOps[T]) Remove(c *Config, name string) bool {
	before := len(*o.list(c))
	*o.list(c) = slices.DeleteFunc(*o.list(c), func(v T) bool { return o.name(&v) == name })
	return len(*o.list(c)) < before
}

func (o typedOps[T]) Sort(c *Config) {
	slices.SortStableFunc(*o.list(c), func(a, b T) int { return cmp.Compare(o.name(&a), o.name(&b)) })
}

func (o typedOps[T]) tree(s *State) *Tree[Object[T]] { return *o.stateTable.tree(s) }

func (o typedOps[T]) Get(s *State, name string) (any, uint64, bool) {
	v, ok := o.tree(s).Get(name)
	if !ok {
		return nil, 0, false
	}
	return &v.Spec, v.Rev, true
}

func (o typedOps[T]) Set(s *State, name string, object any, revision uint64) {
	o.tree(s).Set(name, Object[T]{Rev: revision, Spec: *object.(*T)})
}

func (o typedOps[T]) Create(s *State, name string, object any, revision uint64) bool {
	if o.tree(s).Has(name) {
		return false
	}
	v := o.tree(s).Prepare(Object[T]{Rev: revision, Spec: *object.(*T)})
	text, err := json.Marshal(v)
	if err == nil {
		o.tree(s).SetPrepared(name, v, hashBytes(name, text))
	}
	return err == nil
}

func (o typedOps[T]) JSON(s *State, name string) json.RawMessage {
	v := o.tree(s).Ref(name)
	if v == nil {
		return nil
	}
	text, _ := json.Marshal(&v.Spec) // cannot fail: it was already encoded for its hash
	return text
}

func (o typedOps[T]) Delete(s *State, name string) { o.tree(s).Delete(name) }

func (o typedOps[T]) Keys(s *State) iter.Seq[string] {
	return func(yield func(string) bool) {
		o.tree(s).All(func(key string, _ Object[T]) bool { return yield(key) })
	}
}

func (o typedOps[T]) Len(s *State) int { return o.tree(s).Len() }

func (o typedOps[T]) Touched(before, after *State) []string {
	return o.tree(after).Touched(o.tree(before))
}

func (o typedOps[T]) Take(to, from *State) { *o.stateTable.tree(to) = o.tree(from) }

func (o typedOps[T]) table() Table { return o.stateTable }

// copyToConfig sets the configuration's list to the state's objects, sorted by name.
func (o typedOps[T]) copyToConfig(s *State, c *Config) {
	if o.tree(s).Len() == 0 {
		return
	}
	list := make([]T, 0, o.tree(s).Len())
	for _, v := range o.tree(s).All {
		list = append(list, v.Spec)
	}
	*o.list(c) = list
}
