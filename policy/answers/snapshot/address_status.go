package snapshot

import (
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// maxNamedAddresses is how many of an endpoint's dead addresses a sentence names.
const maxNamedAddresses = 4

// AddressStatuses describes each address of an endpoint as this node sees it. It returns nil if the addresses have no
// checks of their own.
func (s *Snapshot) AddressStatuses(pool *policy.Pool, e *policy.Endpoint) (list []policy.AddressStatus) {
	for _, h := range s.State.AddressHealth(pool, e, s.local.Down) {
		status := policy.AddressStatus{Address: h.Address}
		var ownFailure, frozen bool
		for _, decisive := range h.Checks {
			check, _ := policy.SplitCheckID(decisive)
			own := policy.AddressCheckID(check, h.Address)
			ownFailure = ownFailure || slices.Contains(h.Down, own)
			frozen = frozen || s.local.Frozen[own]
			if v, _ := s.State.Verdicts.Get(own); v.Status == policy.Down {
				status.Cause = cmp.Or(status.Cause, failureText(v))
			}
		}

		switch {
		case h.Status == policy.Down && ownFailure:
			status.Status = policy.Down
		case h.Withheld:
			status.Unverified, status.Withheld = true, true
			status.Cause = "it has never passed a probe, and is not served until it does: " + cmp.Or(status.Cause, "too few nodes and agents have sent one")
		case frozen:
			status.Unverified, status.Cause = true, "too few nodes and agents can probe it"
		case h.Unverified:
			status.Unverified = true
			status.Cause = "it has never passed a probe: " + cmp.Or(status.Cause, "too few nodes and agents have been able to send one")
		case h.Status == policy.Up:
			status.Status = policy.Up
		}

		if status.Status != policy.Unknown && h.Since != 0 {
			status.Since = time.Unix(0, h.Since).UTC()
		}
		list = append(list, status)
	}
	return list
}

// failureText says why a verdict is down.
func failureText(v policy.Verdict) string {
	if v.Waits == policy.WaitsForPenalty {
		return "it passes its probes again, and waits for its flap penalty"
	}
	return BallotError(v.Ballots)
}

// DeadAddresses returns a sentence that names those of an endpoint's addresses that are down, or "" if there are none.
func DeadAddresses(list []policy.AddressStatus) string {
	var names []string
	cause := ""
	for _, a := range list {
		if a.Status == policy.Down {
			names = append(names, a.Address.String())
			cause = cmp.Or(cause, a.Cause)
		}
	}
	if cause != "" {
		cause = " (" + cause + ")"
	}

	switch len(names) {
	case 0:
		return ""
	case 1:
		return "its address " + names[0] + " is down" + cause
	}
	return "its addresses " + message.List(names, maxNamedAddresses) + " are down" + cause
}

// someDead is like DeadAddresses, but returns "" if all are down, which the endpoint's own status says.
func someDead(list []policy.AddressStatus) string {
	if !slices.ContainsFunc(list, func(a policy.AddressStatus) bool { return a.Status != policy.Down }) {
		return ""
	}
	return DeadAddresses(list)
}

// someWithheld returns a sentence that names those of an endpoint's addresses that wait for a probe to pass, or "" if there
// are none.
func someWithheld(list []policy.AddressStatus) string {
	var names []string
	for _, a := range list {
		if a.Withheld {
			names = append(names, a.Address.String())
		}
	}

	switch len(names) {
	case 0:
		return ""
	case 1:
		return "its address " + names[0] + " has never passed a probe, and is not served"
	}
	return "its addresses " + message.List(names, maxNamedAddresses) + " have never passed a probe, and are not served"
}
