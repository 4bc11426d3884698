package dnszone

// The values of Delegation.State.
const (
	DelegationOK       = "ok"
	DelegationWarnings = "warnings"
	DelegationUnknown  = "unknown" // no server could be queried
)

// Delegation is the result of comparing a zone with its delegation in the parent zone.
type Delegation struct {
	Zone     string            `json:"zone"`
	Parent   string            `json:"parent,omitempty"` // "" for the root, or if unknown
	State    string            `json:"state"`
	Problem  string            `json:"problem,omitempty"` // why the state is unknown
	Wanted   []string          `json:"wanted"`            // the zone's own NS records
	Parents  []ParentServer    `json:"parents"`
	Servers  []DelegatedServer `json:"servers"`
	Warnings []string          `json:"warnings"` // each includes advice
}

// ParentServer is the delegation as returned by one nameserver of the parent zone.
type ParentServer struct {
	Name  string              `json:"name"`
	NS    []string            `json:"ns"`
	Glue  map[string][]string `json:"glue"` // addresses by name
	DS    []string            `json:"ds"`
	Error string              `json:"error,omitempty"`
}

// DelegatedServer is a nameserver to which the parent delegates the zone.
type DelegatedServer struct {
	Name      string   `json:"name"`
	Addresses []string `json:"addresses"`
	Answers   bool     `json:"answers"` // it answers authoritatively for the zone
	Serial    uint32   `json:"serial,omitempty"`
	Error     string   `json:"error,omitempty"`
}
