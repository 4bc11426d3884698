package policy

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Cluster holds the cluster's identity, written at bootstrap, and its cluster-wide keys and login settings.
type Cluster struct {
	ID    string `json:"id"`              // random, checked on every connection between nodes
	CA    []byte `json:"ca,omitempty"`    // certificate of the cluster's authority, DER
	CAKey []byte `json:"caKey,omitempty"` // its private key, sealed like a Secret named "cluster-ca"
	// JoinKeys holds sealed verifiers of the tokens that a joining node may use, by token ID.
	JoinKeys map[string][]byte `json:"joinKeys,omitempty"`
	// Cookies holds the DNS cookie keys, and is nil before the first. It is never modified, only replaced.
	Cookies *Cookies `json:"cookies,omitempty"`
	// OIDC holds the OpenID Connect settings, and is nil if there are none. It is never modified, only replaced.
	OIDC *OIDC `json:"oidc,omitempty"`
	// Geolocation is the built-in data that was selected at bootstrap or by Config.Geolocation. It is "" in a cluster
	// from before feature.Subdivisions that has not switched; see [State.Geolocation].
	Geolocation string `json:"geolocation,omitempty"`
	// SchedulesPaused is set by restoring another cluster's backup, and keeps scheduled drills from starting. It needs
	// feature.Bypasses.
	SchedulesPaused bool `json:"schedulesPaused,omitempty"`
	// Raised is the latest rise of the feature level to feature.SafeDefaults or above, which can lower TTLs without an edit.
	Raised LevelRise `json:"raised,omitzero"`

	// The following fields need feature.MemberKeys. Their contents are never modified, only replaced.

	// MemberKeys holds the keys of the members, and of the nodes that may rejoin after a recovery, by member ID.
	MemberKeys map[string]MemberKey `json:"memberKeys,omitempty"`
	// Rekey is the latest rekey, or nil if there has been none.
	Rekey *Rekey `json:"rekey,omitempty"`
	// Passphrase is the backups' sealed passphrase. If it is nil, the passphrase is derived from the cluster key.
	Passphrase []byte `json:"passphrase,omitempty"`
	// OldKeys and OldPassphrases hold the sealed cluster keys and passphrases that open old backups, oldest first.
	OldKeys        [][]byte `json:"oldKeys,omitempty"`
	OldPassphrases [][]byte `json:"oldPassphrases,omitempty"`

	// PassphraseShown is set once an admin has read the passphrase that is derived from the present cluster key. It needs
	// feature.ClusterPassphrase.
	PassphraseShown bool `json:"passphraseShown,omitempty"`
}

// A LevelRise records a rise of the feature level.
type LevelRise struct {
	From  int    `json:"from"`
	Index uint64 `json:"index"`
	Clock int64  `json:"clock"`
}

// Member is a node or an agent of the cluster. All but the edges are vantages; an agent is nothing more.
type Member struct {
	ID      string   `json:"id"`   // random Raft server ID
	Node    string   `json:"node"` // label from the node's configuration
	Region  string   `json:"region,omitempty"`
	Cluster string   `json:"cluster"` // address of the cluster port
	API     string   `json:"api,omitempty"`
	DNS     []string `json:"dns,omitempty"`
	Feature int      `json:"feature"` // highest feature level the node can apply
	Voter   bool     `json:"voter"`
	Agent   bool     `json:"agent,omitempty"`  // it only probes: no DNS, no API, no part in Raft
	Budget  int      `json:"budget,omitempty"` // maximum probes a second; 0 for no limit
	// Absent marks an agent that has been silent for too long. It counts in no quorum until it reports again. From
	// feature.Restore.
	Absent bool `json:"absent,omitempty"`
	// DNSAddress is the host and port at which other machines query the node. It is empty below feature.Islands.
	DNSAddress string `json:"dnsAddress,omitempty"`
	// Memory is how many bytes the node may use. It is 0 for an agent, if it is unknown, and below feature.Memory.
	Memory int64 `json:"memory,omitempty"`
	// Witness marks a node that votes and probes, but has no DNS addresses. From feature.Witnesses.
	Witness bool `json:"witness,omitempty"`
	// Edge marks a nameserver that has no vote, in Raft or on health. From feature.Edges.
	Edge bool `json:"edge,omitempty"`
}

// ServesDNS reports whether the member is a nameserver, which agents and witnesses are not.
func (m Member) ServesDNS() bool { return !m.Agent && !m.Witness }

// IsStoppedEdge reports whether the member with an ID is an edge that an operator has confirmed as stopped. Nothing needs
// to wait for such an edge, because it serves nothing until it has caught up.
func (s *State) IsStoppedEdge(id string) bool {
	m, stop := s.Members.Ref(id), s.Stops.Ref(id)
	return m != nil && m.Edge && stop != nil && stop.Confirmed != nil
}

// Check validates the description that a member gives of itself.
func (m Member) Check() error {
	if err := apierr.CheckLabel(m.Node); err != nil {
		return apierr.Errorf(apierr.Invalid, "the member's label: %v", err)
	}

	if m.Region != "" {
		if err := apierr.CheckLabel(m.Region); err != nil {
			return apierr.Errorf(apierr.Invalid, "the member's region: %v", err)
		}
	}

	for _, addr := range append([]string{m.Cluster, m.API, m.DNSAddress}, m.DNS...) {
		if len(addr) > 300 || strings.ContainsFunc(addr, func(r rune) bool { return r <= ' ' || r > '~' }) {
			return apierr.Errorf(apierr.Invalid, "the member's address %.40q is not valid", addr)
		}
	}

	if m.Agent && !strings.Contains(m.Cluster, ":") {
		return apierr.Errorf(apierr.Invalid, "the agent's cluster port %q is not a valid address and port", m.Cluster)
	}
	if m.Absent && !m.Agent {
		return apierr.Errorf(apierr.Invalid, `node %s cannot be marked absent, because it is a full node; "absent" applies only to probe-only agents that have stopped reporting`, m.Node)
	}
	if m.Witness && (m.Agent || len(m.DNS) > 0 || m.DNSAddress != "") {
		return apierr.Errorf(apierr.Invalid, "%s cannot be a witness, because it is an agent or has DNS addresses", m.Node)
	}
	if m.Edge && (m.Agent || m.Witness || m.Voter) {
		return apierr.Errorf(apierr.Invalid, "%s cannot be an edge, because it is an agent, a witness or a voter", m.Node)
	}

	if len(m.DNS) > 100 || m.Budget < 0 {
		return apierr.Errorf(apierr.Invalid, "the cluster member's settings are out of range: it has %d addresses for DNS (at most 100 are allowed), and a limit of %d probes a second (which must not be negative)", len(m.DNS), m.Budget)
	}
	return nil
}

// Cookies holds the DNS cookie secrets that all nodes share, and the progress of their rollover (RFC 9018 section 5).
// It has one or two keys, the older first. While the older of two keys signs, nodes are learning the newer. Once the
// newer signs, the older is waiting to be removed.
type Cookies struct {
	Keys    []CookieKey `json:"keys"`
	Signing string      `json:"signing"` // ID of the key for new cookies; all keys verify
	Due     int64       `json:"due"`     // state clock of the next step, as chosen by the leader
}

// CookieKey is a stored DNS cookie secret, sealed like a Secret.
type CookieKey struct {
	ID     string `json:"id"`     // random
	Sealed []byte `json:"sealed"` // under CookieSealName(ID)
}

// CookieSealName returns the name under which a cookie key is sealed.
func CookieSealName(id string) string { return "dns-cookie/" + id }

// CookieStep is a step in the rollover of DNS cookie secrets.
type CookieStep string

// The steps, in order. The very first key signs as soon as it is learned.
const (
	CookieLearn  CookieStep = "learn"
	CookieSign   CookieStep = "sign"
	CookieForget CookieStep = "forget"
)

// Next returns the next step of the rollover. A nil Cookies has no key yet.
func (c *Cookies) Next() CookieStep {
	switch {
	case c == nil || len(c.Keys) < 2:
		return CookieLearn
	case c.Signing == c.Keys[0].ID:
		return CookieSign
	}
	return CookieForget
}

// Step returns the result of taking the next step, without modifying c. key is the new key, if the step is CookieLearn.
// due is the state clock of the step after this one.
func (c *Cookies) Step(key CookieKey, due int64) *Cookies {
	next := &Cookies{Due: due, Signing: key.ID}
	if c != nil {
		next.Keys, next.Signing = slices.Clone(c.Keys), c.Signing
	}

	switch c.Next() {
	case CookieLearn:
		next.Keys = append(next.Keys, key)
	case CookieSign:
		next.Signing = next.Keys[1].ID
	case CookieForget:
		next.Keys = next.Keys[1:]
	}
	return next
}
