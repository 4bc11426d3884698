package status

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/web/api"
)

// Exposures lists what the holder of a lost node still knows after a rekey, or may have made before it, in the order in
// which to end them. Access comes first, because an admin could read new keys. actorName returns an actor's name, or "".
func Exposures(s *policy.State, cluster policy.ClusterStatus, actorName func(string) string) (list []api.Exposure) {
	always := func(kind, advice string, items []api.ExposedItem) {
		list = append(list, api.Exposure{Kind: kind, Advice: advice, Items: append([]api.ExposedItem{}, items...)})
	}
	add := func(kind, advice string, items []api.ExposedItem) {
		if len(items) > 0 {
			always(kind, advice, items)
		}
	}
	origin := func(at int64, actor string) string {
		if actor == "" {
			return clockDate(at)
		}
		return clockDate(at) + " by " + cmp.Or(actorName(actor), actor)
	}

	add("member", "Members that have the present keys, or get them when they return. Act if one may be in other hands.", exposedMembers(s))
	always("address", "Take the lost node's address out of contexts, MERIDIAN_ADDR, Terraform, load balancers and cluster.join.", nil)
	add("token", "Tokens. Revoke those that were on the node, or that you do not know. If one was an admin's, rekey again.", exposedTokens(s, origin))
	add("user", "Users. The node had the hashes of their passwords. Remove strangers, and then rekey again.", exposedUsers(s, origin))
	add("oidc", "Single sign-on. Check its provider and roles.", exposedOIDC(s, origin))
	always("nameserver", "Take the lost node out of your NS records and the delegation, or it can still answer for your zones.", exposedNameservers(s))
	add("dnssec", "DNSSEC keys. Replace the DS record at the registrar too; see /docs/zones/dnssec#a-lost-key.", exposedSigningKeys(s))
	add("tsig", "TSIG keys. Give the peers the new secret before you retire the old one.", exposedTSIGKeys(s))
	add("secret", "Secrets. Change each one at the system that accepts it, and store the new value.", exposedSecrets(s))
	add("passphrase", "Hand-written backup passphrases. Replace each on its node, and keep the old one for older backups.", exposedPassphrases(cluster))
	always("certificate", "Revoke and replace any TLS certificate whose key was on the node.", exposedCertificates(s, cluster))
	always("change", "If the node ran in other hands, look for changes and receivers that are not yours.", []api.ExposedItem{
		exposedItem("changes", "", "meridian audit --limit 1000"),
		exposedItem("receivers", "", "meridian notify list"),
	})
	return list
}

func exposedItem(name, detail string, commands ...string) api.ExposedItem {
	return api.ExposedItem{Name: name, Detail: detail, Commands: commands}
}

// commandFor returns a command line that ends with an object's name.
func commandFor(words, name string) string {
	if strings.HasPrefix(name, "-") {
		words += " --"
	}
	return "meridian " + words + " " + wording.ShellQuote(name)
}

func clockDate(clock int64) string {
	if clock == 0 {
		return "at an unknown time"
	}
	return time.Unix(0, clock).UTC().Format("2006-01-02 15:04:05Z")
}

func exposedMembers(s *policy.State) (list []api.ExposedItem) {
	var edges []string
	for _, m := range s.RekeyPending() {
		if m.Edge {
			edges = append(edges, m.Node)
			continue
		}
		list = append(list, exposedItem(m.Node, "missed the rekey", commandFor("cluster remove --evict", m.Node), "meridian cluster rekey"))
	}

	if len(edges) > 0 {
		slices.Sort(edges)
		list = append(list, exposedItem(strings.Join(edges, ", "), "edges that missed the rekey", "meridian cluster remove --evict EDGE", "meridian cluster rekey"))
	}

	for id, at := range s.Removed.All {
		if r := s.Cluster.Rekey; r != nil && at > r.StartedAt {
			list = append(list, exposedItem(id, "removed "+clockDate(at)+", after the last rekey began", "meridian cluster rekey"))
		}
	}
	return list
}

// exposedTokens leaves out the token that a rekey replaces, and expired ones.
func exposedTokens(s *policy.State, origin func(int64, string) string) (list []api.ExposedItem) {
	for id, t := range s.Tokens.All {
		r := s.Cluster.Rekey
		replaced := t.Name == policy.FirstTokenName && (r == nil || t.CreatedAt == r.StartedAt)
		if !replaced && !t.Expired(s.Clock) {
			it := exposedItem(t.Name, t.Role+", created "+origin(t.CreatedAt, t.CreatedBy), commandFor("token revoke", id))
			it.Role = t.Role
			list = append(list, it)
		}
	}

	slices.SortStableFunc(list, func(a, b api.ExposedItem) int { return strings.Compare(a.Name, b.Name) })
	return list
}

func exposedUsers(s *policy.State, origin func(int64, string) string) (list []api.ExposedItem) {
	for name, u := range s.Users.All {
		detail := fmt.Sprintf("%s, created %s, password set %s", u.Role, origin(u.CreatedAt, u.CreatedBy), clockDate(u.PasswordAt))
		it := exposedItem(name, detail, commandFor("user passwd", name))
		it.Role = u.Role
		list = append(list, it)
	}
	return list
}

// exposedOIDC takes the date from the audit log, because the settings have none.
func exposedOIDC(s *policy.State, origin func(int64, string) string) []api.ExposedItem {
	settings := s.Cluster.OIDC
	if settings == nil {
		return nil
	}

	var last auditlog.Entry
	visit := func(_ string, r auditlog.Record) bool {
		var e auditlog.Entry
		if !bytes.Contains(r.Entry, []byte("oidc")) || json.Unmarshal(r.Entry, &e) != nil || e.Refused != "" {
			return true
		}

		if e.Kind == "oidc.put" || slices.ContainsFunc(e.Edits, func(edit auditlog.Edit) bool { return edit.Object == impact.OIDCObject }) {
			last = e
		}
		return true
	}
	s.AuditKept.All(visit)
	s.Audit.All(visit)

	detail := "set " + origin(last.Clock, last.Actor)
	if settings.ClientSecret != nil {
		detail += "; its client secret is among the secrets"
	}
	return []api.ExposedItem{exposedItem(settings.Issuer, detail, "meridian oidc show > oidc.yaml", "meridian oidc set -f oidc.yaml")}
}

func exposedNameservers(s *policy.State) (list []api.ExposedItem) {
	seen := map[string]bool{}
	for _, stale := range assess.NameserversOf(s).Stale {
		name := stale.Name.String()
		if seen[name] {
			continue
		}
		seen[name] = true

		fix := "meridian zone nameservers"
		if !stale.To.IsValid() {
			fix += " --remove " + wording.ShellQuote(name)
		}
		list = append(list, exposedItem(name, "at "+stale.Host, fix))
	}
	return list
}

func exposedSigningKeys(s *policy.State) (list []api.ExposedItem) {
	visit := func(_ string, signing zonesign.Signing) bool {
		zone := signing.Zone.String()
		it := exposedItem(zone, "", commandFor("zone key roll --emergency", zone))
		if slices.ContainsFunc(signing.Keys, func(k zonesign.Key) bool { return k.Role == zonesign.KeyZSK }) {
			it.Detail = "roll the ZSK once the zone is secure again"
			it.Commands = append(it.Commands, commandFor("zone key roll --zsk", zone))
		}
		if len(signing.Steps) > 0 || signing.Standby {
			it.Detail = strings.TrimSuffix("its keys are changing already, which may have to finish first; "+it.Detail, "; ")
		}

		if len(signing.Keys) > 0 {
			list = append(list, it)
		}
		return true
	}

	s.Signings.All(visit)
	s.Takeovers.All(visit)
	return list
}

func exposedTSIGKeys(s *policy.State) (list []api.ExposedItem) {
	for _, k := range s.TSIGKeys.All {
		name := k.Name.String()
		retire := commandFor("tsig retire", name)
		it := exposedItem(name, "secret set "+clockDate(max(k.CreatedAt, k.RolledAt)), commandFor("tsig roll", name), retire)
		if k.Previous != nil { // the running roll must end first
			it.Commands = slices.Insert(it.Commands, 0, retire)
		}
		list = append(list, it)
	}
	return list
}

func exposedSecrets(s *policy.State) (list []api.ExposedItem) {
	for name := range s.Secrets.Refs {
		list = append(list, exposedItem(name, "", commandFor("secret set", name)))
	}
	return list
}

func exposedPassphrases(cluster policy.ClusterStatus) (list []api.ExposedItem) {
	for _, m := range cluster.Members {
		b := m.Backups
		if b == nil || (b.Passphrase != policy.PassphraseOwn && b.Passphrase != policy.PassphraseRetired) {
			continue
		}

		if cluster.UnderChart {
			list = append(list, exposedItem(m.Node, "the thief can open its new backups too; change the Secret that config.backup.passphraseFile names in the Helm values"))
			continue
		}

		const detail = "the thief can open its new backups too; with Helm, change the Secret instead"
		file := wording.ShellQuote(b.PassphraseFile)
		list = append(list, exposedItem(m.Node, detail, "sudo cp -p "+file+" "+file+".old", "sudo tee "+file+" < NEW-PASSPHRASE-FILE > /dev/null"))
	}
	return list
}

func exposedCertificates(s *policy.State, cluster policy.ClusterStatus) (list []api.ExposedItem) {
	for _, c := range s.Certificates.All {
		const detail = "the node had its key and the ACME account's; to order another, add a name to "
		names := strings.Join(c.Names, ", ")
		if cluster.UnderChart {
			list = append(list, exposedItem(names, detail+"config.acme.names in the Helm values"))
		} else {
			list = append(list, exposedItem(names, detail+"acme.names in each node.yaml", "sudo systemctl reload meridian"))
		}
	}
	return list
}
