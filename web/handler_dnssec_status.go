package web

import (
	"context"
	"fmt"
	"net/http"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// signingStatus is the response of GetDnssec. It encodes as an api.Dnssec.
type signingStatus struct {
	api.Dnssec
	Policy zonesign.Policy `json:"policy,omitzero"`
}

// signingState returns the name of a zone's DNSSEC state.
func signingState(state *policy.State, z *dnszone.Zone) string {
	return rollover.StateOf(state.SigningOf(z.Name.Key()))
}

// GetDnssec responds with a zone's DNSSEC state, keys, DS records and warnings.
func (s *server) GetDnssec(c *gin.Context, _ string) {
	state := s.cfg.Node.State()
	z := s.zoneFromPath(c, state)
	if z == nil {
		return
	}

	signing := state.SigningOf(z.Name.Key())
	status := rollover.Describe(signing)
	declared, _ := state.SigningPolicies.Get(z.Name.String())
	out := signingStatus{Policy: declared.Spec,
		Zone: z.Name.String(), State: status.State, Step: string(status.Step),
		Waiting: status.Waiting, Until: clockTime(status.Until), Action: status.Action,
		DsWithoutKey: status.DSWithoutKey, KeyWithoutDs: status.KeyWithoutDS, Overridable: status.Overridable,
		Ds: []string{}, Keys: []api.ZoneKey{}, Foreign: []api.ForeignKey{}, Warnings: append([]string{}, rollover.Warnings(state, z)...)}

	for _, ds := range status.DS {
		out.Ds = append(out.Ds, formatApexRecord(signing, dnszone.TypeDS, ds))
	}

	if signing != nil {
		out.addSigning(signing)
		out.Warnings = append(out.Warnings, ttlWarnings(signing, "its largest", s.largestTTLs.get(state, z))...)
		if len(rollover.FindDamage(signing, s.cfg.Node.Open)) > 0 {
			out.Warnings = append(out.Warnings, damageWarning(signing))
		}
	} else {
		out.Denial = string(rollover.FirstDenial(z, declared.Spec, false, state.Feature))
	}

	if signing == nil && state.Presigned(z) {
		out.Warnings = append(out.Warnings, fmt.Sprintf("zone %[1]s is served with its primary's signatures, and unsigned means only that Meridian does not sign it; "+
			"validate it with meridian zone check --dnssec %[1]s", z.Name))
	}
	if warning := change.NegativeTTLWarning(state, z.Name); warning != "" {
		out.Warnings = append(out.Warnings, warning)
	}

	out.Warnings = append(out.Warnings, s.validationWarnings(c.Request.Context(), state, z)...)
	setVersionHeaders(c, state, declared.Rev)
	s.writeJSON(c, http.StatusOK, out)
}

// damageWarning says what to do about a KSK or a combined key that cannot be decrypted.
func damageWarning(s *zonesign.Signing) string {
	key, remedy := "a KSK", "run meridian zone key roll --emergency"
	for _, k := range s.Keys {
		if k.Role == zonesign.KeyCombined {
			key, remedy = "a key", "run meridian zone unsign, and then sign the zone again"
		}
	}

	return key + " cannot be decrypted, so validating resolvers get no answers; repair it with meridian zone key import, or without a backup " + remedy
}

// validationWarnings returns the faults outside this cluster that resolvers can meet in a zone: at its parent, its primary
// and its secondaries.
func (s *server) validationWarnings(ctx context.Context, state *policy.State, z *dnszone.Zone) []string {
	list := rollover.StrayDS(state.SigningOf(z.Name.Key()))
	if text := edition.ExpiredSignatures(state, state.Fetched.Ref(z.Name.Key()), s.cfg.SigningTime()); text != "" {
		list = append(list, text)
	}

	if len(state.Secondaries(z.Name)) > 0 {
		for _, status := range s.cfg.Node.Transfers(ctx, state, []dnszone.Name{z.Name}) {
			list = append(list, edition.SecondaryProblems(status, s.cfg.Now())...)
		}
	}
	return list
}

// addSigning fills in the settings, keys and parent's view from a zone's signing record.
func (out *signingStatus) addSigning(s *zonesign.Signing) {
	out.Policy = s.Policy
	out.Denial = string(s.Denial)
	out.Validity = s.Validity.String()
	out.KeyTTL = s.KeyTTL

	for i, step := range s.Steps {
		if i > 0 && s.Leaving == "" {
			out.NextSteps = append(out.NextSteps, string(step))
		}
	}

	for _, k := range s.Keys {
		out.Keys = append(out.Keys, api.ZoneKey{
			Tag: int(dnskey.Tag(k.DNSKEY)), Role: string(k.Role), Algorithm: rollover.AlgorithmOf(k.DNSKEY).String(),
			Record: formatApexRecord(s, dnszone.TypeDNSKEY, k.DNSKEY), CreatedAt: clockTime(k.Created), RollsAt: clockTime(rollover.RollsAt(s, k)),
			Published: k.Published, SignsKeys: k.SignsKeys, SignsZone: k.SignsZone, Retiring: k.Retiring, DsAtParent: rollover.AtParent(s, k),
		})
	}

	for _, r := range s.Foreign {
		tag, algorithm := rollover.Identify(r)
		out.Foreign = append(out.Foreign, api.ForeignKey{
			Tag: int(tag), Type: zonefile.TypeString(r.Type), Algorithm: algorithm.String(), Record: formatApexRecord(s, r.Type, r.Data), DropAt: clockTime(r.DropAt),
		})
	}

	if s.Parent.Since != 0 {
		out.Parent = renderParentView(s.Parent)
	}
}

// renderParentView converts the DS records seen at a zone's parent servers to their API form.
func renderParentView(view zonesign.ParentView) api.DnssecParent {
	out := api.DnssecParent{Since: clockTime(view.Since), Problem: view.Problem, Servers: []api.DnssecParentServer{}}
	if view.Zone != "" {
		out.Zone = view.Zone.String()
	}

	for _, a := range view.Servers {
		server := api.DnssecParentServer{Server: a.Server, Ttl: a.TTL, Error: a.Error, Ds: []string{}}
		for _, ds := range a.DS {
			server.Ds = append(server.Ds, formatKeyData(dnszone.TypeDS, ds))
		}
		out.Servers = append(out.Servers, server)
	}
	return out
}

// formatApexRecord formats a key or DS record as a line of a zone file.
func formatApexRecord(s *zonesign.Signing, typ uint16, data []byte) string {
	return fmt.Sprintf("%s %d IN %s %s", s.Zone.FQDN(), s.KeyTTL, zonefile.TypeString(typ), formatKeyData(typ, data))
}

// formatKeyData formats RDATA in presentation format, or in the generic format if it is malformed.
func formatKeyData(typ uint16, data []byte) string {
	text, err := zonefile.FormatRData(typ, data)
	if err != nil { // a parent can serve anything (RFC 3597 section 5)
		return fmt.Sprintf(`\# %d %x`, len(data), data)
	}
	return text
}

// signingEdits describes the rollovers and unsignings that a draft starts, for its reviewers.
func signingEdits(from, to *policy.State) (list []api.Edit) {
	for _, key := range to.SigningsTouched(from) {
		if before, after := signingSummary(from.SigningOf(key)), signingSummary(to.SigningOf(key)); before != after {
			list = append(list, api.Edit{Op: document.Change, Object: "zone/" + dnszone.NameOfKey(key).String(), Field: "dnssec", Old: before, New: after})
		}
	}
	return list
}

// signingSummary describes a zone's DNSSEC state, current step and retiring keys in one line.
func signingSummary(s *zonesign.Signing) string {
	text := rollover.StateOf(s)
	if s == nil || rollover.Step(s) == "" {
		return text
	}

	text += fmt.Sprintf(" (%s)", rollover.Step(s))
	if rollover.InEmergency(s) {
		text += " in an emergency"
	}

	for _, k := range s.Keys {
		if k.Retiring {
			text += fmt.Sprintf(", replacing key %d (%s) with %s", dnskey.Tag(k.DNSKEY), k.Role, rollover.Algorithm(s))
		}
	}
	return text
}
