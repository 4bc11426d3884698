package document

import (
	"encoding"
	"fmt"
	"net/netip"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

var (
	wholeNumber = regexp.MustCompile(`^-?(0|[1-9][0-9]*)$`)
	jsonNumber  = regexp.MustCompile(`^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][+-]?[0-9]+)?$`)
)

// decodeText decodes a scalar into an encoding.TextUnmarshaler. An unquoted number is allowed for a type that is not a
// string, such as a duration or a TTL.
func (d *decoder) decodeText(n *yaml.Node, at string, v reflect.Value) {
	switch {
	case n.Kind != yaml.ScalarNode:
		d.addProblem(n, at, "expected a single value, not %s%s", describeNode(n), listAdvice(n, at))
		return
	case n.Tag == "!!bool", v.Kind() == reflect.String && isNumber(n):
		d.addProblem(n, at, "%s is not text; put it in quotes: %q", describeNode(n), n.Value)
		return
	case n.Tag == "!!int" && !wholeNumber.MatchString(n.Value):
		d.addProblem(n, at, "%s is not written as a plain decimal number", clip(n.Value))
		return
	case n.Value == "":
		d.addProblem(n, at, "the text is empty; give a value or remove the key")
		return
	}

	if err := v.Addr().Interface().(encoding.TextUnmarshaler).UnmarshalText([]byte(n.Value)); err != nil {
		if v.Type() != reflect.TypeFor[netip.Addr]() {
			d.addProblem(n, at, "%v", err)
			return
		}
		before := len(d.problems)
		d.addProblem(n, at, "%s", policy.AddressMistake(fmt.Sprintf("%.300s", n.Value), endpointAddress.MatchString(at)))
		if len(d.problems) > before {
			d.problems[before].Code = message.BadAddress
		}
	}
}

// These match the pointers of values in a document, and in a request for one object.
var (
	endpointAddress = regexp.MustCompile(`/endpoints/\d+/address(es/\d+)?$`)
	serviceName     = regexp.MustCompile(`/(services/\d+|service)/name$`)
)

// listAdvice names the key that takes a list, if n is a list under a key that takes one value.
func listAdvice(n *yaml.Node, at string) string {
	switch {
	case n.Kind != yaml.SequenceNode:
	case serviceName.MatchString(at):
		return "; for several, use names"
	case endpointAddress.MatchString(at) && strings.HasSuffix(at, "/address"):
		return "; for several, use addresses"
	}
	return ""
}

// withLiteralAsText returns a mapping in which the value of key is text, if it is a JSON number, boolean or null.
func withLiteralAsText(n *yaml.Node, key string) *yaml.Node {
	for i := 0; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
		value := *n.Content[i+1]
		switch {
		case n.Content[i].Value != key:
			continue
		case value.Tag == "!!bool":
			value.Value = strings.ToLower(value.Value)
		case isNull(&value) && value.Value != "":
			value.Value = "null"
		case !isNumber(&value) || !jsonNumber.MatchString(value.Value):
			continue
		}

		mapping := *n // an alias may share n
		mapping.Content = slices.Clone(n.Content)
		value.Tag, mapping.Content[i+1] = "!!str", &value
		return &mapping
	}

	return n
}

// isNumber reports whether n is a YAML integer or float.
func isNumber(n *yaml.Node) bool { return n.Tag == "!!int" || n.Tag == "!!float" }

// decodeScalar decodes a bool, a number or a string.
func (d *decoder) decodeScalar(n *yaml.Node, at string, v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		if n.Tag != "!!bool" {
			d.addProblem(n, at, "expected true or false, not %s%s", describeNode(n), unquoteAdvice(n, n.Value == "true" || n.Value == "false"))
			return
		}
		v.SetBool(strings.EqualFold(n.Value, "true"))
	case reflect.String:
		switch {
		case n.Kind != yaml.ScalarNode:
			d.addProblem(n, at, "expected text, not %s", describeNode(n))
		case n.Tag != "!!str" && n.Tag != "!!timestamp":
			d.addProblem(n, at, "%s is not text; put it in quotes: %q", describeNode(n), n.Value)
		default:
			v.SetString(n.Value)
		}
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		d.decodeInteger(n, at, v.Type().Bits(), func(s string, bits int) error {
			i, err := strconv.ParseInt(s, 10, bits)
			v.SetInt(i)
			return err
		})
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		d.decodeInteger(n, at, v.Type().Bits(), func(s string, bits int) error {
			i, err := strconv.ParseUint(s, 10, bits)
			v.SetUint(i)
			return err
		})
	case reflect.Float32, reflect.Float64:
		d.decodeFloat(n, at, v)
	default:
		d.addProblem(n, at, "this is a bug in Meridian, not in your document: it cannot read a value into the Go type %s", v.Type())
	}
}

// decodeInteger decodes a decimal integer. It rejects 0x10, 010, 1_000 and 0o17, on which YAML versions disagree.
func (d *decoder) decodeInteger(n *yaml.Node, at string, bits int, set func(string, int) error) {
	switch {
	case !isNumber(n):
		d.addProblem(n, at, "expected a whole number, not %s%s", describeNode(n), unquoteAdvice(n, wholeNumber.MatchString(n.Value)))
	case !wholeNumber.MatchString(n.Value):
		d.addProblem(n, at, "expected a whole decimal number (such as 10), not %s", clip(n.Value))
	default:
		if err := set(n.Value, bits); err != nil {
			d.addProblem(n, at, "the number %s is out of range", clip(n.Value))
		}
	}
}

func (d *decoder) decodeFloat(n *yaml.Node, at string, v reflect.Value) {
	if !isNumber(n) || !jsonNumber.MatchString(n.Value) {
		d.addProblem(n, at, "expected a decimal number (such as 50.11), not %s%s", describeNode(n), unquoteAdvice(n, jsonNumber.MatchString(n.Value)))
		return
	}

	f, err := strconv.ParseFloat(n.Value, v.Type().Bits())
	if err != nil {
		d.addProblem(n, at, "the number %s is out of range", clip(n.Value))
		return
	}
	v.SetFloat(f)
}

// unquoteAdvice returns the advice to remove the quotes, if n is quoted and would otherwise be right.
func unquoteAdvice(n *yaml.Node, right bool) string {
	if right && n.Style&(yaml.DoubleQuotedStyle|yaml.SingleQuotedStyle) != 0 {
		return "; remove the quotes"
	}
	return ""
}

// describeNode describes a node's type and value, for a message.
func describeNode(n *yaml.Node) string {
	switch {
	case n.Kind == yaml.MappingNode && len(n.Content) == 2 && n.Content[0].Kind == yaml.SequenceNode: // as YAML reads [::1]:53
		return "an address in brackets without quotes"
	case n.Kind == yaml.MappingNode:
		return "a mapping"
	case n.Kind == yaml.SequenceNode:
		return "a list"
	case n.Tag == "!!null":
		return "nothing"
	case n.Tag == "!!bool":
		return "the boolean " + n.Value
	case isNumber(n):
		return "the number " + clip(n.Value)
	}

	return fmt.Sprintf("the text %q", clip(n.Value))
}

// clip shortens a value for a message.
func clip(s string) string {
	const most = 60
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most], "") + "..."
}
