// Package secrets defines stored credentials and the references to them in the configuration. It never sees a value in
// clear text, and does no encryption. Start reading at [Secret].
package secrets

// Ref refers by name to a secret that the cluster stores encrypted. A document never holds the value.
type Ref struct {
	Secret string `json:"secret"`
}

// Secret is a stored credential. The node that receives it seals it, and only nodes that use it unseal it. The state
// machine never does.
type Secret struct {
	Name   string `json:"name"`
	Sealed []byte `json:"sealed"` // nonce and XChaCha20-Poly1305 ciphertext under the cluster's key, with the name as associated data
	// Binding limits its uses; nil means no limit. From feature.Grants. It is never modified, only replaced.
	Binding *Binding `json:"binding,omitempty"`
}

// Binding limits how a secret may be used. An empty list sets no limit.
type Binding struct {
	Uses         []string `json:"uses,omitempty"`
	Destinations []string `json:"destinations,omitempty"` // networks, hosts or URLs
}
