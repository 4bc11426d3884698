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
type objects interface {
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
	show(s *State, c *Config)
}

// typedOps implements objectOps for objects of type T.
type objectsOf[T any] struct {
	rows  table[Object[T]]
	list  func(*Config) *[]T
	name  func(*T) string
	plain func(string) string // nil if names need no normalization
}

// kind returns the ObjectKind, given its singular and plural names in words and the feature level that introduced it.
func (o objectsOf[T]) called(one, many string, feature int) ObjectKind {
	return ObjectKind{
		Name: joined(one), List: joined(many), ID: strings.ReplaceAll(one, " ", "-"), Path: strings.ReplaceAll(many, " ", "-"), Text: one,
		Feature: feature, objects: o,
	}
}

// camelCase converts "safety rule" to "safetyRule".
func joined(words string) string {
	list := strings.Fields(words)
	for i := range list[1:] {
		list[i+1] = strings.ToUpper(list[i+1][:1]) + list[i+1][1:]
	}
	return strings.Join(list, "")
}

func (o objectsOf[T]) New() any { return new(T) }

func (o objectsOf[T]) NameOf(object any) string { return o.name(object.(*T)) }

func (o objectsOf[T]) Plain(name string) string {
	if o.plain == nil {
		return name
	}
	return o.plain(name)
}

func (o objectsOf[T]) In(c *Config) iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		list := *o.list(c)
		for i := range list {
			if !yield(o.name(&list[i]), &list[i]) {
				return
			}
		}
	}
}

func (o objectsOf[T]) Names(c *Config) []string {
	list := *o.list(c)
	names := make([]string, len(list))
	for i := range list {
		names[i] = o.name(&list[i])
	}
	return names
}

func (o objectsOf[T]) Add(c *Config, object any) { *o.list(c) = append(*o.list(c), *object.(*T)) }

func (o objectsOf[T]) Remove(c *Config, name string) bool {
	before := len(*o.list(c))
	*o.list(c) = slices.DeleteFunc(*o.list(c), func(v T) bool { return o.name(&v) == name })
	return len(*o.list(c)) < before
}

func (o objectsOf[T]) Sort(c *Config) {
	slices.SortStableFunc(*o.list(c), func(a, b T) int { return cmp.Compare(o.name(&a), o.name(&b)) })
}

func (o objectsOf[T]) tree(s *State) *Tree[Object[T]] { return *o.rows.tree(s) }

func (o objectsOf[T]) Get(s *State, name string) (any, uint64, bool) {
	v, ok := o.tree(s).Get(name)
	if !ok {
		return nil, 0, false
	}
	return &v.Spec, v.Rev, true
}

func (o objectsOf[T]) Set(s *State, name string, object any, revision uint64) {
	o.tree(s).Set(name, Object[T]{Rev: revision, Spec: *object.(*T)})
}

func (o objectsOf[T]) Create(s *State, name string, object any, revision uint64) bool {
	if o.tree(s).Has(name) {
		return false
	}
	v := o.tree(s).kept(Object[T]{Rev: revision, Spec: *object.(*T)})
	text, err := json.Marshal(v)
	if err == nil {
		o.tree(s).set(name, v, hashBytes(name, text))
	}
	return err == nil
}

func (o objectsOf[T]) JSON(s *State, name string) json.RawMessage {
	v := o.tree(s).Ref(name)
	if v == nil {
		return nil
	}
	text, _ := json.Marshal(&v.Spec) // cannot fail: it was already encoded for its hash
	return text
}

func (o objectsOf[T]) Delete(s *State, name string) { o.tree(s).Delete(name) }

func (o objectsOf[T]) Keys(s *State) iter.Seq[string] {
	return func(yield func(string) bool) {
		o.tree(s).All(func(key string, _ Object[T]) bool { return yield(key) })
	}
}

func (o objectsOf[T]) Len(s *State) int { return o.tree(s).Len() }

func (o objectsOf[T]) Touched(before, after *State) []string {
	return o.tree(after).Touched(o.tree(before))
}

func (o objectsOf[T]) Take(to, from *State) { *o.rows.tree(to) = o.tree(from) }

func (o objectsOf[T]) table() Table { return o.rows }

// copyToConfig sets the configuration's list to the state's objects, sorted by name.
func (o objectsOf[T]) show(s *State, c *Config) {
	if o.tree(s).Len() == 0 {
		return
	}
	list := make([]T, 0, o.tree(s).Len())
	for _, v := range o.tree(s).All {
		list = append(list, v.Spec)
	}
	*o.list(c) = list
}
