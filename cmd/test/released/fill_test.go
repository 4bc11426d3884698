package released

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"text/template"

	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// A fixture has two parts with the same kinds of data, whose names begin with the part's. A node reads one from a saved
// state, and gets the other by applying a log.
const (
	inBase = "base"
	inLog  = "log"
)

var parts = []string{inBase, inLog}

// zoneText is the file of each zone. Its TTLs are short, so that signing and drills soon end.
const zoneText = `$TTL 2
@ SOA ns1 admin 1 7200 900 1209600 2
@ NS ns1
@ MX 10 mail
@ CAA 0 issue "ca.example"
ns1 A ` + recordedHost + `
mail A 192.0.2.25
mail AAAA 2001:db8::25
_sip._tcp SRV 1 2 5060 mail
alias CNAME www
*.wild TXT "two" "strings \"quoted\" \200"
child NS ns.child
ns.child A ` + recordedHost + `
opaque TYPE65280 \# 3 010203
`

// drainReason returns the reason of a part's drain, by which it is found in the files.
func drainReason(part string) string { return "a drain in the part " + part }

// fill stores a part: something of every kind that the release has. Nothing that decides an answer may expire.
func (r *recorder) fill(part string) {
	r.fillAccess(part)
	r.fillZones(part)
	r.fillConfig(part)
	if r.Level >= feature.Zones {
		r.fillKeys(part)
	}

	r.runDrill(part)
	r.causeIncident(part)
	r.fillControls(part)
	r.fillDrafts(part)

	r.call(http.MethodPut, "/load", fmt.Sprintf(`{"loads": [{"target": "region/%s-east", "value": 10}]}`, part))
	r.call(http.MethodPut, "/latency", fmt.Sprintf(`{"measurements": [{"client": "91.10.0.0/24", "region": "%s-east", "ms": 20}]}`, part))

	if r.Level >= feature.Zones {
		await(r.node, "/zones/"+part+".example.com/dnssec", "a signed zone", func(s struct{ State string }) bool {
			return s.State == "waiting-for-ds" // the last state of a zone without a parent
		})
		await(r.node, "/zones/"+part+".example.net", "a secondary zone", func(z struct{ Records int }) bool { return z.Records == 3 })
	}
}

func (r *recorder) fillAccess(part string) {
	r.Credentials.Secrets[part] = "Bearer the secret of " + part
	r.call(http.MethodPut, "/secrets/"+part, fmt.Sprintf(`{"value": %q}`, r.Credentials.Secrets[part]))
	if r.Level >= feature.Grants {
		r.call(http.MethodPut, "/secrets/"+part+"-bound", `{"value": "only for one network"}`)
		r.call(http.MethodPut, "/secrets/"+part+"-bound/binding", `{"destinations": ["192.0.2.0/24"]}`)
	}

	r.Credentials.Passwords[part] = "a long passphrase for " + strings.ToUpper(part[:1]) + " 4711"
	r.call(http.MethodPost, "/users", fmt.Sprintf(`{"name": %q, "role": "editor", "scopes": ["zone/%[1]s.example.com"], "password": %q}`, part, r.Credentials.Passwords[part]))

	for _, token := range []struct {
		level      int
		role, more string
	}{
		{0, "viewer", ""},
		{0, "operator", `, "scopes": ["pool/PART-*"]`},
		{0, "admin", ""},
		{0, "node", ""},
		{feature.Tail, "drain-status", ""},
		{feature.Evidence, "observer", ""},
		{feature.MonitorScopes, "editor", `, "scopes": ["monitor/PART-*"]`},
		{feature.AgentTokens, "agent", ""},
		{feature.Reboots, "sidecar", `, "scopes": ["pool/PART-spare", "reboot/PART-spare"]`},
	} {
		if r.Level >= token.level {
			name := part + "-" + token.role
			body := fmt.Sprintf(`{"name": %q, "role": %q%s}`, name, token.role, strings.ReplaceAll(token.more, "PART", part))
			r.Credentials.Tokens[name] = decode[struct{ Token string }](r.t, r.call(http.MethodPost, "/tokens", body)).Token
		}
	}
	r.call(http.MethodPost, "/tokens", fmt.Sprintf(`{"name": "%s-expiring", "role": "viewer", "expiresIn": "87600h"}`, part))
}

func (r *recorder) fillZones(part string) {
	for _, zone := range []string{part + ".example.com", part + ".example.org"} {
		r.call(http.MethodPut, "/zones/"+zone, zoneText, "Content-Type: text/dns")
	}
	r.call(http.MethodDelete, fmt.Sprintf("/zones/%s.example.org/rrsets/alias.%[1]s.example.org/CNAME", part), "")
}

// fillConfig merges the part's configuration, and waits for the verdicts on its servers.
func (r *recorder) fillConfig(part string) {
	document, err := template.ParseFiles("testdata/config.yaml.tmpl")
	must(r.t, err)

	var text strings.Builder
	must(r.t, document.Execute(&text, map[string]any{"P": part, "N": 1 + slices.Index(parts, part), "Level": r.Level, "Website": r.website}))
	r.call(http.MethodPut, "/config?merge=true", text.String(), "Content-Type: application/yaml", "X-Reason: the configuration of "+part)

	if r.Level >= feature.Owners {
		body := fmt.Sprintf(`{"name": "added", "address": "127.78.%d.99", "owner": "autoscaler"}`, 1+slices.Index(parts, part))
		r.call(http.MethodPut, "/pools/"+part+"-spare/endpoints/added", body)
	}

	r.signal(part, "up")
	r.awaitVerdict(part+"-west/failed", "down")
	for _, endpoint := range []string{"east/a", "east/b", "east/c", "west/a", "west/b"} {
		r.awaitVerdict(part+"-"+endpoint, "up")
	}
}

// fillKeys signs a zone, and adds a TSIG key with what uses it, and a secondary zone. The signed zone is not transferred,
// because new signatures would then raise its serial.
func (r *recorder) fillKeys(part string) {
	scheme := map[string]string{
		inBase: `"algorithm": "ecdsap256sha256", "keys": "split", "denial": "nsec3"`,
		inLog:  `"algorithm": "ed25519", "keys": "combined", "denial": "nsec"`,
	}[part]
	r.call(http.MethodPut, "/zones/"+part+".example.com/dnssec", fmt.Sprintf(`{"name": "%s.example.com", %s, "margin": "1s", "parent": {"none": true}}`, part, scheme))

	key := r.call(http.MethodPost, "/tsig-keys", fmt.Sprintf(`{"name": %q, "grants": ["*.%[1]s.example.org TXT"]}`, part))
	r.Credentials.TSIG[part] = decode[struct{ Secret string }](r.t, key).Secret
	r.update(part, r.Credentials.TSIG[part], "recorded")

	r.call(http.MethodPut, "/zone-transfers/"+part, fmt.Sprintf(`{"name": %q, "zones": ["%[1]s.example.org"], "key": %[1]q}`, part))
	r.call(http.MethodPut, "/secondary-zones/"+part+".example.net", fmt.Sprintf(`{"name": "%s.example.net", "primaries": [%q], "serveExpired": true}`, part, r.primary))
}

// runDrill runs the part's drill, and waits for its report.
func (r *recorder) runDrill(part string) {
	id := decode[struct{ ID string }](r.t, r.call(http.MethodPost, "/drills", fmt.Sprintf(`{"plan": %q}`, part), "X-Reason: a game day")).ID
	await(r.node, "/drills/"+id, "the end of the drill", func(run struct{ Phase string }) bool { return run.Phase == "done" })
	await(r.node, "/reports", "the drill's report", func(reports struct{ Items []struct{ Drill string } }) bool {
		return slices.Contains(reports.Items, struct{ Drill string }{id})
	})
}

// causeIncident fails a service's primary server, and repairs it.
func (r *recorder) causeIncident(part string) {
	awaitIncident := func(ended bool) {
		if r.Level < incidentsLevel {
			return
		}

		type incident struct{ Ended string }
		await(r.node, "/incidents?service=app."+part+".example.com", "an incident", func(list struct{ Items []incident }) bool {
			return slices.ContainsFunc(list.Items, func(i incident) bool { return (i.Ended != "") == ended })
		})
	}

	r.signal(part, "down")
	awaitIncident(false)
	r.signal(part, "up")
	awaitIncident(true)
}

func (r *recorder) fillControls(part string) {
	r.control("endpoint/"+part+"-east/b", "drain", drainReason(part), "")
	r.control("endpoint/"+part+"-east/c", "force-down", "it lies about its health", "")
	r.control("endpoint/"+part+"-spare/a", "force-up", "its probe is wrong", "")
	r.control("pool/"+part+"-spare", "share", "half its clients", `, "share": 50`)
	r.control("endpoint/"+part+"-spare/b", "drain", "for ten years", `, "expiresIn": "87600h"`)
	r.call(http.MethodDelete, "/controls/"+r.control("endpoint/"+part+"-west/a", "drain", "lifted again", ""), "")

	r.call(http.MethodPut, "/switches/"+part, `{"on": false, "reason": "closed"}`)
}

// fillDrafts leaves an open draft with a review, and a published one.
func (r *recorder) fillDrafts(part string) {
	create := func(title string) string {
		body := fmt.Sprintf(`{"title": %q, "changes": [{"putObject": {"region": {"name": "%s-%[1]s"}}}]}`, title, part)
		return "/drafts/" + decode[struct{ ID string }](r.t, r.call(http.MethodPost, "/drafts", body)).ID
	}

	r.call(http.MethodPost, create("published")+"/publish", "")
	r.call(http.MethodPost, create("open")+"/reviews", `{"verdict": "approve", "comment": "fine"}`, "Authorization: Bearer "+r.Credentials.Tokens[part+"-admin"])
}

// fillOnce stores what a cluster has only one of, and what would get in the way of another part.
func (r *recorder) fillOnce() {
	r.call(http.MethodPut, "/secrets/oidc", `{"value": "the client's secret"}`)
	r.call(http.MethodPut, "/access/oidc", fmt.Sprintf(`{"issuer": %q, "clientID": "meridian", "clientSecret": {"secret": "oidc"},
		"redirectURL": "https://meridian.example.com/api/v1/auth/oidc/callback", "roles": [{"group": "sre", "role": "operator"}]}`, r.website))
	r.call(http.MethodPut, "/review-rules/templates", `{"name": "templates", "kinds": ["template"]}`)
}

// control puts a control in force, and returns its ID. more holds further JSON fields, each after a comma.
func (r *recorder) control(target, action, reason, more string) string {
	r.t.Helper()
	body := fmt.Sprintf(`{"target": %q, "action": %q, "reason": %q%s}`, target, action, reason, more)
	return decode[struct{ ID string }](r.t, r.call(http.MethodPost, "/controls", body)).ID
}

// signal reports the status of the part's primary server, and waits for the verdict.
func (r *recorder) signal(part, status string) {
	r.t.Helper()
	r.call(http.MethodPut, "/signals/"+part, fmt.Sprintf(`{"status": %q, "maxAge": "1h"}`, status))
	r.awaitVerdict(part+"-primary/a", status)
}

// awaitVerdict waits until an endpoint, given as POOL/NAME, is up or down.
func (r *recorder) awaitVerdict(endpoint, status string) {
	r.t.Helper()
	type health struct{ Endpoint, Measured string }
	await(r.node, "/health", endpoint+" is "+status, func(list struct{ Items []health }) bool {
		return slices.ContainsFunc(list.Items, func(h health) bool { return strings.HasSuffix(h.Endpoint, endpoint) && h.Measured == status })
	})
}
