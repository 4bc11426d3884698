package change

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// auditEntries returns all audit entries and their records, oldest first.
func auditEntries(t testingT, s *policy.State) (list []auditlog.Entry, records []auditlog.Record) {
	t.Helper()
	err := Audit(s, func(r auditlog.Record, e auditlog.Entry, after map[string]json.RawMessage) bool {
		for _, edit := range e.Edits {
			if v := after[edit.ID()]; v == nil && edit.After != "" {
				t.Fatalf("entry %d (%s): what %s was after it is not known", e.Seq, e.Kind, edit.Object)
			}
		}
		list, records = append(list, e), append(records, r)
		return true
	})
	if err != nil {
		t.Fatalf("reading the audit log: %v", err)
	}

	slices.Reverse(list)
	slices.Reverse(records)
	return list, records
}

// verifyAuditChain checks the hash chain of audit records from its beginning.
func verifyAuditChain(records []auditlog.Record) error {
	before := ""
	for _, r := range records {
		if _, err := r.Check(before); err != nil {
			return err
		}
		before = r.Hash
	}
	return nil
}

// configText returns the configuration and zones, which a rollback restores, as text for comparison.
func configText(t testingT, s *policy.State) string {
	t.Helper()
	var b strings.Builder
	b.Write(mustJSON(s.Config()))

	for _, z := range s.Zones.All {
		fmt.Fprintf(&b, "\n%s %d %x", z.Name, z.Records, z.Owners.Sum())
		z.Sets(func(name dnszone.Name, set dnszone.RRset) bool {
			fmt.Fprintf(&b, "\n%s %d %d %x", name, set.Type, set.TTL, set.Data)
			return true
		})
	}
	return b.String()
}

// After any sequence of changes, every revision has an audit entry and can be restored byte for byte.
func TestEveryRevisionCanBeReached(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cl := startCluster(t).withLevel(feature.Review)
		at := map[uint64]string{cl.s.Revision: configText(t, cl.s)}
		since := cl.s.Revision

		for range rapid.IntRange(1, 30).Draw(t, "changes") {
			before := cl.s
			c := drawChange(t, cl.s)
			o := cl.apply(c)
			entries, _ := auditEntries(t, cl.s)
			newest := auditlog.Entry{}
			if len(entries) > 0 {
				newest = entries[len(entries)-1]
			}
			if cl.s.Revision != before.Revision && (newest.Revision != cl.s.Revision || newest.Index != cl.s.Index || newest.Actor != c.Actor || newest.Reason != c.Reason) {
				t.Fatalf("%s made revision %d, and the newest entry is %+v", KindOf(c.Body), cl.s.Revision, newest)
			}
			if o.Refused != nil && !o.Replayed && !kindOf(c.Body).has(unaudited) && newest.Refused != o.Stored(cl.s.Feature).Refused.Error() && KindOf(c.Body) != "stage.commit" {
				t.Fatalf("%s is refused, %v, and the newest entry is %+v", KindOf(c.Body), o.Refused, newest)
			}
			at[cl.s.Revision] = configText(t, cl.s)
		}

		_, records := auditEntries(t, cl.s)
		if err := verifyAuditChain(records); err != nil {
			t.Fatalf("verifying the audit chain: %v", err)
		}

		for rev := since; rev <= cl.s.Revision; rev++ {
			s, err := AtRevision(cl.s, rev)
			if err != nil {
				t.Fatalf("revision %d: %v", rev, err)
			}
			if got := configText(t, s); got != at[rev] {
				t.Fatalf("revision %d is\n%s\nwant\n%s", rev, got, at[rev])
			}
		}

		back := rapid.Uint64Range(since, cl.s.Revision).Draw(t, "back to")
		before := cl.s
		if o := cl.apply(Change{Actor: "a", Body: Rollback{back, true}}); o.Refused == nil && configText(t, cl.s) != at[back] {
			t.Fatalf("the rollback to %d gives\n%s\nwant\n%s", back, configText(t, cl.s), at[back])
		} else if o.Refused != nil && configText(t, cl.s) != configText(t, before) {
			t.Fatalf("the rollback to %d is refused and changed something", back)
		} else if o.Refused == nil && at[back] != configText(t, before) {
			again, err := AtRevision(cl.s, before.Revision)
			if err != nil || configText(t, again) != configText(t, before) {
				t.Fatalf("the rollback cannot be rolled back: %v", err)
			}
		}
	})
}

func TestAuditRecordsChanges(t *testing.T) {
	cl := startCluster(t)
	cl.accept(PutZone{zone(t, "example.com")})
	if cl.s.AuditHead != nil || cl.s.Audit.Len() > 0 {
		t.Fatal("there is an audit before every node knows it")
	}

	cl.withLevel(feature.Review)
	cl.acceptChange(Change{Actor: "alice", From: "192.0.2.7", Request: "r1", Reason: "why not", Body: PutConfig{Config: config("us", "eu")}})
	cl.reject(apierr.NotFound, "no zone", DeleteZone{name("other.example.")})
	cl.accept(EditZone{Zone: name("example.com"), Updates: []Update{{Add, name("new.example.com"), dnszone.TypeA, 60, [][]byte{{192, 0, 2, 1}}}}})
	cl.accept(PutControl{Target: "region/us", Action: policy.Drain})
	cl.accept(PutSecret{secrets.Secret{Name: "key", Sealed: []byte("sealed")}})
	entries, records := auditEntries(t, cl.s)
	var lines []string
	for _, e := range entries {
		line := fmt.Sprintf("%d %s %s %s", e.Seq, e.Kind, e.Object, e.Refused)
		for _, edit := range e.Edits {
			line += " " + edit.Object
		}
		lines = append(lines, strings.TrimSpace(line))
	}

	mustList(t, "the entries", lines,
		"1 config.put   region/ap pool/ap service/www.example.com",
		"2 zone.delete zone/other.example there is no zone other.example",
		"3 zone.edit zone/example.com  rrset/new.example.com/1",
		"4 control.put region/us  control/c"+fmt.Sprint(cl.index-1),
		"5 secret.put secret/key  secret/key")

	if e := entries[0]; e.Actor != "alice" || e.From != "192.0.2.7" || e.Request != "r1" || e.Reason != "why not" || e.Revision == 0 {
		t.Fatalf("first entry = %+v, want alice from 192.0.2.7, with request r1, her reason and a revision", e)
	}

	for _, r := range records {
		if bytes.Contains(r.Entry, []byte("c2VhbGVk")) { // "sealed" in base64
			t.Fatalf("the audit holds a secret: %s", r.Entry)
		}
	}

	if got := roundTrip(t, cl.s); got.Hash() != cl.s.Hash() || got.AuditHead.Hash != cl.s.AuditHead.Hash {
		t.Fatal("the audit does not survive being written and read")
	}

	// A flipped byte or a removed entry is detected and located (S-20).
	for i := range records {
		bad := slices.Clone(records)
		bad[i].Entry = bytes.Replace(bad[i].Entry, []byte(`"seq"`), []byte(`"sEq"`), 1)
		if err := verifyAuditChain(bad); err == nil || !strings.Contains(err.Error(), fmt.Sprintf("entry %d ", i+1)) {
			t.Errorf("entry %d: %v", i+1, err)
		}
		if err := verifyAuditChain(slices.Delete(slices.Clone(records), i, i+1)); err == nil && i < len(records)-1 {
			t.Errorf("without entry %d: %v", i+1, err)
		}
	}
}

func TestRollbackIsRefused(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Review)
	start := cl.s.Revision
	cl.accept(PutZone{zone(t, "example.net")})
	zoned := cl.s.Revision
	conf := config("us", "eu")
	conf.Services[0].Name = name("www.example.net")
	cl.accept(PutConfig{Config: conf})
	rev := cl.s.Revision
	cl.reject(apierr.NotFound, "there is no revision 99 yet", Rollback{Revision: 99})
	cl.reject(apierr.NotFound, "the oldest available is", Rollback{Revision: 0})

	o := cl.accept(Rollback{Revision: rev})
	if cl.s.Revision != rev || len(o.Warnings) == 0 {
		t.Fatalf("a rollback to what is made revision %d: %+v", cl.s.Revision, o)
	}

	// The limit on deletions applies to a rollback.
	var many policy.Config
	for i := range 30 {
		many.Regions = append(many.Regions, policy.Region{Name: fmt.Sprintf("r%d", i)})
	}

	cl.accept(PutConfig{Config: many, Merge: true})
	cl.reject(apierr.Unsafe, "at once requires force", Rollback{Revision: rev})
	cl.accept(Rollback{Revision: rev, Force: true})

	// A rollback deletes and restores a zone together with its services, although the zone cannot be deleted alone.
	cl.reject(apierr.Conflict, "service www.example.net steers", DeleteZone{name("example.net")})
	cl.accept(Rollback{Revision: start})
	if cl.s.Services.Has("www.example.net") || cl.s.Zones.Has(name("example.net").Key()) {
		t.Fatal("the service or its zone is there still")
	}

	cl.accept(Rollback{Revision: rev})
	if !cl.s.Services.Has("www.example.net") || !cl.s.Zones.Has(name("example.net").Key()) {
		t.Fatal("the service or its zone is not there again")
	}

	cl.accept(Rollback{Revision: zoned})
	cl.rejectChange(apierr.Stale, "based on 3", Change{Actor: "a", IfMatch: new(uint64(3)), Body: Rollback{Revision: start}})
}

// A change too large for the audit log gives a warning, and no rollback can go past it.
func TestAuditOmitsOversizedChange(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Review)
	cl.accept(PutZone{zone(t, "example.com")})
	rev := cl.s.Revision

	big := func(fill byte) *dnszone.Zone {
		z := zone(t, "example.com")
		for i := range 400 {
			if err := z.Set(name(fmt.Sprintf("n%d.example.com", i)), dnszone.RRset{Type: 65280, TTL: 60, Data: [][]byte{bytes.Repeat([]byte{fill}, 60_000)}}); err != nil {
				t.Fatal(err)
			}
		}
		return z
	}

	cl.accept(PutZone{big(1)}) // a new zone takes only its names
	if s, err := AtRevision(cl.s, rev); err != nil || s.Zones.Len() != 1 {
		t.Fatalf("AtRevision(%d) before a large new zone: error %v, want a state with one zone", rev, err)
	}
	if o := cl.accept(PutZone{big(2)}); len(o.Warnings) == 0 {
		t.Error("no warning that the change cannot be undone")
	}

	cut := cl.s.Revision
	cl.reject(apierr.NotFound, "the oldest available is", Rollback{Revision: rev})
	cl.accept(Rollback{Revision: cl.s.Revision})

	// The limit stays when older entries expire.
	for range auditlog.MaxEntries {
		cl.s = cl.s.Clone()
		cl.s.AppendAudit(auditlog.Entry{Kind: "told"})
		if cl.s.AuditHead.First > 2 {
			break
		}
	}
	mustEqual(t, "the oldest revision", cl.s.AuditHead.Since, cut)
}

// Each table of the state is audited, or is listed here as exempt.
func TestEveryTableIsAudited(t *testing.T) {
	leave := strings.Fields("IDs Unpruned EntryPoints FailingReceivers Zones Takeovers Lingering Arrivals Released Verdicts Removed Staged Requests RequestLog Updates Certificates Latencies Loads Sources Retractions NameLosses Undrains Registrants Registrations EmptiedDrains FormerAddresses FormerTokens Sheds Weights Primaries Handovers Notified Incidents Audit AuditKept Paces Schedules Reports Resolutions Editions Flats Fetched") // zones are audited separately
	s, shown := reflect.TypeFor[policy.State](), len(leave)
	for field := range s.Fields() {
		if strings.HasSuffix(field.Type.String(), "Table") {
			shown--
		}
	}

	if -shown != len(auditTables)-2 { // the OIDC and geolocation settings are not tables
		t.Errorf("State has %d tables beside %v, and %d are audited: put the new one into auditTables, or here", -shown, leave, len(auditTables))
	}
}
