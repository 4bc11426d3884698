package rpc

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// CallStatus asks a node or an agent for its status.
var CallStatus = peer.Call[StatusRequest, StatusReply]{Name: peer.StatusName}

// StatusRequest asks a member for its status, and for its state hash at a position.
type StatusRequest struct {
	Sum      policy.Position `json:"sum,omitzero"`
	Expiring bool            `json:"expiring,omitempty"` // asks a node for StatusReply.Expiring

	Withholding bool `json:"withholding,omitempty"` // the caller gives no DNS answers, on purpose
	EdgeChecks  bool `json:"edgeChecks,omitempty"`  // asks for the edges in StatusReply.DNSChecks too
}

// StatusReply is a member's reply to a status request.
type StatusReply struct {
	policy.MemberStatus
	At       time.Time       `json:"at"`                 // the member's wall clock
	Sum      *StateHash      `json:"sum,omitempty"`      // its state hash at the requested position; nil if unknown
	Able     int             `json:"able"`               // the highest feature level that it supports
	RaisedIn *units.Duration `json:"raisedIn,omitempty"` // when it would raise the feature level, if it were the leader

	Revision uint64 `json:"revision,omitempty"` // of its state

	Leader string `json:"leader,omitempty"` // label of the leader that it follows

	PassphraseID string `json:"passphraseID,omitempty"` // tells hand-written backup passphrases apart
	Unattended   bool   `json:"unattended,omitempty"`   // it joins by itself after losing its data, as under Helm

	DNSChecks map[string]DNSCheck      `json:"dnsChecks,omitempty"` // of the other nodes, by member ID
	Expiring  []policy.SeenCertificate `json:"expiring,omitempty"`  // of the servers that it probes

	Withholding bool     `json:"withholding,omitempty"` // it gives no DNS answers, on purpose
	Stalled     []string `json:"stalled,omitempty"`     // the IDs of the nodes that its large messages do not reach

	Site *SiteView `json:"site,omitempty"` // nil for an edge or agent
}

// SiteView is what a voter sees of the other regions.
type SiteView struct {
	Unheard    []string `json:"unheard,omitempty"`    // the IDs of the voters whose reports have stopped
	ReachesOwn bool     `json:"reachesOwn,omitempty"` // it reaches a working server in its own region
	// Unreachable holds, by region, the pools that it has reached before and no longer does, although they work and get
	// its region's clients.
	Unreachable map[string][]string `json:"unreachable,omitempty"`
}

// DNSCheck is the result of one node's queries to another's DNS address.
type DNSCheck struct {
	Address     string `json:"address"`
	Error       string `json:"error,omitempty"` // empty if it answers
	HasAnswered bool   `json:"hasAnswered"`     // now or at any earlier time
}

// StateHash is the hash of a node's state at a position.
type StateHash struct {
	At     policy.Position `json:"at"`
	Hash   string          `json:"hash"`
	Build  string          `json:"build,omitempty"`  // digest of the executable; empty if unknown
	Leader string          `json:"leader,omitempty"` // ID of the node's current leader
}

// CallAssignment is an agent's call for its work.
var CallAssignment = peer.Call[AssignmentRequest, Assignment]{Name: "assignment", ForAgents: true}

// AssignmentRequest asks a node which checks an agent should run.
type AssignmentRequest struct {
	Have string `json:"have,omitempty"` // digest of the agent's current assignment
}

// Assignment is the work given to an agent, and all that the agent knows of the cluster.
type Assignment struct {
	Same    bool              `json:"same,omitempty"` // the agent's assignment is current; only At is set
	Digest  string            `json:"digest,omitempty"`
	At      policy.Position   `json:"at"`
	Self    policy.Member     `json:"self"`    // the agent's member record
	Nodes   []policy.Member   `json:"nodes"`   // the nodes to report to
	Checks  []policy.Check    `json:"checks"`  // sorted by ID
	Secrets map[string]string `json:"secrets"` // unsealed secrets that the checks need; never written to the agent's disk

	// These say what reports may include, as in policy.Report. Only a node of release 0.9.0 ever clears them.
	Roles    bool `json:"roles,omitempty"`
	Failures bool `json:"failures,omitempty"`
	Lookups  bool `json:"lookups,omitempty"`

	Steered *policy.SteeredNames `json:"steered,omitempty"` // only if a check has a hostname, or follows redirects

	// Outage holds the checks of a simulated outage.
	Outage []policy.Check `json:"outage,omitempty"`
}

// ConfirmRequest asks a node to confirm that it has published and journalled the change at Index.
type ConfirmRequest struct {
	Index uint64 `json:"index"`
}

// ConfirmTimeout is how long a write waits for the reachable nodes to publish it.
const ConfirmTimeout = 2 * time.Second
