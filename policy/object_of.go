package policy

import (
	"cmp"
	"encoding/json"
	"iter"
	"slices"
	"strings"
)

// objects is what one can do with the objects of a kind. Those that come from a State are copies; those of a Config are
// its own.
type objects interface {
	// New is an empty object, to be read into.
	New() any
	// NameOf is what an object goes by.
	NameOf(object any) string
	// Plain turns a name as somebody typed it into the one that State has.
	Plain(name string) string

	// In goes through the objects of a configuration, with their names.
	In(c *Config) iter.Seq2[string, any]
	Names(c *Config) []string
	Add(c *Config, object any)
	// Remove takes the objects of a name out, and says whether there were any.
	Remove(c *Config, name string) bool
	// Sort puts the objects in order of their names.
	Sort(c *Config)

	Get(s *State, name string) (object any, revision uint64, ok bool)
	Set(s *State, name string, object any, revision uint64)
	// Create is Set for a new object. It does nothing, and returns false, if the name is taken or the object has no JSON.
	Create(s *State, name string, object any, revision uint64) bool
	// JSON is an object's encoding, or nil if there is no such object.
	JSON(s *State, name string) json.RawMessage
	Delete(s *State, name string)
	// Keys are the names of the objects in a state, in order.
	Keys(s *State) iter.Seq[string]
	Len(s *State) int
	// Touched are the names of the objects that may differ between two states, in order.
	Touched(before, after *State) []string
	// Take gives a state the objects of another.
	Take(to, from *State)

	table() Table
	show(s *State, c *Config)
}

// objectsOf is how the objects of a type are kept.
type objectsOf[T any] struct {
	rows  table[Object[T]]
	list  func(*Config) *[]T
	name  func(*T) string
	plain func(string) string // nil: names are as they are typed
}

// called makes the kind, from its name in words. Feature is the level that it came with.
func (o objectsOf[T]) called(one, many string, feature int) ObjectKind {
	return ObjectKind{
		Name: joined(one), List: joined(many), ID: strings.ReplaceAll(one, " ", "-"), Path: strings.ReplaceAll(many, " ", "-"), Text: one,
		Feature: feature, objects: o,
	}
}

// joined is "safetyRule" for "safety rule".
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
	text, _ := json.Marshal(&v.Spec) // it was encoded for its hash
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

// show puts the objects of a state into a configuration, in order of their names.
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
