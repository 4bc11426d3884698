package api

import (
	"encoding/json"
)

// plainSafetyRule is a SafetyRule without its JSON methods.
type plainSafetyRule SafetyRule

// MarshalJSON encodes r, with AtLeastHealthy as atLeast.healthy.
func (r SafetyRule) MarshalJSON() ([]byte, error) {
	if !r.AtLeastHealthy {
		return json.Marshal(plainSafetyRule(r))
	}

	data, err := json.Marshal(r.AtLeast)
	if err != nil {
		return nil, err
	}

	atLeast := map[string]json.RawMessage{"healthy": json.RawMessage("true")}
	if err := json.Unmarshal(data, &atLeast); err != nil {
		return nil, err
	}

	return json.Marshal(struct {
		plainSafetyRule
		AtLeast map[string]json.RawMessage `json:"atLeast"`
	}{plainSafetyRule(r), atLeast})
}

// UnmarshalJSON decodes a rule, and stores atLeast.healthy in AtLeastHealthy.
func (r *SafetyRule) UnmarshalJSON(data []byte) error {
	if err := json.Unmarshal(data, (*plainSafetyRule)(r)); err != nil {
		return err
	}
	var extra struct{ AtLeast struct{ Healthy *bool } }
	extra.AtLeast.Healthy = &r.AtLeastHealthy
	return json.Unmarshal(data, &extra)
}
