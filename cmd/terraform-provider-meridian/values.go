package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/big"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
)

// attributeFor returns the schema of a top-level field.
//
// Everything that contains an object is dynamic. Terraform has neither recursive types nor unions, and it silently
// drops a misspelled attribute from an object of a fixed type, whereas Shape.ToAPI reports it.
func attributeFor(f tfconfig.Field) schema.Attribute {
	isText := func(s *tfconfig.Shape) bool { return s != nil && s.IsScalar() && s.String }
	switch s := f.Shape; {
	case isText(s): // Terraform converts the number in a value such as a duration
		return schema.StringAttribute{Required: f.Required, Optional: !f.Required, Description: f.Description}
	case s.IsScalar() && s.Number:
		return schema.NumberAttribute{Required: f.Required, Optional: !f.Required, Description: f.Description}
	case s.IsScalar() && s.Bool:
		return schema.BoolAttribute{Required: f.Required, Optional: !f.Required, Description: f.Description}
	case isText(s.ListItems) && !s.String && !s.Object:
		return schema.ListAttribute{ElementType: types.StringType, Required: f.Required, Optional: !f.Required, Description: f.Description}
	case isText(s.MapEntries):
		return schema.MapAttribute{ElementType: types.StringType, Required: f.Required, Optional: !f.Required, Description: f.Description}
	}

	return schema.DynamicAttribute{Required: f.Required, Optional: !f.Required, Description: f.Description}
}

// attributes holds the top-level values of a configuration, plan or state. It is nil if there is none.
type attributes map[string]tftypes.Value

func attributesOf(object tftypes.Value) attributes {
	var m map[string]tftypes.Value
	if object.IsNull() || object.As(&m) != nil {
		return nil
	}
	return maps.Clone(m)
}

// text returns a string attribute, or "" if it is null or unknown.
func (a attributes) text(name string) string {
	s, _ := plain(a[name]).(string)
	return s
}

// flag reports whether a bool attribute is true.
func (a attributes) flag(name string) bool { return plain(a[name]) == true }

// setText sets a string attribute. An empty string is stored as null.
func (a attributes) setText(name, text string) {
	a[name] = tftypes.NewValue(tftypes.String, nil)
	if text != "" {
		a[name] = tftypes.NewValue(tftypes.String, text)
	}
}

// setUnknown marks a string attribute as known only after the apply.
func (a attributes) setUnknown(name string) {
	a[name] = tftypes.NewValue(tftypes.String, tftypes.UnknownValue)
}

// plain converts a Terraform value to the form that package tfconfig uses.
func plain(v tftypes.Value) any {
	switch {
	case v.Type() == nil || v.IsNull():
		return nil
	case !v.IsKnown():
		return tfconfig.Unknown{}
	}

	var (
		text    string
		number  big.Float
		flag    bool
		items   []tftypes.Value
		members map[string]tftypes.Value
	)

	switch {
	case v.As(&text) == nil:
		return text
	case v.As(&flag) == nil:
		return flag
	case v.As(&number) == nil:
		if number.IsInf() {
			return number.String() // not a JSON number
		}
		return json.Number(number.Text('f', -1))
	case v.As(&items) == nil:
		list := make([]any, len(items))
		for i, item := range items {
			list[i] = plain(item)
		}
		return list
	}

	_ = v.As(&members) // nothing else is left
	o := tfconfig.Object{}
	for name, member := range members {
		o[name] = plain(member)
	}
	return o
}

// typed is the inverse of plain. Where t is dynamic, the value gets the type that it would have as a literal in HCL.
func typed(t tftypes.Type, v any) tftypes.Value {
	switch v := v.(type) {
	case nil:
		return tftypes.NewValue(t, nil)
	case []any:
		list, isList := t.(tftypes.List)
		if !isList {
			list.ElementType = tftypes.DynamicPseudoType
		}

		items := make([]tftypes.Value, len(v))
		tuple := tftypes.Tuple{ElementTypes: make([]tftypes.Type, len(v))}
		for i := range v {
			items[i] = typed(list.ElementType, v[i])
			tuple.ElementTypes[i] = items[i].Type()
		}

		if isList {
			return tftypes.NewValue(list, items)
		}
		return tftypes.NewValue(tuple, items)
	case tfconfig.Object:
		m, isMap := t.(tftypes.Map)
		if !isMap {
			m.ElementType = tftypes.DynamicPseudoType
		}

		members := map[string]tftypes.Value{}
		object := tftypes.Object{AttributeTypes: map[string]tftypes.Type{}}
		for name := range v {
			members[name] = typed(m.ElementType, v[name])
			object.AttributeTypes[name] = members[name].Type()
		}

		if isMap {
			return tftypes.NewValue(m, members)
		}
		return tftypes.NewValue(object, members)
	case bool:
		return tftypes.NewValue(tftypes.Bool, v)
	case json.Number:
		if n, _, err := big.ParseFloat(string(v), 10, 512, big.ToNearestEven); err == nil && !t.Is(tftypes.String) { // as HCL does
			return tftypes.NewValue(tftypes.Number, n)
		}
	}

	return tftypes.NewValue(tftypes.String, fmt.Sprint(v))
}
