package web_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	format "github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

const (
	oldPassphrase = "the old passphrase"
	newPassphrase = "the new passphrase"
)

// rotatedKeys has replaced oldPassphrase with newPassphrase, and a key that seals by adding "old:".
type rotatedKeys struct{ *webtest.Node }

func (rotatedKeys) Passphrases(*policy.State) (string, []string, error) {
	return newPassphrase, []string{oldPassphrase}, nil
}

func (rotatedKeys) UnsealRetired(_ *policy.State, _ string, sealed []byte) ([]byte, error) {
	if value, ok := bytes.CutPrefix(sealed, []byte("old:")); ok {
		return value, nil
	}
	return nil, errors.New("another key")
}

// rotate restarts the rig's server with rotatedKeys.
func (r *rig) rotate() {
	s := r.node.State().Clone()
	s.Cluster.OldKeys = [][]byte{{1}}
	r.node.SetState(s)
	r.served = rotatedKeys{r.node}
	r.serve()
}

func TestRestoreChecksPassphraseWithoutCredentials(t *testing.T) {
	r := newLoadedRig(t)
	file := r.takeBackup("", "X-Passphrase", oldPassphrase)
	r.restore("?dryRun=true", file, "X-Passphrase", newPassphrase).wantStatus(422).mentions("wrong passphrase")
	r.restore("?dryRun=true", r.writeBackup(change.Backup{}), "X-Passphrase", newPassphrase).wantStatus(200).mentions("yours was not used")
}

// writeBackup returns a backup of the rig's cluster as an earlier release could have written it.
func (r *rig) writeBackup(b change.Backup) string {
	r.t.Helper()
	b.Salt, b.Open = make([]byte, format.SaltSize), r.node.Open

	var file strings.Builder
	if _, err := b.Write(&file, r.node.State()); err != nil {
		r.t.Fatal(err)
	}
	return file.String()
}

// newOtherRig returns a rig whose cluster has another ID.
func newOtherRig(t *testing.T) *rig {
	r := newRig(t)
	s := r.node.State().Clone()
	s.Cluster.ID = "other"
	r.node.SetState(s)
	return r
}

func TestPlainBackupHasTheClustersPassphrase(t *testing.T) {
	r := newLoadedRig(t)
	r.send("PUT", "/secrets/probe", `{"value":"old"}`).wantStatus(201)
	r.node.FailWrites(apierr.Errorf(apierr.Unavailable, "no leader"))
	file := r.takeBackup("")
	shown := decode[api.Passphrase](r.call("POST", "/backup/passphrase", "").wantStatus(200)).Passphrase

	n := newOtherRig(t)
	n.restore("", file).wantStatus(409).mentions("the backup passphrase of cluster test")
	n.restore("", file, "X-Passphrase", shown).wantStatus(200)
	n.checkSecret("probe", "old")

	r.node.FailWrites(nil)
	r.send("PUT", "/secrets/probe", `{"value":"new"}`).wantStatus(200)
	checkMention(t, r.restore("", file).wantStatus(200), "passphrase", false)
	r.checkSecret("probe", "old")
}

func TestShowPassphrase(t *testing.T) {
	r := newLoadedRig(t)
	s := r.node.State().Clone()
	s.Cluster.PassphraseShown = false
	r.node.SetState(s)

	const advice = "meridian cluster show-passphrase"
	r.call("GET", "/status", "").mentions(advice)

	operator := decode[api.TokenMade](r.send("POST", "/tokens", `{"name":"ci","role":"operator"}`).wantStatus(201))
	r.call("POST", "/backup/passphrase", "", "Authorization", "Bearer "+operator.Token).wantStatus(403)

	r.node.SetFeature(feature.ClusterPassphrase - 1)
	r.call("POST", "/backup/passphrase", "").wantStatus(200).mentions(webtest.Passphrase)
	if !strings.Contains(r.logs.String(), "kind=passphrase") {
		t.Errorf("below its level, the node did not record the reading:\n%s", r.logs)
	}

	r.node.SetFeature(feature.Latest)
	r.call("POST", "/backup/passphrase", "").wantStatus(200).mentions(webtest.Passphrase)
	checkMention(t, r.call("GET", "/status", ""), advice, false)

	audit := r.call("GET", "/audit", "")
	audit.mentions("passphrase.show")
	if strings.Contains(string(audit.body)+r.logs.String(), webtest.Passphrase) {
		t.Error("the passphrase is in a log")
	}
}

// laggingKeys learns of a new passphrase with its next write.
type laggingKeys struct {
	*webtest.Node
	index uint64 // of the last state with oldPassphrase
}

func (n laggingKeys) Passphrases(s *policy.State) (string, []string, error) {
	if s.Index <= n.index {
		return oldPassphrase, nil, nil
	}
	return newPassphrase, []string{oldPassphrase}, nil
}

func TestShowPassphraseOnLaggingNode(t *testing.T) {
	r := newLoadedRig(t)
	r.served = laggingKeys{r.node, r.node.State().Index}
	r.serve()
	r.call("POST", "/backup/passphrase", "").wantStatus(200).mentions(newPassphrase)
}

func TestRestoreRefusesToLoseKeys(t *testing.T) {
	for want, create := range map[string][3]string{
		"the DNSSEC keys of example.com":    {"PUT", "/zones/example.com/dnssec", `{"name":"example.com"}`},
		"the TSIG keys ipam":                {"POST", "/tsig-keys", `{"name":"ipam"}`},
		"the join keys of the tokens edges": {"POST", "/tokens", `{"name":"edges","role":"node"}`},
		"the passwords of anna":             {"POST", "/users", annaUser},
	} {
		r, n := newLoadedRig(t), newOtherRig(t)
		if made := r.send(create[0], create[1], create[2]); made.status >= 300 {
			t.Fatalf("%s: %s", create[1], made.body)
		}

		file, before := r.takeBackup(""), n.node.State()
		for _, query := range []string{"", "?dryRun=true", "?force=true"} {
			n.restore(query, file).wantStatus(422).mentions(want, "--without-keys")
		}
		if n.node.State() != before {
			t.Errorf("the restore without %s has changed something", want)
		}

		n.restore("?dryRun=true", file, "X-Passphrase", webtest.Passphrase).wantStatus(200)
		n.restore("?withoutKeys=true", file).wantStatus(200).mentions("decrypt")
	}
}

func TestRestoreOfPassphraseWithByteOrderMark(t *testing.T) {
	r := newLoadedRig(t)
	r.send("PUT", "/secrets/probe", `{"value":"old"}`).wantStatus(201)

	n := newOtherRig(t)
	n.restore("", r.writeBackup(change.Backup{Passphrase: "\ufeff" + oldPassphrase, OfCluster: true}), "X-Passphrase", oldPassphrase).wantStatus(200)
	n.checkSecret("probe", "old")
}

func TestRestoreWithRetiredPassphrase(t *testing.T) {
	tier.Gate(t)

	r := newLoadedRig(t)
	r.send("PUT", "/secrets/probe", `{"value":"old"}`).wantStatus(201)
	file := r.takeBackup("", "X-Passphrase", oldPassphrase)
	r.rotate()

	r.restore("", file, "X-Passphrase", "a wrong passphrase").wantProblem(422, "invalid")
	for _, headers := range [][]string{nil, {"X-Passphrase", newPassphrase}, {"X-Passphrase", oldPassphrase}} {
		r.send("PUT", "/secrets/probe", `{"value":"new"}`).wantStatus(200)
		r.restore("", file, headers...).wantStatus(200).mentions("forged", "backup-retired")
		r.checkSecret("probe", "old")
	}
}

func TestRestoreWithRetiredKey(t *testing.T) {
	r := newLoadedRig(t)
	old := r.node.State().Clone()
	old.Secrets.Set("probe", secrets.Secret{Name: "probe", Sealed: []byte("old:value")})

	var file strings.Builder
	if _, err := (change.Backup{}).Write(&file, old); err != nil {
		t.Fatal(err)
	}

	r.rotate()
	r.restore("", file.String()).wantStatus(200).mentions("forged")
	r.checkSecret("probe", "value")
	checkMention(t, r.restore("", r.takeBackup("")).wantStatus(200), "forged", false)
}

func TestUnfitPassphrases(t *testing.T) {
	r := newRig(t)
	r.rotate()

	r.call("POST", "/backup", "", "X-Passphrase", oldPassphrase).wantProblem(422, "invalid")
	for _, text := range []string{oldPassphrase, "short", " a leading space", `the first\nand second line`, strings.Repeat("x", 1025)} {
		r.send("PUT", "/backup/passphrase", `{"passphrase":"`+text+`"}`).wantProblem(422, "invalid")
	}
	r.send("PUT", "/backup/passphrase", `{"passphrase":"`+newPassphrase+`"}`).wantStatus(200).mentions("nothing has changed")
}

func TestRestoreSkipAccess(t *testing.T) {
	r := newLoadedRig(t)
	r.send("POST", "/tokens", `{"name":"tokyo","role":"agent"}`).wantStatus(201)
	r.call("GET", "/tokens", "").mentions(`"agents"`)
	file := r.takeBackup("")

	r.restore("?access=true&skipAccess=true", file).wantStatus(400)
	for query, restored := range map[string]bool{"?access=false": true, "?skipAccess=true": false} {
		n := newRig(t)
		n.restore(query, file).wantStatus(200)
		checkMention(t, n.call("GET", "/tokens", ""), "tokyo", restored)
	}
}
