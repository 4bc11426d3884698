package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// maxNames limits the services that a problem lists.
const maxNames = 5

// The sections of the manual that problems point to, apart from those of [assess.Kinds].
const (
	manualRegion      = "/docs/operate/troubleshooting#a-region-is-down"
	manualPrepare     = "/docs/start/prepare"
	manualDrain       = "/docs/operate/troubleshooting#a-drain-was-forgotten"
	manualCertificate = "/docs/operate/troubleshooting#a-certificate-has-expired"
	manualWrongName   = "/docs/traffic/monitors#a-certificate-for-another-name"
	manualCutOff      = "/docs/operate/troubleshooting#a-node-is-cut-off"
	manualConflict    = "/docs/traffic/databases#competing-primaries"
	manualHandover    = "/docs/traffic/databases#drain-the-primary"
	manualSafety      = "/docs/change/safety"
	manualReceivers   = "/docs/operate/notifications"
	manualDelivery    = "/docs/operate/notifications#delivery"
	manualReference   = "/docs/traffic/health#reference-targets"
	manualEdges       = "/docs/operate/edges#alarms-about-edges"
	manualOther       = "/docs/operate/troubleshooting"
)

// A nameList counts names, and keeps the first few in alphabetical order.
type nameList struct {
	count int
	first []string
}

func (l *nameList) add(name string) {
	l.count++
	if at, _ := slices.BinarySearch(l.first, name); at < maxNames {
		l.first = slices.Insert(l.first, at, name)
		l.first = l.first[:min(len(l.first), maxNames)]
	}
}

// count formats a number with its noun, such as "2 services".
func count(n int, noun string) string {
	return fmt.Sprintf("%d %s", n, verb(n, noun, noun+"s"))
}

// verb returns the form that agrees with n.
func verb(n int, singular, plural string) string {
	if n == 1 {
		return singular
	}
	return plural
}

// maxJoined limits the names in a sentence.
const maxJoined = 3

// joinNames formats names as "a", "a and b" or "a, b, c and 4 more".
func joinNames(names []string) string {
	return message.Series(names, maxJoined)
}

// clockTime converts a reading of the state's clock to a time. It returns the zero time for 0.
func clockTime(clock int64) time.Time {
	if clock == 0 {
		return time.Time{}
	}
	return time.Unix(0, clock).UTC()
}

// roughly formats a duration in its largest unit, such as "3 days".
func roughly(d time.Duration) string {
	switch {
	case d >= 48*time.Hour:
		return count(int(d/(24*time.Hour)), "day")
	case d >= 2*time.Hour:
		return count(int(d/time.Hour), "hour")
	case d >= 2*time.Minute:
		return count(int(d/time.Minute), "minute")
	}
	return count(int(max(d, 0)/time.Second), "second")
}

// countOf formats a part of a whole, such as "2 of 5 services".
func countOf(n, all int, noun string) string { return fmt.Sprintf("%d of %s", n, count(all, noun)) }

// actorName names who did something. The first token's name would read like a person's, so it is called a token.
func actorName(s *policy.State, actor string) string {
	if s.TokenName(actor) == policy.FirstTokenName {
		return "token " + policy.FirstTokenName
	}
	return wording.Actor(s, actor)
}

// targetName returns a target as the subject of a sentence, such as "us-east" or "Pool web".
func targetName(servers wording.Servers, target string) string {
	kind, name, _ := strings.Cut(target, "/")
	switch kind {
	case policy.TargetRegion:
		return name
	case policy.TargetAddress, policy.TargetEndpoint:
		text := servers.Target(target)
		return strings.ToUpper(text[:1]) + text[1:]
	}
	return strings.ToUpper(kind[:1]) + kind[1:] + " " + name
}

// nameArgument returns a target's name as commands take it. A server goes by its address unless somebody named it.
func nameArgument(servers wording.Servers, target string) string {
	kind, name, _ := strings.Cut(target, "/")
	if kind == policy.TargetEndpoint && servers.Of(target).Name == servers.Of(target).Address {
		name = servers.Of(target).Address
	}
	return wording.ShellQuote(name)
}

// targetArgument returns a target as meridian drain takes it: an address, if that covers the same.
func targetArgument(servers wording.Servers, target string) string {
	if policy.IsEndpointID(target) && servers.Of(target).Name == servers.Of(target).Address {
		target = cmp.Or(servers.AddressTarget(target), target)
	}
	if policy.TargetHostname(target) == "" { // a bare hostname could be taken for a service
		target = strings.TrimPrefix(target, "address/")
	}
	return wording.ShellQuote(target)
}
