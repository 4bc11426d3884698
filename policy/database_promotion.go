package policy

// A Promotion is a change of a pool's primary that a node followed while no verdict could reach it.
type Promotion struct {
	Pool     string            `json:"pool"`
	Endpoint string            `json:"endpoint"` // name of the new primary
	Standing ReplicationStatus `json:"standing"` // of the new primary
	Replaces int64             `json:"replaces"` // Since of the replicated primary
}

// After returns the record of a primary once the promotion has replaced it, at state clock now.
func (p Promotion) After(was Primary, now int64) Primary {
	next := Primary{Endpoint: was.Endpoint, Before: was.Before, Lost: was.Lost}
	next.accept(claimant{name: p.Endpoint, ReplicationStatus: p.Standing}, now)
	next.BeforeStale = next.Before != ""
	return next
}
