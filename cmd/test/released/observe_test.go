package released

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// An observation is what a node says and answers at one time.
type observation struct {
	Index   uint64                     `json:"index"`   // of the last change that it had applied
	API     map[string]json.RawMessage `json:"api"`     // whole responses, by path
	Answers map[string][]string        `json:"answers"` // by question
	Logins  map[string]string          `json:"logins"`  // what each token and password is accepted as
	Audit   []string                   `json:"audit"`   // the lines of an export, whose hashes cover their exact bytes
}

// incidentsLevel is the feature level of 0.5.0, the first release that records incidents.
const incidentsLevel = 14

// A view is a path of the API that shows stored data.
type view struct {
	path   string // PART stands for each of the parts
	level  int    // of the first release that has it
	fields string // the keys that are compared, at any depth, or "" for all; the others describe the present
	backup bool   // a backup holds it
}

var views = []view{
	{"/config", 0, "", true},
	{"/zones", 0, "items name records", true},
	{"/zones/PART.example.com", 0, "name rrsets type ttl records", true},
	{"/zones/PART.example.org", 0, "name rrsets type ttl records", true},
	{"/zones/PART.example.net", feature.Zones, "name rrsets type ttl records", true},
	{"/zones/PART.example.com/dnssec", feature.Zones, "state ds denial keys tag role algorithm record createdAt published signsKeys signsZone", true},
	{"/controls", 0, "items id target action share kept source reason actor createdAt expiresAt phase override", true},
	{"/health", 0, "items endpoint measured", true},
	{"/tokens", 0, "items id name role scopes createdAt createdBy expiresAt", true},
	{"/users", 0, "items name role scopes disabled createdAt createdBy passwordAt", true},
	{"/access/oidc", 0, "", true},
	{"/secrets", 0, "items name binding uses destinations", true},
	{"/tsig-keys", feature.Zones, "items name algorithm grants updatesPerMinute skipReview rolling createdAt", true},
	{"/drills", 0, "items id plan name actor phase createdAt startedAt endedAt", true},
	{"/reports", 0, "items id kind drill targets result", true},
	{"/drafts", 0, "items id title author createdAt base version state revision reviews actor at approve comment", false},
	{"/switches", 0, "items name on reason actor at rules", false},
	{"/incidents", incidentsLevel, "items began ended services targets", false},
}

// paths returns the view's paths, one for each part if it has a PART.
func (v view) paths() []string {
	if !strings.Contains(v.path, "PART") {
		return []string{v.path}
	}

	var list []string
	for _, part := range parts {
		list = append(list, strings.Replace(v.path, "PART", part, 1))
	}
	return list
}

// questions returns the queries that are recorded for a part.
func questions(part string) (list []question) {
	for line := range strings.Lines(strings.ReplaceAll(`PART.example.com. SOA
		PART.example.com. NS
		PART.example.com. MX
		PART.example.com. DNSKEY
		www.PART.example.com. A 91.10.0.0
		www.PART.example.com. A 8.8.8.0
		app.PART.example.com. A
		geo.PART.example.com. A 91.10.0.0
		geo.PART.example.com. A 8.8.8.0
		geo.PART.example.com. AAAA 8.8.8.0
		alias.PART.example.com. A 91.10.0.0
		any.wild.PART.example.com. TXT
		missing.PART.example.com. A
		last.PART.example.com. TXT
		below.child.PART.example.com. A
		recorded.PART.example.org. TXT
		copied.PART.example.net. TXT`, "PART", part)) {
		list = append(list, parseQuestion(line))
	}
	return list
}

// observe reads the paths and asks the questions that are the keys of like's maps, and tries all credentials.
func (n *node) observe(like *observation, c credentials) *observation {
	n.t.Helper()
	o := &observation{API: map[string]json.RawMessage{}, Answers: map[string][]string{}, Logins: n.logins(c)}
	for path := range like.API {
		o.API[path] = n.call(http.MethodGet, path, "")
	}

	keys := n.signingKeys(like, o)
	for q := range like.Answers {
		o.Answers[q] = n.answer(parseQuestion(q), keys)
	}

	for line := range bytes.Lines(n.call(http.MethodGet, "/audit", "", "Accept: application/x-ndjson")) {
		o.Audit = append(o.Audit, string(bytes.TrimSpace(line)))
	}

	o.Index = decode[clusterStatus](n.t, n.call(http.MethodGet, "/cluster", "")).Applied
	return o
}

// signingKeys returns the DNSKEY records that the API has shown in the recorded observation, or in the present one while
// it is being recorded.
func (n *node) signingKeys(recorded, present *observation) (keys []*dns.DNSKEY) {
	n.t.Helper()
	for path, status := range recorded.API {
		if !strings.HasSuffix(path, "/dnssec") {
			continue
		}
		if status == nil {
			status = present.API[path]
		}

		for _, k := range decode[struct{ Keys []struct{ Record string } }](n.t, status).Keys {
			rr, err := dns.NewRR(k.Record)
			must(n.t, err)
			keys = append(keys, rr.(*dns.DNSKEY))
		}
	}
	return keys
}

// logins returns what the node accepts each token and password as, or the status with which it refuses them.
func (n *node) logins(c credentials) map[string]string {
	n.t.Helper()
	describe := func(reply []byte, err error) string {
		if refusal, ok := errors.AsType[*harness.HTTPError](err); ok {
			return fmt.Sprint("status ", refusal.Status)
		}
		must(n.t, err)

		return fmt.Sprint(decode[struct {
			Actor, Role string
			Scopes      []string
		}](n.t, reply))
	}

	found := map[string]string{}
	for name, token := range c.Tokens {
		found["token "+name] = describe(n.try(http.MethodGet, "/session", "", "Authorization: Bearer "+token))
	}
	for name, password := range c.Passwords {
		found["user "+name] = describe(n.try(http.MethodPost, "/session", fmt.Sprintf(`{"user": %q, "password": %q}`, name, password)))
	}
	return found
}
