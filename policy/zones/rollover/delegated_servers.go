package rollover

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// mergeDelegation merges a fresh check of the delegated servers into the stored view. largestTTL is the zone's.
func mergeDelegation(s *zonesign.Signing, fresh zonesign.DelegationView, largestTTL uint32, clock int64) zonesign.DelegationView {
	old, view := s.Delegation, s.Delegation
	view.Servers = slices.Clone(fresh.Servers)
	view.Problem = fresh.Problem
	view.TTL = fresh.TTL
	if fresh.Problem != "" {
		view.TTL = max(view.TTL, old.TTL)
	}
	if view.TTL < old.TTL {
		view.Lingers = max(view.Lingers, clock+ttlNanos(old.TTL))
	}

	settleAfter := func(lastUse int64) {
		view.Settles = max(view.Settles, clock+withMargin(s, lastUse-clock+ttlNanos(max(largestTTL, s.KeyTTL))))
	}
	for _, was := range old.Servers {
		i := slices.IndexFunc(view.Servers, func(is zonesign.ServerCheck) bool { return is.Server == was.Server })
		if i < 0 && fresh.Problem != "" { // the parent's silent server may still name it
			view.Servers = append(view.Servers, was)
			continue
		}
		if i >= 0 && view.Servers[i].Error != "" && len(view.Servers[i].Addresses) == 0 {
			view.Servers[i].Addresses = was.Addresses
		}

		switch {
		case i < 0 || readdressed(s, was, view.Servers[i]):
			settleAfter(max(delegationExpiry(old, clock), clock+ttlNanos(was.TTL)))
		case was.Fault == "" || view.Servers[i].Fault != "":
		case view.Servers[i].Error != "": // silence does not mend it
			view.Servers[i].Fault, view.Servers[i].TTL = was.Fault, was.TTL
		default:
			settleAfter(clock)
		}
	}

	slices.SortStableFunc(view.Servers, func(a, b zonesign.ServerCheck) int { return strings.Compare(a.Server, b.Server) })
	if clock >= view.Settles {
		view.Settles = 0
	}
	return view
}

// readdressed reports whether a server's name no longer leads to an address that matters. The addresses of a working
// server outside the zone do not, because some providers rotate them.
func readdressed(s *zonesign.Signing, was, is zonesign.ServerCheck) bool {
	name, err := dnszone.ParseName(was.Server)
	matters := was.Fault != "" || was.Error != "" || (err == nil && name.Under(s.Zone))
	return matters && slices.ContainsFunc(was.Addresses, func(addr string) bool { return !slices.Contains(is.Addresses, addr) })
}

// delegationExpiry returns when the NS records that were served up to clock have expired from caches.
func delegationExpiry(view zonesign.DelegationView, clock int64) int64 {
	return max(view.Lingers, clock+ttlNanos(view.TTL))
}

// blockingServers returns the delegated servers that fail or could not be checked, except those that an admin has
// overridden. Overriding a silent server does not cover a fault that it shows later.
func blockingServers(s *zonesign.Signing) []zonesign.ServerCheck {
	return slices.DeleteFunc(slices.Clone(s.Delegation.Servers), func(d zonesign.ServerCheck) bool {
		covers := func(o zonesign.ServerCheck) bool { return o.Server == d.Server && (o.Fault != "" || d.Fault == "") }
		return (d.Fault == "" && d.Error == "") || slices.ContainsFunc(s.Delegation.Overridden, covers)
	})
}

// isFaulty reports whether the check of a delegated server found a fault.
func isFaulty(d zonesign.ServerCheck) bool { return d.Fault != "" }

// stepNeedsDelegation reports whether what follows the current step could break the answers of a delegated server.
func stepNeedsDelegation(s *zonesign.Signing) bool {
	switch step := Step(s); {
	case s.Leaving != "", step == "", step == stepRemove:
		return false
	case s.Standby:
		return isMultiSigner(s) // otherwise the primary has stopped signing, and so has every server
	case step == stepSign:
		return !s.Imported || !allParentsHave(s, isCurrentAnchor)
	default:
		return step != stepAddDS // a lost KSK is replaced while the parent has both DS records
	}
}

// stepHeld reports whether the current step must wait for the delegated servers.
func stepHeld(s *zonesign.Signing) bool {
	return stepNeedsDelegation(s) && (len(blockingServers(s)) > 0 || s.Delegation.Settles != 0)
}

// reviseWithheld stops or resumes giving out DS records that were already offered. A server that is merely silent does
// not stop them, because it was checked before.
func reviseWithheld(s *zonesign.Signing, now LogPosition) {
	dropsSigner := anyDS(s, matchesForeign(s, isRemoved))
	pending := dropsSigner || (Step(s) == "" && !anyParentHas(s, isAnchor)) || (Step(s) == stepSwitchDS && !dsSwitched(s))
	cached := s.Delegation.Settles != 0 && (dropsSigner || s.Delegation.Withheld)
	if withheld := pending && s.Leaving == "" && (cached || slices.ContainsFunc(blockingServers(s), isFaulty)); withheld != s.Delegation.Withheld {
		s.Delegation.Withheld = withheld
		markChanged(s, now)
	}
}

// waitsForDelegation reports whether the delegated servers hold up a step or the DS records.
func waitsForDelegation(s *zonesign.Signing) bool {
	return stepHeld(s) || (s.Delegation.Withheld && s.Leaving == "")
}

// delegationWait returns Status.Waiting and Status.Until for a zone that waits for its delegation.
func delegationWait(s *zonesign.Signing) (what string, until int64) {
	if blocking := blockingServers(s); len(blocking) > 0 {
		return "the delegated servers to give answers that will validate: " + describeServers(blocking), 0
	}
	return "former nameservers and their answers to expire from caches", max(s.Delegation.Settles, s.Wait.Until)
}

// describeServers lists servers with their faults or errors.
func describeServers(servers []zonesign.ServerCheck) string {
	var list []string
	for _, d := range servers {
		if d.Error != "" {
			list = append(list, fmt.Sprintf("%s cannot be checked (%s)", d.Server, d.Error))
		} else {
			list = append(list, d.Server+" "+d.Fault)
		}
	}
	return strings.Join(list, "; ")
}

// delegationAction returns the operator's task for a zone that waits for its delegation, as a format string that takes
// the zone's name. It returns "" if waiting may be enough.
func delegationAction(s *zonesign.Signing) string {
	const override = "; an admin can go on regardless with meridian zone override-wait %[1]s"
	switch blocking := blockingServers(s); {
	case !waitsForDelegation(s):
	case slices.ContainsFunc(blocking, isFaulty):
		return "remove the failing servers from the delegation of %[1]s, or have them sign with the zone's keys" + override
	case len(blocking) > 0 && s.Wait.Over:
		return "let the leader reach the nameservers of %[1]s, or remove them from its delegation" + override
	}
	return ""
}

// delegationWarnings returns what is wrong with a zone's delegation, beyond what the zone waits for.
func delegationWarnings(s *zonesign.Signing) (list []string) {
	if s.Delegation.Problem != "" && StateOf(s) != Secure {
		list = append(list, fmt.Sprintf("the delegation could not be checked (%s); before you change a DS record or delete the zone, "+
			"make sure that the parent delegates to the right servers", s.Delegation.Problem))
	}

	faulty := slices.DeleteFunc(slices.Clone(s.Delegation.Servers), func(d zonesign.ServerCheck) bool { return !isFaulty(d) })
	if len(faulty) > 0 && s.Leaving == "" && !waitsForDelegation(s) {
		list = append(list, "the zone is delegated to servers whose answers do not validate with its keys: "+describeServers(faulty)+
			"; remove them from the delegation, or have them sign with these keys")
	}
	return list
}

// OverrideDelegation ends the wait for the delegated servers that now hold up a zone, and for former ones. It lasts
// until the zone is next secure with no DS change pending.
func OverrideDelegation(was *zonesign.Signing, now LogPosition) (*zonesign.Signing, error) {
	if !waitsForDelegation(was) {
		return nil, apierr.Errorf(apierr.Conflict, "there is no wait to override: zone %[1]s is not waiting for its delegation to point to the right nameservers, and that is the only DNSSEC wait that you can skip; see meridian zone status %[1]s", was.Zone)
	}

	s := clone(was)
	s.Delegation.Overridden = slices.Clone(s.Delegation.Overridden)
	for _, d := range blockingServers(s) {
		s.Delegation.Overridden = append(s.Delegation.Overridden, zonesign.ServerCheck{Server: d.Server, Fault: d.Fault})
	}

	s.Delegation.Settles = 0
	reviseWithheld(s, now)
	markChanged(s, now) // the leader checks a changed zone at once
	return s, nil
}

// expireOverride forgets an admin's override once it has served its purpose.
func expireOverride(s *zonesign.Signing) {
	if StateOf(s) == Secure && !slices.ContainsFunc(s.Foreign, isRemoved) {
		s.Delegation.Overridden = nil
	}
}
