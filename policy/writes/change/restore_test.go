package change

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
)

// restoreOf writes a backup of a state, and returns the change that restores it.
func restoreOf(t *testing.T, s *policy.State, b Backup) Restore {
	t.Helper()
	var file bytes.Buffer
	if _, err := b.Write(&file, s); err != nil {
		t.Fatal(err)
	}

	from, h, err := ReadBackupWithin(&file, feature.Latest, nil)
	if err != nil {
		t.Fatal(err)
	}

	r, err := NewRestore(from, h)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// freshCluster returns a cluster with another ID that has never been configured.
func freshCluster(t *testing.T) *testCluster {
	cl := newTestCluster(t)
	cl.accept(InitCluster{
		Cluster: policy.Cluster{ID: "new", JoinKeys: map[string][]byte{"n": {1}}}, Member: policy.Member{ID: "n1", Node: "new1", Feature: feature.Latest, Voter: true},
		Token: policy.Token{ID: "n", Hash: []byte{4}, Role: policy.RoleAdmin}, Feature: feature.Latest,
	})
	return cl
}

func TestRestoreIntoARunningCluster(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest).withEditors()
	cl.accept(PutSecret{secrets.Secret{Name: "s", Sealed: []byte("one")}})
	want := configText(t, cl.s)
	r := restoreOf(t, cl.s, Backup{History: true})

	cl.accept(PutSecret{secrets.Secret{Name: "s", Sealed: []byte("two")}})
	cl.accept(PutSecret{secrets.Secret{Name: "later", Sealed: []byte("three")}})
	cl.accept(PutZone{zone(t, "example.org", "www.example.org A")})
	cl.accept(PutZone{zone(t, "example.com", "other.example.com A")})
	cl.accept(DeleteObject{Object: "service/www.example.com"})
	cl.accept(PutMember{ID: "m2", Node: "ns2", Feature: feature.Latest})
	cl.accept(PutUser{policy.User{Name: "later", Password: []byte{1}, Role: policy.RoleEditor}})
	cl.s = cl.s.Clone()
	cl.s.Tokens.Delete("cleo")
	before := cl.s

	o := cl.accept(r)
	if configText(t, cl.s) != want {
		t.Error("the document or the zones are not those of the backup")
	}
	if v, _ := cl.s.Secrets.Get("s"); string(v.Sealed) != "one" || !cl.s.Secrets.Has("later") {
		t.Errorf("the secret is %q, and there are %v", v.Sealed, keys(cl.s.Secrets))
	}
	mustEqual(t, "the revision", o.Revision, before.Revision+1)
	mustEqual(t, "the members' sum", cl.s.Members.Sum(), before.Members.Sum())
	mustEqual(t, "the tokens' sum", cl.s.Tokens.Sum(), before.Tokens.Sum())
	mustEqual(t, "the users' sum", cl.s.Users.Sum(), before.Users.Sum())
	mustEqual(t, "the audit's newest entry", cl.s.AuditHead.Seq, before.AuditHead.Seq+1)
	for _, z := range cl.s.Zones.All {
		if z.Rev != o.Revision {
			t.Errorf("the zone %s is at revision %d", z.Name, z.Rev)
		}
	}
	// A restore can be rolled back like any other change.
	cl.accept(Rollback{Revision: before.Revision})
	if configText(t, cl.s) != configText(t, before) {
		t.Error("the rollback did not bring back what was before")
	}
	// Again, with tokens and users.
	r.Access = true
	cl.accept(r)
	if !cl.s.Tokens.Has("cleo") || !cl.s.Users.Has("later") {
		t.Errorf("there are the tokens %v and the users %v", keys(cl.s.Tokens), keys(cl.s.Users))
	}
	before = cl.s
	if o := cl.accept(r); o.Revision != before.Revision || !strings.Contains(strings.Join(o.Warnings, " "), "already") || cl.s.AuditHead.Seq != before.AuditHead.Seq {
		t.Errorf("a second time it gives %+v", o)
	}
}

// A restore rebuilds only the names that differ in an existing zone. A node that read its state from a file, so that
// its trees share no structure, reaches the same state.
func TestRestoreRebuildsOnlyChangedNames(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest)
	many := []string{"static.example.com A", "a.b.c.example.com TXT", "gone.d.example.com A", "both.example.com A", "both.example.com AAAA"}
	for i := range 100 {
		many = append(many, fmt.Sprintf("h%d.example.com A", i))
	}
	was := zone(t, "example.com", many...)
	cl.accept(PutZone{was})
	r := restoreOf(t, cl.s, Backup{})
	now := was.Copy()
	for _, set := range []struct {
		name string
		dnszone.RRset
	}{
		{"example.com", dnszone.RRset{Type: dnszone.TypeSOA, TTL: 60, Data: [][]byte{bytes.Replace(was.SOA().Data[0], []byte("admin"), []byte("other"), 1)}}},
		{"static.example.com", dnszone.RRset{Type: dnszone.TypeA, TTL: 5, Data: [][]byte{{192, 0, 2, 7}, {192, 0, 2, 8}}}},
		{"both.example.com", dnszone.RRset{Type: dnszone.TypeAAAA}},
		{"gone.d.example.com", dnszone.RRset{Type: dnszone.TypeA}},
		{"new.e.example.com", dnszone.RRset{Type: dnszone.TypeA, TTL: 5, Data: [][]byte{{192, 0, 2, 7}}}},
	} {
		if err := now.Set(name(set.name), set.RRset); err != nil {
			t.Fatal(err)
		}
	}
	cl.accept(PutZone{now})
	before := cl.s
	other := testCluster{t: t, s: roundTrip(t, before), index: cl.index}
	cl.accept(r)
	other.accept(r)
	mustEqual(t, "the hash on a node that has read its state", other.s.Hash(), cl.s.Hash())
	mustEqual(t, "the audit there", other.s.AuditHead.Hash, cl.s.AuditHead.Hash)

	is, old := zoneNamed(cl.s, "example.com"), zoneNamed(before, "example.com")
	mustEqual(t, "how many records there are", is.Records, was.Records)
	mustEqual(t, "how many names there are", is.Owners.Len(), was.Owners.Len())
	for key, o := range was.Owners.All {
		if got, _ := is.Owners.Get(key); got == nil || !reflect.DeepEqual(*got, *o) {
			t.Errorf("%s is %+v, and was %+v", dnszone.NameOfKey(key), got, o)
		}
	}
	if touched, ok := is.Owners.Since(old.Owners); !ok || len(touched) > 20 {
		t.Errorf("of %d names %d were rebuilt (%v)", is.Owners.Len(), len(touched), ok)
	}
}

func TestRestoreIntoANewCluster(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest).withEditors()
	cl.accept(PutUser{policy.User{Name: "dora", Password: []byte{1}, Role: policy.RoleEditor}})
	cl.accept(PutZone{zone(t, "example.com", "www2.example.com A")})
	cl.accept(PutControl{Target: "region/us", Action: policy.Drain})
	cl.recordVerdict("us/a@web", policy.Down)

	old := cl.s
	for _, history := range []bool{true, false} {
		n := freshCluster(t)
		o := n.accept(restoreOf(t, old, Backup{History: history}))
		if configText(t, n.s) != configText(t, old) {
			t.Error("the document or the zones are not those of the backup")
		}
		if o.Revision <= old.Revision || !n.s.Tokens.Has("n") || !n.s.Tokens.Has("anna") || !n.s.Users.Has("dora") || n.s.Members.Len() != 1 || n.s.Controls.Len() != 1 || n.s.Cluster.ID != "new" {
			t.Errorf("revision %d after %d; tokens %v, users %v, members %v, controls %v", o.Revision, old.Revision, keys(n.s.Tokens), keys(n.s.Users), keys(n.s.Members), keys(n.s.Controls))
		}
		if v, _ := n.s.Verdicts.Get("us/a@web"); v.Status != policy.Down {
			t.Errorf("what was down is %v", v.Status)
		}
		if !history {
			continue
		}
		if _, records := auditEntries(t, n.s); verifyAuditChain(records) != nil || len(records) < 4 {
			t.Errorf("of %d entries: %v", len(records), verifyAuditChain(records))
		}

		for _, rev := range []uint64{old.Revision, old.Revision - 2} {
			then, err := AtRevision(old, rev)
			if err != nil {
				t.Fatal(err)
			}
			now, err := AtRevision(n.s, rev)
			if err != nil || configText(t, now) != configText(t, then) {
				t.Errorf("revision %d is another in the new cluster: %v", rev, err)
			}
		}
	}

	// A cluster that was once configured is not fresh, even if it is empty now.
	n := freshCluster(t)
	n.accept(putRegion("sa", 1))
	n.accept(DeleteObject{Object: "region/sa"})
	head := n.s.AuditHead.Seq
	n.accept(restoreOf(t, old, Backup{History: true}))

	if n.s.Tokens.Has("anna") || n.s.AuditHead.Seq != head+1 {
		t.Errorf("the audit ends at %d after %d, and there are the tokens %v", n.s.AuditHead.Seq, head, keys(n.s.Tokens))
	}
}

// Current controls stay. The backup's controls come back, and its ramps do not advance.
func TestRestoreControls(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest)
	cl.accept(PutControl{Target: "region/us", Action: policy.Drain, ExpiresIn: units.Duration(time.Hour)})
	cl.accept(PutControl{Target: "region/eu", Action: policy.Drain, Ramp: &policy.RampPlan{Steps: []int{60, 30, 0}, Every: units.Duration(time.Minute)}})
	cl.accept(PutControl{Target: "pool/ap", Action: policy.ForceUp, StartsIn: units.Duration(2 * time.Hour)})
	cl.s = cl.s.Clone()
	cl.s.Controls.Set("c-drill", policy.Control{ID: "c-drill", Target: "region/eu", Action: policy.ForceDown, Source: policy.ByDrill, Drill: "d1"})
	r := restoreOf(t, cl.s, Backup{})
	r.Controls = true
	old := cl.s
	for _, id := range keys(cl.s.Controls) {
		cl.s.Controls.Delete(id)
	}
	describe := func(s *policy.State) (list []string) {
		for _, c := range s.Controls.All {
			list = append(list, strings.TrimSpace(strings.Join([]string{string(c.Action), c.Target, string(c.Phase)}, " ")))
		}
		return list
	}
	cl.accept(r)
	mustList(t, "the controls", describe(cl.s), "drain region/us", "drain region/eu", "force-up pool/ap planned")
	for _, c := range cl.s.Controls.All {
		if (c.Target == "region/eu" && c.KeptPercent() != 60) || old.Controls.Has(c.ID) {
			t.Errorf("%s came back as %s and leaves %d %%", c.Target, c.ID, c.KeptPercent())
		}
	}
	before := cl.s.Controls.Sum()
	cl.acceptChange(Change{Clock: cl.s.Clock + int64(10*time.Minute), Body: ExpireControls{}})
	mustEqual(t, "the controls' sum ten minutes later", cl.s.Controls.Sum(), before)
	cl.accept(r)
	mustEqual(t, "the controls' sum after the same restore", cl.s.Controls.Sum(), before)

	// A control that would empty a service is not restored, nor is an expired one.
	for _, id := range keys(cl.s.Controls) {
		cl.accept(DeleteControl{ID: id})
	}
	cl.accept(PutControl{Target: "region/eu", Action: policy.Drain})
	cl.accept(PutControl{Target: "pool/eu", Action: policy.Drain, ExpiresIn: units.Duration(time.Minute)})
	r = restoreOf(t, cl.s, Backup{})
	r.Controls = true
	cl.acceptChange(Change{Clock: cl.s.Clock + int64(time.Hour), Body: ExpireControls{}})
	for _, id := range keys(cl.s.Controls) {
		cl.accept(DeleteControl{ID: id})
	}
	cl.accept(PutControl{Target: "region/ap", Action: policy.Drain})
	cl.accept(PutControl{Target: "region/us", Action: policy.Drain})
	o := cl.accept(r)
	mustList(t, "the controls", describe(cl.s), "drain region/ap", "drain region/us")
	if text := strings.Join(o.Warnings, "\n"); !strings.Contains(text, "the drain of region/eu (test: because) is not restored") || strings.Contains(text, "pool/eu") {
		t.Errorf("it warns of %s", text)
	}
}

func TestRestoreUnderReviewRule(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest).withEditors()
	cl.s.Tokens.Set("boss", policy.Token{ID: "boss", Role: policy.RoleAdmin})
	r := restoreOf(t, cl.s, Backup{})
	cl.accept(PutZone{zone(t, "example.com", "other.example.com A")})
	cl.accept(PutObject{Config: policy.Config{ReviewRules: []policy.ReviewRule{{Name: "four", Kinds: []string{"zone"}}}}})
	o := cl.reject(apierr.Unsafe, "requires 1 other person to approve changes to", r)
	mustEqual(t, "the rule that may be overridden", o.Refused.Problems[0].Rule, "four")
	cl.rejectChange(apierr.Forbidden, "requires the admin", Change{Actor: "anna", Override: []string{"four"}, Body: r})
	cl.rejectChange(apierr.Invalid, "there is no safety rule", Change{Actor: "boss", Override: []string{"four", "five"}, Body: r})
	cl.acceptChange(Change{Actor: "boss", Override: []string{"four"}, Body: r})
}

func TestRestoreRefuses(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest)
	r := restoreOf(t, cl.s, Backup{})
	cl.rejectChange(apierr.Stale, "at revision", Change{IfMatch: new(uint64(1)), Body: r})
	for i := range 20 {
		cl.accept(PutZone{zone(t, "z"+strings.Repeat("x", i)+".example")})
	}
	cl.reject(apierr.Unsafe, "20 of 21 zones", r)
	r.Force = true
	cl.accept(r)
	r.Data = r.Data[:len(r.Data)-1]
	cl.reject(apierr.Invalid, "cannot be read", r)

	cl = startCluster(t)
	cl.reject(apierr.Conflict, "needs feature level 8", r)
	// A state that no cluster could have written is rejected, even with a valid checksum.
	bad := startCluster(t).withLevel(feature.Latest).s.Clone()
	bad.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: policy.Drain, Phase: policy.Ramping})
	var file bytes.Buffer
	if _, err := (Backup{}).Write(&file, bad); err != nil {
		t.Fatal(err)
	}
	if _, _, err := ReadBackupWithin(&file, feature.Latest, nil); err == nil || !strings.Contains(err.Error(), `the control "c1" is not valid cluster data`) {
		t.Error(err)
	}
}

// Only the right passphrase unseals a backup's credentials.
func TestBackupUnderAPassphrase(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest)
	cl.accept(PutSecret{secrets.Secret{Name: "s", Sealed: []byte("sealed:s:value")}})
	var file bytes.Buffer

	h, err := Backup{Passphrase: "correct horse", Salt: make([]byte, backup.SaltSize), Open: func(name string, sealed []byte) ([]byte, error) {
		return bytes.TrimPrefix(sealed, []byte("sealed:"+name+":")), nil
	}}.Write(&file, cl.s)
	if err != nil {
		t.Fatal(err)
	}

	from, _, err := ReadBackupWithin(&file, feature.Latest, nil)
	if err != nil {
		t.Fatal(err)
	}

	all := Credentials(from)
	mustEqual(t, "how many credentials there are", len(all), 2) // the secret, and the first token's join key
	for pass, want := range map[string]bool{"correct horse": true, "correct house": false} {
		key, err := h.Lock.DeriveKey(pass)
		if err != nil {
			t.Fatal(err)
		}
		value, err := key.Open("s", all["s"])
		if opens := err == nil && string(value) == "value"; opens != want {
			t.Errorf("%q gives %q, %v", pass, value, err)
		}
	}
}

// Each table of the state is in backups, or is listed here as exempt.
func TestEveryTableIsBackedUp(t *testing.T) {
	full := fullState(t).Clone()
	for id, r := range full.Drills.Copy().All {
		r.Phase = policy.DrillAborted // running drills are not backed up
		full.Drills.Set(id, r)
	}

	zones := zonesState(t)
	zones.Sheds, zones.Weights = sheddingState().Sheds, weightsState().Weights
	zones.Sources, zones.Retractions = sourcesState().Sources, sourcesState().Retractions
	zones.NameLosses = lossesState().NameLosses
	zones.AuditKept = keptState().AuditKept
	zones.Registrants, zones.EmptiedDrains = registrationsState().Registrants, registrationsState().EmptiedDrains
	zones.Stops.Set("m1", policy.Stop{Node: "ns1", Shutdown: &sampleShutdown})
	zones.FailingReceivers.Set("ops", "refused")
	zones.EntryPoints.Set(wwwHost, leadsHere)
	zones.Unpruned.Set("notification/pager", true)
	zones.FormerTokens.Set("0a1b2c3d", policy.FormerToken{Name: "ci"})
	zones.Undrains.Set("region/us", 1)
	zones.Registrations.Set("endpoint/us/a", policy.Registration{Machine: "A"})
	zones.FormerAddresses.Set("192.0.2.53", policy.FormerAddress{Kind: policy.FormerKept})
	leave := strings.Fields(`IDs Removed Stops Staged Requests RequestLog Latencies Loads Sources Retractions NameLosses Undrains Registrants Registrations EmptiedDrains Sheds Weights Signals Handovers Sessions Notified Incidents Drafts
		Switches Paces Schedules Flats Resolutions Arrivals Released Certificates Updates Lingering FailingReceivers`)
	for _, f := range reflect.VisibleFields(reflect.TypeFor[policy.State]()) {
		if !strings.HasSuffix(f.Type.String(), "Table") {
			continue
		}

		size := func(s *policy.State) int64 {
			return reflect.ValueOf(s).Elem().FieldByIndex(f.Index).MethodByName("Len").Call(nil)[0].Int()
		}

		was := size(full) + size(zones)
		n := size(backupState(full, true)) + size(backupState(zones, true))
		if was == 0 || (n == 0) != slices.Contains(leave, f.Name) {
			t.Errorf("%s has %d entries, and %d in a backup: put the table into backupState, or here", f.Name, was, n)
		}
	}
}
