package change

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/cowtree"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// auditTable gives the audit log and rollbacks uniform access to one table of the state.
type auditTable struct {
	prefix string // of its objects' IDs
	// touched lists the keys that may differ between two states.
	touched func(was, is *policy.State) []string
	// value returns an object's JSON without any credential, or nil if the object does not exist.
	value func(s *policy.State, key string) json.RawMessage
	count func(s *policy.State) int
	// set stores an object, or deletes it if value is nil. If set is nil, rollbacks leave the table alone.
	set func(s *policy.State, key string, value json.RawMessage, rev uint64) error
}

// auditTables lists all audited tables, in the order in which their edits appear in an entry. TestEveryTableIsAudited
// requires each table of the state to be here or explicitly exempt.
var auditTables = slices.Concat(configTables, nonConfigTables)

// configTables are the audited tables of the configuration document.
var configTables = func() (list []auditTable) {
	for _, k := range policy.ObjectKinds {
		list = append(list, configTable(k))
	}
	return append(list, geolocationTable)
}()

// nonConfigTables are the audited tables outside the configuration document.
var nonConfigTables = []auditTable{
	treeTable("control/", func(s *policy.State) *policy.ControlTable { return s.Controls }, func(c policy.Control) any {
		c.Person = ""
		return c.Decision()
	}),
	treeTable("member/", func(s *policy.State) *policy.MemberTable { return s.Members }, func(m policy.Member) any { return m }),
	treeTable("stop/", func(s *policy.State) *policy.StopTable { return s.Stops }, func(v policy.Stop) any {
		if v.Shutdown != nil {
			v.Shutdown = &policy.Shutdown{At: v.Shutdown.At} // the rest may be large
		}
		return v
	}),
	treeTable("signal/", func(s *policy.State) *policy.SignalTable { return s.Signals }, func(v policy.Signal) any { return v }),
	treeTable("switch/", func(s *policy.State) *policy.SwitchTable { return s.Switches }, func(v policy.Switch) any {
		v.Person = ""
		return v
	}),
	signingTable,
	treeTable("token/", func(s *policy.State) *policy.TokenTable { return s.Tokens }, func(t policy.Token) any {
		t.Hash, t.UsedAt = nil, 0
		t.Person = ""
		return t
	}),
	tsigTable,
	treeTable("draft/", func(s *policy.State) *policy.DraftTable { return s.Drafts }, auditedDraft),
	treeTable("user/", func(s *policy.State) *policy.UserTable { return s.Users }, func(u policy.User) any {
		u.Password = nil
		return u
	}),
	treeTable("session/", func(s *policy.State) *policy.SessionTable { return s.Sessions }, func(v policy.Session) any {
		v.Person = ""
		return v
	}),
	treeTable("drill/", func(s *policy.State) *policy.DrillTable { return s.Drills }, func(r policy.Drill) any {
		return auditedDrill{r.ID, r.Plan.Name, r.Phase, r.Actor, r.Reason, r.Practice, r.Code, r.Decision().Problem, r.Why, r.Real, forcedDrains(&r)}
	}),
	treeTable("secret/", func(s *policy.State) *policy.SecretTable { return s.Secrets }, auditedSecret),
	oidcTable,
}

// configTable returns the auditTable for one kind of configuration object.
func configTable(k policy.ObjectKind) auditTable {
	return auditTable{
		prefix:  k.ID + "/",
		touched: k.Touched,
		value:   k.JSON,
		count:   k.Len,
		set: func(s *policy.State, key string, value json.RawMessage, rev uint64) error {
			if value == nil {
				k.Delete(s, key)
				return nil
			}

			next := k.New()
			if err := json.Unmarshal(value, next); err != nil {
				return err
			}

			k.Set(s, key, next, rev)
			return nil
		},
	}
}

// treeTable returns a read-only auditTable for a tree of the state. redact returns the form of a row that the audit log
// may show.
func treeTable[T cowtree.Table[T, V], V any](prefix string, tree func(*policy.State) T, redact func(V) any) auditTable {
	return auditTable{
		prefix:  prefix,
		touched: func(was, is *policy.State) []string { return tree(is).Touched(tree(was)) },
		value: func(s *policy.State, key string) json.RawMessage {
			v, ok := tree(s).Get(key)
			if !ok {
				return nil
			}
			return mustJSON(redact(v))
		},
		count: func(s *policy.State) int { return tree(s).Len() },
	}
}

// mustJSON returns the JSON encoding of v. It panics on failure, which is impossible for a value in the state.
func mustJSON(v any) json.RawMessage {
	b, err := json.Marshal(v)
	if err != nil {
		panic("change: a noun that cannot be encoded: " + err.Error())
	}
	return b
}

// auditedRRset is an RRset as the audit log stores it.
type auditedRRset struct {
	TTL  uint32   `json:"ttl"`
	Data [][]byte `json:"data"`
}

// rrsetValue returns the audit log's JSON for an RRset, or nil if set is nil.
func rrsetValue(set *dnszone.RRset) json.RawMessage {
	if set == nil {
		return nil
	}
	return mustJSON(auditedRRset{set.TTL, set.Data})
}

// rrsetID returns the audit log's ID for an RRset, such as "rrset/www.example.com/1".
func rrsetID(name dnszone.Name, typ uint16) string {
	return "rrset/" + name.String() + "/" + strconv.Itoa(int(typ))
}

// ParseRRsetID parses the ID of an RRset in an audit entry.
func ParseRRsetID(id string) (name dnszone.Name, typ uint16, ok bool) {
	rest, ok := strings.CutPrefix(id, "rrset/")
	at := strings.LastIndexByte(rest, '/')
	if !ok || at < 0 {
		return "", 0, false
	}

	n, err := strconv.ParseUint(rest[at+1:], 10, 16)
	if err != nil {
		return "", 0, false
	}

	name, err = dnszone.ParseName(rest[:at])
	return name, uint16(n), err == nil
}

// ParseRRsetValue parses an RRset in an audit entry. A nil value gives an RRset without records.
func ParseRRsetValue(typ uint16, value json.RawMessage) (dnszone.RRset, error) {
	set := dnszone.RRset{Type: typ}
	if value == nil {
		return set, nil
	}
	var v auditedRRset
	err := json.Unmarshal(value, &v)
	set.TTL, set.Data = v.TTL, v.Data
	return set, err
}

// zoneValue returns the audit log's JSON for a zone, which only records that the zone exists. Its RRsets are separate
// edits.
func zoneValue(z *dnszone.Zone) json.RawMessage {
	if z == nil {
		return nil
	}
	return json.RawMessage("{}")
}

// oidcTable presents the OIDC settings to the audit log. They contain only the name of the client secret.
var oidcTable = auditTable{
	prefix: impact.OIDCObject,
	touched: func(was, is *policy.State) []string {
		if is.Feature < feature.Grants || was.Cluster.OIDC == is.Cluster.OIDC {
			return nil
		}
		return []string{""}
	},
	value: func(s *policy.State, _ string) json.RawMessage {
		if s.Cluster.OIDC == nil {
			return nil
		}
		return mustJSON(s.Cluster.OIDC)
	},
}

// auditedDraft returns a draft as the audit log shows it: without persons, and with a checksum in place of its change,
// which is audited when published.
func auditedDraft(v policy.Draft) any {
	v.Person = ""
	v.Reviews = slices.Clone(v.Reviews)
	for i := range v.Reviews {
		v.Reviews[i].Person = ""
	}

	return struct {
		policy.Draft
		Body string `json:"body,omitempty"`
	}{v.Decision(), auditlog.Sum(v.Body)}
}

// auditedSecret returns a secret as the audit log shows it, with a checksum in place of the sealed value.
func auditedSecret(v secrets.Secret) any {
	shown := map[string]any{"name": v.Name, "sealed": auditlog.Sum(v.Sealed)}
	if v.Binding != nil {
		shown["binding"] = v.Binding
	}
	return shown
}

// tsigTable presents TSIG keys to the audit log: by name, and with checksums in place of sealed secrets.
var tsigTable = auditTable{
	prefix: tsigPrefix,
	touched: func(was, is *policy.State) (names []string) {
		for _, key := range is.TSIGKeys.Touched(was.TSIGKeys) {
			names = append(names, dnszone.NameOfKey(key).String())
		}
		return names
	},
	value: func(s *policy.State, text string) json.RawMessage {
		name, err := dnszone.ParseName(text)
		k, ok := s.TSIGKeys.Get(name.Key())
		if err != nil || !ok {
			return nil
		}
		return mustJSON(map[string]any{
			"name": k.Name, "algorithm": k.Algorithm, "sealed": auditlog.Sum(k.Sealed), "rolling": len(k.Previous) > 0,
			"grants": zonefile.FormatGrants(k.Grants), "updatesPerMinute": k.UpdateRate(), "skipReview": k.SkipReview,
		})
	},
	count: func(s *policy.State) int { return s.TSIGKeys.Len() },
}

// signingTable presents Signings and Takeovers to the audit log: steps and public data, without private keys or routine
// checks.
var signingTable = auditTable{
	prefix: "dnssec/",
	count:  func(s *policy.State) int { return s.Signings.Len() + s.Takeovers.Len() },
	touched: func(was, is *policy.State) (names []string) {
		for _, key := range is.SigningsTouched(was) {
			names = append(names, dnszone.NameOfKey(key).String())
		}
		return names
	},
	value: func(state *policy.State, name string) json.RawMessage {
		zone, err := dnszone.ParseName(name)
		if err != nil {
			return nil
		}

		s := state.SigningOf(zone.Key())
		if s == nil {
			return nil
		}

		keys := map[uint16]zonesign.Key{}
		for _, k := range s.Keys {
			k.Sealed = nil
			keys[dnskey.Tag(k.DNSKEY)] = k
		}

		value := map[string]any{
			"state": rollover.StateOf(s), "step": rollover.Step(s), "keys": keys, "foreign": append([]zonesign.ForeignRecord{}, s.Foreign...),
		}
		if len(s.Delegation.Overridden) > 0 {
			value["overridden"] = s.Delegation.Overridden
		}
		return mustJSON(value)
	},
}
