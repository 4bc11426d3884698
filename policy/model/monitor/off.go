package monitor

import (
	"bytes"
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy/base/jsonform"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// plainMonitor is a Monitor without its JSON methods.
type plainMonitor Monitor

// MarshalJSON encodes the monitor, with "off" as the value of each setting that is switched off.
func (m Monitor) MarshalJSON() ([]byte, error) {
	var v any = (*plainMonitor)(&m)
	if m.ConfirmOff || m.MaxFailureRateOff {
		v = struct {
			*plainMonitor
			Confirm        any `json:"confirm,omitempty"`
			MaxFailureRate any `json:"maxFailureRate,omitempty"`
		}{(*plainMonitor)(&m), valueOrOff(m.Confirm, m.ConfirmOff), valueOrOff(m.MaxFailureRate, m.MaxFailureRateOff)}
	}

	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false) // the caller's encoder decides that
	err := enc.Encode(v)
	return b.Bytes(), err
}

// valueOrOff returns a setting as it is encoded, or nil if it is left out.
func valueOrOff[T comparable](value T, off bool) any {
	var unset T
	switch {
	case value != unset:
		return value
	case off:
		return jsonform.Off
	}
	return nil
}

// UnmarshalJSON decodes the output of MarshalJSON.
func (m *Monitor) UnmarshalJSON(b []byte) error {
	return json.Unmarshal(b, &struct {
		*plainMonitor
		Confirm        switchable[units.Duration] `json:"confirm"`
		MaxFailureRate switchable[*units.Percent] `json:"maxFailureRate"`
	}{
		(*plainMonitor)(m),
		switchable[units.Duration]{&m.Confirm, &m.ConfirmOff},
		switchable[*units.Percent]{&m.MaxFailureRate, &m.MaxFailureRateOff},
	})
}

// switchable points to the two fields of a setting that can be switched off.
type switchable[T any] struct {
	value *T
	off   *bool
}

// UnmarshalJSON sets both fields.
func (s switchable[T]) UnmarshalJSON(b []byte) error {
	*s.value = *new(T)
	*s.off = jsonform.IsOff(string(bytes.Trim(b, `"`)))
	if *s.off {
		return nil
	}
	return json.Unmarshal(b, s.value)
}
