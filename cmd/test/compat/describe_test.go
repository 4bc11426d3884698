package compat

import (
	"fmt"
	"go/types"
	"strings"
)

// An apiList maps a declaration, such as "func NewClient" or "field Config.Pools", to its type.
type apiList map[string]string

// A describer writes types in a form that renames do not change.
type describer struct {
	// names has the name under which each of the package's defined types was released.
	names map[*types.TypeName]string
	// implied also lists the weaker forms of a member: a value method as a
	// pointer method, and a direct field as a promoted one.
	implied bool
}

// describe lists the exported API of pkg. If released is not nil, the result
// is for comparison with it: a type that a released name now refers to through
// an alias is written under that released name.
func describe(pkg *types.Package, released apiList) apiList {
	d := describer{names: map[*types.TypeName]string{}, implied: released != nil}
	for _, name := range pkg.Scope().Names() {
		obj, ok := pkg.Scope().Lookup(name).(*types.TypeName)
		if !ok || !obj.Exported() {
			continue
		}

		defined := !obj.IsAlias()
		if released != nil {
			_, defined = released["type "+name]
		}
		if named, ok := types.Unalias(obj.Type()).(*types.Named); ok && defined {
			d.names[named.Obj()] = apiPath + "." + name
		}
	}

	list := apiList{}
	for _, name := range pkg.Scope().Names() {
		obj := pkg.Scope().Lookup(name)
		if !obj.Exported() {
			continue
		}

		switch obj := obj.(type) {
		case *types.Const:
			list["const "+name] = d.format(obj.Type())
		case *types.Var:
			list["var "+name] = d.format(obj.Type())
		case *types.Func:
			list["func "+name] = d.format(obj.Type())
		case *types.TypeName:
			if named, ok := types.Unalias(obj.Type()).(*types.Named); ok && d.names[named.Obj()] == apiPath+"."+name {
				d.addType(list, obj)
			} else {
				list["alias "+name] = d.format(obj.Type())
			}
		}
	}
	return list
}

// addType lists a defined type with its fields and methods.
func (d describer) addType(list apiList, obj *types.TypeName) {
	name, typ := obj.Name(), types.Unalias(obj.Type())
	params := d.formatTypeParams(obj.Type().(interface{ TypeParams() *types.TypeParamList }).TypeParams())
	switch u := typ.Underlying().(type) {
	case *types.Struct:
		list["type "+name] = params + "struct"
		if params == "" && types.Comparable(typ) {
			list["operator "+name] = "=="
		}

		for _, field := range fieldNames(u, map[*types.Struct]bool{}) {
			found, index, _ := types.LookupFieldOrMethod(typ, true, nil, field)
			if v, ok := found.(*types.Var); ok {
				if len(index) == 1 { // only these can be set in a composite literal
					list["field "+name+"."+field] = d.format(v.Type())
				}
				if len(index) > 1 || d.implied {
					list["promoted "+name+"."+field] = d.format(v.Type())
				}
			}
		}
	case *types.Interface:
		list["type "+name] = params + "interface"
	default:
		list["type "+name] = params + d.format(u)
	}

	byValue := types.NewMethodSet(typ)
	for m := range byValue.Methods() {
		if m.Obj().Exported() {
			list["method "+name+"."+m.Obj().Name()] = d.format(m.Type())
		}
	}

	for m := range types.NewMethodSet(types.NewPointer(typ)).Methods() {
		if m.Obj().Exported() && (d.implied || byValue.Lookup(nil, m.Obj().Name()) == nil) {
			list["method (*"+name+")."+m.Obj().Name()] = d.format(m.Type())
		}
	}
}

// fieldNames returns the names of the exported fields of s and of the structs that it embeds.
func fieldNames(s *types.Struct, seen map[*types.Struct]bool) (names []string) {
	seen[s] = true
	for f := range s.Fields() {
		if f.Exported() {
			names = append(names, f.Name())
		}

		typ := f.Type()
		if p, ok := typ.Underlying().(*types.Pointer); ok {
			typ = p.Elem()
		}
		if inner, ok := typ.Underlying().(*types.Struct); ok && f.Embedded() && !seen[inner] {
			names = append(names, fieldNames(inner, seen)...)
		}
	}

	return names
}

// format writes typ without aliases and without the names of parameters.
func (d describer) format(typ types.Type) string {
	var parts []string
	switch t := types.Unalias(typ).(type) {
	case *types.Basic:
		return types.Typ[t.Kind()].String() // byte as uint8
	case *types.Pointer:
		return "*" + d.format(t.Elem())
	case *types.Slice:
		return "[]" + d.format(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), d.format(t.Elem()))
	case *types.Map:
		return "map[" + d.format(t.Key()) + "]" + d.format(t.Elem())
	case *types.Chan:
		return [...]string{types.SendRecv: "chan ", types.SendOnly: "chan<- ", types.RecvOnly: "<-chan "}[t.Dir()] + d.format(t.Elem())
	case *types.TypeParam:
		return fmt.Sprintf("T%d", t.Index())
	case *types.Tuple:
		for v := range t.Variables() {
			parts = append(parts, d.format(v.Type()))
		}
		return strings.Join(parts, ", ")
	case *types.Signature:
		params := d.format(t.Params())
		if t.Variadic() {
			params += "..."
		}
		return strings.TrimSuffix("func"+d.formatTypeParams(t.TypeParams())+"("+params+") ("+d.format(t.Results())+")", " ()")
	case *types.Struct:
		for i := range t.NumFields() {
			if f := t.Field(i); f.Exported() { // tags are part of an unnamed struct's identity
				parts = append(parts, strings.TrimSpace(f.Name()+" "+d.format(f.Type())+" "+t.Tag(i)))
			}
		}
		return "struct{" + strings.Join(parts, "; ") + "}"
	case *types.Interface:
		for m := range t.ExplicitMethods() {
			if m.Exported() {
				parts = append(parts, m.Name()+" "+d.format(m.Type()))
			}
		}
		for e := range t.EmbeddedTypes() {
			parts = append(parts, d.format(e))
		}
		return "interface{" + strings.Join(parts, "; ") + "}"
	case *types.Union:
		for term := range t.Terms() {
			text := d.format(term.Type())
			if term.Tilde() {
				text = "~" + text
			}
			parts = append(parts, text)
		}
		return strings.Join(parts, " | ")
	case *types.Named:
		name, ok := d.names[t.Obj()]
		if pkg := t.Obj().Pkg(); !ok && pkg != nil && strings.HasPrefix(pkg.Path(), module) {
			name = "_" // callers could not name this type, so it may be renamed
		} else if !ok {
			name, _, _ = strings.Cut(t.String(), "[")
		}
		if name == "encoding/json/jsontext.Value" {
			name = "encoding/json.RawMessage" // its alias since Go 1.27
		}

		for arg := range t.TypeArgs().Types() {
			parts = append(parts, d.format(arg))
		}

		if parts != nil {
			name += "[" + strings.Join(parts, ", ") + "]"
		}
		return name
	}
	panic(fmt.Sprintf("unexpected type %T", typ))
}

func (d describer) formatTypeParams(params *types.TypeParamList) string {
	if params.Len() == 0 {
		return ""
	}
	var constraints []string
	for p := range params.TypeParams() {
		constraints = append(constraints, d.format(p.Constraint()))
	}
	return "[" + strings.Join(constraints, ", ") + "]"
}
