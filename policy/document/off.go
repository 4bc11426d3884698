package document

import (
	"reflect"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/policy/base/jsonform"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// switchable is the destination of a setting that takes a value or "off".
type switchable struct {
	value   reflect.Value
	off     *bool
	example string
}

// decodeMonitor is like decodeStruct for a monitor.
func (d *decoder) decodeMonitor(n *yaml.Node, at string, v reflect.Value, depth int) {
	m, fields := v.Addr().Interface().(*monitor.Monitor), d.fields(v.Type())
	d.decodeFields(n, at, fields, depth, func(i int) reflect.Value {
		dest := fields[i].in(v)
		switch fields[i].name {
		case "confirm":
			return reflect.ValueOf(switchable{dest, &m.ConfirmOff, "1s"})
		case "maxFailureRate":
			return reflect.ValueOf(switchable{dest, &m.MaxFailureRateOff, "20%"})
		}
		return dest
	})
}

// decodeSwitchable decodes a setting that can be switched off.
func (d *decoder) decodeSwitchable(n, key *yaml.Node, at string, s switchable, depth int) {
	*s.off = n.Kind == yaml.ScalarNode && jsonform.IsOff(n.Value)
	switch {
	case *s.off:
		s.value.SetZero()
	case n.Kind == yaml.ScalarNode && isYAML11Keyword(n.Value) && !isNull(n):
		d.addProblem(n, at, "expected a value such as %s, or off, not %s", s.example, describeNode(n))
	default:
		d.decodeValue(n, key, at, s.value, depth)
	}
}
