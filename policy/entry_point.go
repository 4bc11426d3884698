package policy

// The keys of State.EntryPoints are one of these prefixes and a name.
const (
	HostEntry = "host/" // the host of a monitor, which leads to a service through CNAME records
	ZoneEntry = "zone/" // a zone with services, which its parent delegates to the nodes
)

// An EntryPoint is a name that has been seen to lead clients to the cluster.
type EntryPoint struct {
	Service     string   `json:"service,omitempty"`     // of a host: the ID of the service that it led to
	Nameservers []string `json:"nameservers,omitempty"` // of a zone: those that its parent listed then

	Elsewhere string `json:"elsewhere,omitempty"` // what the nodes find instead; empty while it leads here
	Since     int64  `json:"since,omitempty"`     // the state clock at which they first did
}
