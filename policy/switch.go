package policy

// MaxSwitches is the maximum number of switches.
const MaxSwitches = 1000

// Switch is a named on/off flag that the gate of a safety rule refers to. A switch that was never set is off.
type Switch struct {
	Name   string `json:"name"`
	On     bool   `json:"on,omitempty"`
	Reason string `json:"reason"`
	Actor  string `json:"actor"` // who last set it
	At     int64  `json:"at"`    // state clock when it was last set
}

// Gates returns the sorted names of the safety rules that use the named switch as their gate.
func (s *State) Gates(name string) (rules []string) {
	for rule, o := range s.SafetyRules.All {
		if o.Spec.Gate == name {
			rules = append(rules, rule)
		}
	}
	return rules
}

// MayOverride reports whether an actor may still override safety rules, which needs the admin role.
func (s *State) MayOverride(actor string) bool { return s.hasRole(actor, RoleAdmin) }
