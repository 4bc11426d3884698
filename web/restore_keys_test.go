package web_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	oldPassphrase = "the old passphrase"
	newPassphrase = "the new passphrase"
)

// rotatedKeys has replaced oldPassphrase with newPassphrase, and a key that seals by adding "old:".
type rotatedKeys struct{}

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
	r.backupKeys = rotatedKeys{}
	r.serve()
}

func TestRestoreChecksPassphraseWithoutCredentials(t *testing.T) {
	r := newLoadedRig(t)
	file := r.takeBackup("", "X-Passphrase", oldPassphrase)
	r.restore("?dryRun=true", file, "X-Passphrase", newPassphrase).wantStatus(422).mentions("wrong passphrase")
	r.restore("?dryRun=true", r.takeBackup(""), "X-Passphrase", newPassphrase).wantStatus(200).mentions("yours was not used")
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
