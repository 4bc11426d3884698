package web_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	format "github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

const mediaBinary = "application/octet-stream"

// takeBackup returns a backup of the rig's cluster.
func (r *rig) takeBackup(query string, headers ...string) string {
	r.t.Helper()
	return string(r.call("POST", "/backup"+query, "", headers...).wantStatus(200).body)
}

func (r *rig) restore(query, backup string, headers ...string) response {
	r.t.Helper()
	return r.call("POST", "/restore"+query, backup, append([]string{"Content-Type", mediaBinary}, headers...)...)
}

// formatChanges returns a plan's changes, one on each line, such as "add control/c9".
func formatChanges(p api.ConfigResult) string {
	var list []string
	for _, e := range p.Changes {
		list = append(list, strings.TrimSpace(fmt.Sprint(e.Op, " ", e.Object, " ", e.Field)))
	}
	return strings.Join(list, "\n")
}

// checkSecret checks that the cluster's named secret has the value want.
func (r *rig) checkSecret(name, want string) {
	r.t.Helper()
	s, _ := r.node.State().Secrets.Get(name)
	if v, err := r.node.Open(name, s.Sealed); err != nil || string(v) != want {
		r.t.Errorf("the secret %s is %q, %v; want %q", name, v, err, want)
	}
}

func TestBackupRecordsVersionAndCluster(t *testing.T) {
	h, err := format.Check(strings.NewReader(newLoadedRig(t).takeBackup("")))
	if err != nil || h.Version != "v0.7.0" || h.Cluster != "test" {
		t.Errorf("the backup's header is %+v (error %v), want version v0.7.0 and cluster test", h, err)
	}
}

func TestRestoreDryRun(t *testing.T) {
	r := newLoadedRig(t)
	r.drain(drainUSEast).wantStatus(201)
	backup := r.takeBackup("")
	r.call("DELETE", "/controls/c6", "").wantStatus(200)
	r.call("DELETE", "/services/www.example.com", "").wantStatus(200)
	r.call("PUT", "/zones/example.com/rrsets/new.example.com/A", `{"ttl":300,"records":["192.0.2.9"]}`, "Content-Type", asJSON).wantStatus(201)
	before := r.node.State()

	plan := r.restore("?dryRun=true&controls=true", backup).wantStatus(200)
	p := decode[api.ConfigResult](plan)
	for _, want := range []string{"add service/www.example.com", "remove zone/example.com new.example.com A", "add control/c"} {
		if !strings.Contains(formatChanges(p), want) {
			t.Errorf("the plan has no %q:\n%s", want, formatChanges(p))
		}
	}
	if r.node.State() != before || !p.DryRun {
		t.Error("a dry run has changed something")
	}
	if p := decode[api.ConfigResult](r.restore("?dryRun=true", backup).wantStatus(200)); strings.Contains(formatChanges(p), "control/") {
		t.Errorf("the plan without controls has\n%s", formatChanges(p))
	}
	r.restore("", backup, "If-Match", `"1"`).wantProblem(412, "stale")
	done := decode[api.ConfigResult](r.restore("?controls=true", backup, "If-Match", plan.header.Get("ETag")).wantStatus(200))
	if done.Revision != before.Revision+1 || !r.node.State().Services.Has("www.example.com") || r.node.State().Controls.Len() != 1 {
		t.Errorf("the restore returned %+v, want revision %d, with the service and one control",
			done, before.Revision+1)
	}
	r.node.SetFeature(feature.Drill)
	r.restore("", backup).wantProblem(409, "conflict")
}

func TestRestoreLeavesDrainsAsTheyAre(t *testing.T) {
	r := newLoadedRig(t)
	r.drain(drainUSEast).wantStatus(201)
	backup := r.takeBackup("")
	r.call("DELETE", "/controls/c6", "").wantStatus(200)
	r.drain(`{"target":"region/eu-central","action":"drain","reason":"later"}`).wantStatus(201)
	before := r.node.State().Controls.Sum()

	done := decode[api.ConfigResult](r.restore("", backup).wantStatus(200))
	if s := r.node.State(); s.Controls.Sum() != before || done.Todo != nil {
		t.Errorf("there are %d controls and the steps %q, want only the later drain, and no steps", s.Controls.Len(), done.Todo)
	}
}

// Credentials in a passphrase-protected backup need the passphrase, and any that are lost cause an error or a warning.
func TestRestoreCredentials(t *testing.T) {
	tier.Gate(t)

	r := newLoadedRig(t)
	r.send("PUT", "/secrets/probe", `{"value":"old"}`).wantStatus(201)
	r.send("POST", "/users", annaUser).wantStatus(201)
	r.call("POST", "/backup", "", "X-Passphrase", "short").wantProblem(422, "invalid")
	under := []string{"X-Passphrase", "correct horse battery"}
	backup := r.takeBackup("", under...)
	if strings.Contains(backup, "sealed for") {
		t.Error("the backup has a credential under the cluster's key")
	}

	n := newRig(t) // another cluster
	n.restore("", backup, "X-Passphrase", "correct house battery").wantProblem(422, "invalid")
	if p := n.restore("", backup).wantProblem(409, "conflict"); !strings.Contains(p.Detail, "cannot decrypt the backup's secrets probe: they are protected by a passphrase") {
		t.Errorf("a restore without the passphrase is refused with %q, want it to name the protected secret", p.Detail)
	}
	if n.node.State().Zones.Len() != 0 {
		t.Error("a refused restore has left something")
	}
	n.restore("", backup, under...).wantStatus(200)
	n.send("POST", "/session", `{"user":"anna","password":"correct horse battery"}`).wantStatus(201)
	n.checkSecret("probe", "old")

	// Without the passphrase, the operator sets the secrets first, and users need new passwords.
	n = newRig(t)
	n.send("PUT", "/secrets/probe", `{"value":"new"}`).wantStatus(201)
	w := strings.Join(decode[api.ConfigResult](n.restore("?withoutKeys=true", backup).wantStatus(200)).Warnings, "\n")
	if !strings.Contains(w, "probe: cannot decrypt the value") || !strings.Contains(w, "anna: cannot decrypt the password") {
		t.Errorf("it warns of %s", w)
	}
	n.send("POST", "/session", `{"user":"anna","password":"correct horse battery"}`).wantProblem(401, "unauthenticated")
	n.send("POST", "/session", `{"user":"anna","password":""}`).wantProblem(401, "unauthenticated")
	n.checkSecret("probe", "new")

	damaged := []byte(backup)
	damaged[400] ^= 1
	for what, bad := range map[string]string{
		"empty": "", "truncated": backup[:len(backup)-9], "not a Meridian backup": strings.Repeat("regions: []\n", 20), "damaged": string(damaged),
	} {
		if p := n.restore("", bad).wantProblem(422, "invalid"); !strings.Contains(p.Detail, what) {
			t.Errorf("a bad backup is refused with %q, want it to say %q", p.Detail, what)
		}
	}
}

// A backup with a valid checksum may still hold invalid zones. The response lists all of their errors, and no others.
func TestRestoreReportsInvalidZones(t *testing.T) {
	r := newLoadedRig(t)
	bad := r.node.State().Clone()
	apex := dnszone.MustName("example.com")
	before, _ := bad.Zones.Get(apex.Key())

	z := before.Copy()
	for name, set := range map[string]dnszone.RRset{
		"example.com":       {Type: dnszone.TypeNS},
		"short.example.com": {Type: dnszone.TypeA, TTL: 5, Data: [][]byte{{192, 0, 2}}},
		"both.example.com":  {Type: dnszone.TypeA, TTL: 5, Data: [][]byte{{192, 0, 2, 1}}},
	} {
		if err := z.Set(dnszone.MustName(name), set); err != nil {
			t.Fatal(err)
		}
	}

	if err := z.Set(dnszone.MustName("both.example.com"), dnszone.RRset{Type: dnszone.TypeCNAME, TTL: 5, Data: [][]byte{[]byte(apex)}}); err != nil {
		t.Fatal(err)
	}

	bad.Zones.Set(apex.Key(), z)
	var file bytes.Buffer
	if _, err := (change.Backup{}).Write(&file, bad); err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, p := range r.restore("", file.String()).wantProblem(422, "invalid").Problems {
		got = append(got, p.Message)
	}

	if text := strings.Join(got, "\n"); len(got) != 3 || !strings.Contains(text, "example.com has no NS record") || !strings.Contains(text, "short.example.com has a record that cannot be read") || !strings.Contains(text, "both.example.com has a CNAME and also A") {
		t.Errorf("it lists %d mistakes:\n%s", len(got), text)
	}
}

func TestRestoreWarnsOfFormerAddresses(t *testing.T) {
	r := newLoadedRig(t)
	move := func(address string) {
		member := policy.Member{ID: "m9", Node: "ns9", Feature: feature.Latest, DNSAddress: address + ":53"}
		if _, err := r.node.Apply(change.Change{Body: change.PutMember{Member: member}}); err != nil {
			t.Fatal(err)
		}
		r.commit(zoneChange("example.org", 1, "@ NS ns9\nns9 A "+address+"\n"))
	}

	move("192.0.2.91")
	backup := r.takeBackup("")
	move("192.0.2.92")

	const warning = "the nameserver ns9.example.org is at 192.0.2.91, a former address of node ns9"
	r.restore("?dryRun=true", backup).wantStatus(200).mentions(warning, `"nameserver-moved"`)
	r.restore("", backup).wantStatus(200).mentions(warning, `"nameserver-moved"`)

	if again := r.restore("", backup).wantStatus(200); bytes.Contains(again.body, []byte(warning)) {
		t.Errorf("a restore that moves no nameserver got %s, want no such warning", again.body)
	}
}
