package safety

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// PrimaryGrace is how long a service for database writers may be without a primary before that counts as an outage.
// Promotions take less.
const PrimaryGrace = 30 * time.Second

// An Outage is a service that has no working, undrained endpoint for some or all of its clients.
// An endpoint works unless it is known to be down.
type Outage struct {
	Service string
	Kind    string // such as "IPv6", if other kinds of answer still work
	Fenced  bool   // it affects only the clients of a fenced branch
	Moving  bool   // it affects only the clients that a share or a gradual drain has moved
	Inside  bool   // it affects only inside sources
	Resort  bool   // the clients get a working last resort
	Panic   string // a pool that has working endpoints, but is in panic mode, so that some clients get dead ones

	// Pool is set if the service is for database writers and its pool has had no primary since Since.
	Pool  string
	Since int64

	Controls []string          // IDs of the controls that take any of the affected endpoints out
	Holding  []*policy.Control // those of them that take a working endpoint out
	GaveWay  bool              // drains have given way, so the clients get a working endpoint after all
}

// Due reports whether operators should be notified of the outage at the time now on the state's clock.
func (o *Outage) Due(now int64) bool { return o.Pool == "" || now-o.Since >= int64(PrimaryGrace) }

// Summary describes the outage in one clause.
func (o *Outage) Summary() string {
	if o.Pool != "" {
		return fmt.Sprintf("service %s takes no writes: pool %s has had no primary since %s", o.Service, o.Pool, clockText(o.Since))
	}

	if o.Panic != "" {
		return fmt.Sprintf("service %s sends some clients to dead servers, because pool %s is in panic mode", o.Service, o.Panic)
	}

	text := "service " + o.Service + " has no working "
	if o.Kind != "" {
		text += o.Kind + " "
	}

	text += "server"
	if len(o.Holding) > 0 {
		text += " in service"
	}
	if o.Inside {
		text += " inside"
	}
	if o.Fenced {
		text += " for the clients of a fenced branch"
	}
	if o.Moving {
		text += " for some of its clients"
	}
	if o.Resort && !o.GaveWay {
		text += ", apart from its last resort"
	}

	return text
}

// String describes the outage, and names the control to lift, if any.
func (o *Outage) String() string {
	if len(o.Holding) == 0 {
		return o.Summary()
	}
	if o.GaveWay {
		i := slices.IndexFunc(o.Holding, (*policy.Control).GivesWay)
		return fmt.Sprintf("%s, so the drain of %s gives way and it still gets clients", o.Summary(), o.Holding[i].Target)
	}
	return o.Summary() + "; " + Remedy(o.Holding[0])
}

// Remedy returns the advice that a control keeps working endpoints out of service, with the command that lifts it.
func Remedy(c *policy.Control) string {
	subject := strings.TrimPrefix(c.Target, "address/")
	argument := subject
	if policy.IsEndpointID(c.Target) { // callers replace that ID with the server's name
		argument = c.ID
	}

	if c.Action == policy.Drain {
		return fmt.Sprintf("%s works but is drained (to use it: meridian undrain %s)", subject, argument)
	}
	return fmt.Sprintf("%s works but is under a %s (to use it: meridian lift %s)", subject, c.Action, argument)
}
