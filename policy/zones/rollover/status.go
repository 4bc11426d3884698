package rollover

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// The DNSSEC states of a zone.
const (
	Unsigned     = "unsigned"
	Signing      = "signing"
	WaitingForDS = "waiting-for-ds"
	Secure       = "secure"
	Rolling      = "rolling"
	Leaving      = "leaving"
)

// Status is a Signing as an operator sees it.
type Status struct {
	State   string
	Step    zonesign.Step
	Waiting string   // completes "waiting for"
	Until   int64    // when that ends; 0 if it depends on others
	Action  string   // the operator's next task, if any
	DS      [][]byte // the records that the parent should have; none while that would be unsafe

	DSWithoutKey bool // a server of the parent has DS records, and none leads to a key: the zone is bogus
	KeyWithoutDS bool // a DS record is offered, and some server of the parent lacks it
	Overridable  bool // the zone waits for its delegated servers, and OverrideDelegation would end that wait
}

// WaitText returns Waiting, followed by its end time if that is known.
func (s Status) WaitText() string {
	if s.Until == 0 {
		return s.Waiting
	}
	return s.Waiting + ", until " + timeText(s.Until)
}

// timeText formats a time in Unix nanoseconds as UTC.
func timeText(clock int64) string { return time.Unix(0, clock).UTC().Format("2006-01-02 15:04:05Z") }

// StateOf returns the DNSSEC state of a zone. Its Signing may be nil.
func StateOf(s *zonesign.Signing) string {
	switch {
	case s == nil:
		return Unsigned
	case s.Leaving != "":
		return Leaving
	case s.Standby && Step(s) == stepAddDS:
		return WaitingForDS
	case s.Standby || Step(s) == stepSign:
		return Signing
	case Step(s) != "":
		return Rolling
	case allParentsHave(s, isCurrentAnchor):
		return Secure
	}

	return WaitingForDS
}

// Describe returns the Status of a zone. Its Signing may be nil.
func Describe(s *zonesign.Signing) Status {
	if s == nil {
		return Status{State: Unsigned}
	}

	status := Status{State: StateOf(s), Step: Step(s), DSWithoutKey: isBogus(s), Overridable: waitsForDelegation(s)}
	status.DS, _ = wantedDS(s)
	awaited := func(k zonesign.Key) bool { return isCurrentAnchor(k) && k.Offered }
	status.KeyWithoutDS = len(status.DS) > 0 && slices.ContainsFunc(s.Keys, awaited) && !allParentsHave(s, awaited) && !parentless(s)
	status.Waiting, status.Until = waitingFor(s)
	status.Action = operatorAction(s, status)
	return status
}

// isBogus reports whether a server of the parent has DS records of which none matches a key in use.
func isBogus(s *zonesign.Signing) bool {
	if s.Leaving == stepHandOver || foreignDSUnknown(s) {
		return false
	}
	ours := matchesKeys(s, func(k zonesign.Key) bool { return (k.Published && k.SignsKeys) || (s.Standby && s.Imported) })
	return slices.ContainsFunc(s.Parent.Servers, func(a zonesign.ParentAnswer) bool {
		return len(a.DS) > 0 && !slices.ContainsFunc(a.DS, ours) && !slices.ContainsFunc(a.DS, matchesForeign(s, isKept))
	})
}

// waitingFor returns Status.Waiting and Status.Until.
func waitingFor(s *zonesign.Signing) (what string, until int64) {
	step := steps[Step(s)]
	needsParent := (step.parentReady != nil && !step.parentReady(s)) || (Step(s) == "" && !allParentsHave(s, isCurrentAnchor) && !parentless(s))
	switch {
	case len(s.Wait.Behind) > 0:
		return strings.Join(s.Wait.Behind, ", ") + " to answer with " + step.description, 0
	case waitsForDelegation(s) && (s.Delegation.Withheld || len(blockingServers(s)) > 0 || (!needsParent && !Propagating(s))):
		return delegationWait(s)
	case needsParent && !parentKnown(s):
		return "an answer from every server of the parent", 0
	case needsParent && s.Leaving != "":
		return "every server of the parent to drop the DS records", 0
	case needsParent && allParentsHave(s, isCurrentAnchor):
		return "every server of the parent to drop the old DS record", 0
	case needsParent:
		return "every server of the parent to have the new DS record", 0
	case Propagating(s):
		return "all nameservers to answer with " + step.description, 0
	case step.parentReady != nil:
		return "the parent's earlier answers to expire from caches", max(parentCacheExpiry(s), s.Wait.Until)
	case Step(s) != "" && !s.Wait.Over:
		return "earlier answers to expire from caches", s.Wait.Until
	case s.Leaving != "":
		return "the zone to be deleted", 0
	}

	return "", 0
}

// operatorAction returns Status.Action: the operator's next task, or "".
func operatorAction(s *zonesign.Signing, status Status) string {
	var text string
	switch step := status.Step; {
	case step == stepHandOver && s.Wait.Over:
		text = "delete the zone: meridian zone delete %s"
	case step == stepRemoveDS && s.Standby && anyParentHas(s, isAnchor):
		text = "remove Meridian's DS record for %s at the parent, and keep the primary's"
	case step == stepRemoveDS && !s.Standby && mayHaveDS(s) && !dsGone(s):
		text = "remove all DS records for %s at the parent"
	case s.Leaving != "":
		return ""
	case status.DSWithoutKey:
		text = "no DS record at the parent matches a key in use, so validating resolvers reject Meridian's answers for %s; " +
			"correct or remove the DS records, or add the keys of the provider they belong to with meridian zone key add-foreign"
	case step != stepAddDS && Propagating(s) && len(KeysToShare(s)) > 0:
		text = "add Meridian's keys to the other signer's DNSKEY set: meridian zone key list %s --dnskey"
	case delegationAction(s) != "":
		text = delegationAction(s)
	case s.Delegation.Withheld:
		return ""
	case status.KeyWithoutDS && (step == stepAddDS || isMultiSigner(s)):
		text = "add the new DS record at the parent, and keep the existing ones: meridian zone ds %s"
	case step == stepSwitchDS && hasDS(s) && ((parentKnown(s) && !dsSwitched(s)) || anyParentHas(s, isRetiring)):
		text = "replace the old DS record at the parent with the new one: meridian zone ds %s"
	case status.KeyWithoutDS && !hasDS(s) && s.Delegation.TTL > 0: // the leader cannot see a delegation that ended before signing began
		text = fmt.Sprintf("publish the DS record at the parent, but no sooner than %v (the NS TTL) after the last change of nameservers: meridian zone ds %%s",
			units.Duration(ttlNanos(s.Delegation.TTL)))
	case status.KeyWithoutDS:
		text = "publish the DS record at the parent: meridian zone ds %s"
	case anyDS(s, matchesForeign(s, isRemoved)):
		text = "remove the former signer's DS record at the parent, and keep these: meridian zone ds %s"
	default:
		return ""
	}

	return fmt.Sprintf(text, s.Zone)
}

// AtParent reports whether every server of the parent has a key's DS record.
func AtParent(s *zonesign.Signing, key zonesign.Key) bool {
	return allParentsHave(s, func(k zonesign.Key) bool { return k.ID == key.ID })
}

// Warnings returns the problems with a zone's signing, beyond Status.Action.
func Warnings(state *policy.State, z *dnszone.Zone) (list []string) {
	list = BrokenDelegations(state, ZonesUnder(state, z.Name))
	warn := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	s := state.SigningOf(z.Name.Key())
	if s == nil {
		if p := state.SigningPolicies.Ref(z.Name.String()); p != nil {
			if _, err := FirstKeys(z, p.Spec); err != nil {
				warn("%v", err)
			}
		}
		return list
	}

	if s.Parent.Since != 0 && !parentKnown(s) {
		warn("not every server of the parent answers; if the leader cannot find them, run meridian zone sign %s with --parent or --resolver", z.Name)
	}

	list = append(list, delegationWarnings(s)...)
	if Step(s) == stepSign && !s.Imported && len(s.Foreign) == 0 && anyParentHas(s, isAnchor) {
		warn("the DS record was published too early: resolvers that hold unsigned answers may fail until those expire")
	}

	if foreignDSUnknown(s) && s.Imported {
		warn("no CDS records are served while there is a foreign ZSK, such as one whose file was not imported; once nobody signs with it, "+
			"run meridian zone key remove-foreign %s all, or if its signer has a KSK of its own, add that with meridian zone key add-foreign", z.Name)
	} else if foreignDSUnknown(s) {
		warn("no CDS records are served, because they would remove the other signer's DS record; add its KSK or CDS with meridian zone key add-foreign")
	}

	if _, err := NextKeys(s, Request{}); err != nil && Step(s) == "" {
		warn("%v", err)
	}
	if _, err := AddForeign(s, existingKeys(z), LogPosition{}); err != nil && isMultiSigner(s) {
		warn("%v", err)
	}

	if s.Leaving == stepRemoveDS {
		if err := CheckUnsign(state, z); err != nil {
			warn("%v", err)
		}
	}
	return list
}
