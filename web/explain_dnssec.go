package web

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
	"github.com/meridian-gtm/meridian/web/api"
)

// explanation adds DNSSEC details to a snapshot's explanation. Signatures depend on the time, which a snapshot does not
// know.
type explanation struct {
	*snapshot.Explanation
	DNSSEC *api.ExplainedDnssec `json:"dnssec,omitempty"`
}

// explainDNSSEC describes the keys and signatures of an explained answer. It returns nil for a name in an unsigned
// zone.
func explainDNSSEC(state *policy.State, x *snapshot.Explanation, typ uint16, now time.Time) *api.ExplainedDnssec {
	z := state.ZoneFor(x.Name)
	if z == nil {
		return nil
	}
	if state.Presigned(z) {
		return &api.ExplainedDnssec{State: "presigned", Chain: []string{"the zone's primary signs it; its signatures are served unchanged"}}
	}
	signing := state.Signings.Ref(z.Name.Key())
	if signing == nil {
		return nil
	}
	var zone signingStatus
	zone.addSigning(signing)
	status := rollover.Describe(signing)
	out := &api.ExplainedDnssec{State: status.State, Waiting: status.WaitText(), Denial: zone.Denial, Keys: zone.Keys, Parent: zone.Parent}

	owner, subject := x.Owner, "the answer"
	switch {
	case x.Result == "nxdomain" || x.Result == "nodata":
		owner = z.Name
		subject = "the SOA record and the denial"
		typ = dnszone.TypeSOA
	case len(x.Distribution) == 0:
		subject = fmt.Sprintf("the DNAME, the DS or its denial at %s", owner)
	}
	w := dnskey.WindowAt(owner, time.Duration(signing.Validity), now)
	out.ValidFrom = time.Unix(w.Inception, 0).UTC()
	out.RenewsAt = time.Unix(w.Renew, 0).UTC()
	out.ValidUntil = time.Unix(w.Expiration, 0).UTC()
	out.Chain = chainOfTrust(zone.Keys, status, subject, dnskey.SignedByKSK(z.Name, owner, typ))
	return out
}

// chainOfTrust describes the links from the parent's DS record down to the signed data, which subject names. keySet
// tells whether that data is signed by the KSKs.
func chainOfTrust(keys []api.ZoneKey, status rollover.Status, subject string, keySet bool) []string {
	var trusted, signKeys, signAnswer []string
	for _, k := range keys {
		if k.DsAtParent {
			trusted = append(trusted, fmt.Sprintf("the parent has the DS of key %d", k.Tag))
		}
		if k.SignsKeys {
			signKeys = append(signKeys, fmt.Sprintf("key %d signs the DNSKEY set", k.Tag))
		}
		if (keySet && k.SignsKeys) || (!keySet && k.SignsZone) {
			signAnswer = append(signAnswer, fmt.Sprintf("key %d signs %s", k.Tag, subject))
		}
	}

	switch {
	case status.DSWithoutKey:
		trusted = []string{"the parent's DS matches no key, so validating resolvers reject the answer"}
	case len(trusted) == 0:
		trusted = []string{"no key is known to have a DS on every server of the parent"}
	}
	return slices.Concat(trusted, signKeys, signAnswer)
}

// dnssecText returns the DNSSEC section of the plain-text explanation.
func (x explanation) dnssecText() string {
	d := x.DNSSEC
	if d == nil {
		return ""
	}

	var b strings.Builder
	row := func(label, text string) {
		if text != "" {
			fmt.Fprintf(&b, "  %-9s %s\n", label, text)
		}
	}

	row("state", d.State)
	row("waits for", d.Waiting)
	row("denial", d.Denial)
	for _, k := range d.Keys {
		row("key", fmt.Sprintf("%d (%s, %s)", k.Tag, k.Role, k.Algorithm))
	}

	for _, link := range d.Chain {
		row("chain", link)
	}

	if !d.ValidUntil.IsZero() {
		layout := time.DateTime + "Z"
		row("signature", fmt.Sprintf("valid from %s to %s, renewed at %s", d.ValidFrom.Format(layout), d.ValidUntil.Format(layout), d.RenewsAt.Format(layout)))
	}

	row("parent", d.Parent.Problem)
	for _, server := range d.Parent.Servers {
		var records []string
		for _, ds := range server.Ds {
			tag, _, _ := strings.Cut(ds, " ")
			records = append(records, "DS "+tag)
		}
		row("parent", server.Server+": "+cmp.Or(server.Error, strings.Join(records, ", "), "no DS"))
	}
	return "\nDNSSEC\n" + b.String()
}
