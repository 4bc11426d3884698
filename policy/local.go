package policy

import (
	"strings"
	"time"
)

// Settings of break-glass access, by which an operator drains on a single node in an emergency.
const (
	LocalDrainLife    = Duration(time.Hour) // default lifetime of a local drain
	MaxLocalDrainLife = Duration(24 * time.Hour)
	localPrefix       = "local-"

	// SocketName is the file name of the API's Unix socket in the data directory. Only callers on the machine can open
	// it.
	SocketName = "api.sock"
)

// LocalID returns the ID for a break-glass control, given a random string.
func LocalID(random string) string { return localPrefix + strings.ToLower(random) }

// Local reports whether c is a break-glass control, which applies on one node and is not replicated.
func (c Control) Local() bool { return strings.HasPrefix(c.ID, localPrefix) }

// WithControls returns a shallow copy of the state with additional controls.
func (s *State) WithControls(more []Control) *State {
	if len(more) == 0 {
		return s
	}
	c := *s
	c.Controls = s.Controls.Copy()
	for _, v := range more {
		c.Controls.Set(v.ID, v)
	}
	return &c
}

// Act is an entry in a node's local, unreplicated audit log: a refused call, a break-glass action or a backup.
type Act struct {
	At     time.Time `json:"at"`
	Kind   string    `json:"kind"`            // ActRefused, ActBreakGlass or ActBackup
	Actor  string    `json:"actor,omitempty"` // "" if the caller was not identified
	Call   string    `json:"call"`            // method and path
	Peer   string    `json:"peer,omitempty"`  // the caller's address
	Text   string    `json:"text,omitempty"`
	Missed int       `json:"missed,omitempty"` // number of preceding refusals that were over the limit and not recorded
}

// The kinds of local audit entry.
const (
	ActRefused    = "refused"
	ActBreakGlass = "break-glass"
	ActBackup     = "backup"
)
