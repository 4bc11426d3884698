package change

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

func TestResealReachesEveryValue(t *testing.T) {
	var want []string
	sealed := func(name string) []byte {
		want = append(want, "new "+name)
		return []byte(name)
	}
	signingKeys := func(id string) []zonesign.Key { return []zonesign.Key{{ID: id, Sealed: sealed("dnssec/" + id)}} }

	draft, err := EncodeBody(RollKeys{Zone: name("example.com"), Keys: signingKeys("drafted")})
	if err != nil {
		t.Fatal(err)
	}

	s := policy.NewState()
	s.Feature = feature.Latest
	s.Cluster = policy.Cluster{
		JoinKeys: map[string][]byte{"t": sealed("join/t")}, OldKeys: [][]byte{sealed(policy.OldKeySealName)},
		Passphrase: sealed(policy.PassphraseSealName), OldPassphrases: [][]byte{sealed(policy.PassphraseSealName)},
		Cookies: &policy.Cookies{Keys: []policy.CookieKey{{ID: "c", Sealed: sealed("dns-cookie/c")}}},
	}
	s.Secrets.Set("db", secrets.Secret{Name: "db", Sealed: sealed("db")})
	s.Users.Set("u", policy.User{Name: "u", Password: sealed("user/u")})
	s.Signings.Set("a", zonesign.Signing{Zone: name("a.example"), Policy: zonesign.Policy{Name: name("a.example")}, Keys: signingKeys("used")})
	s.Takeovers.Set("b", zonesign.Signing{Zone: name("b.example"), Policy: zonesign.Policy{Name: name("b.example")}, Keys: signingKeys("standby")})
	s.Drafts.Set("d", policy.Draft{Body: draft})
	s.TSIGKeys.Set("k", tsigkey.Key{Name: name("k"), Sealed: sealed("tsig/" + name("k").String()), Previous: sealed("tsig/" + name("k").String())})
	s.Certificates.Set("c", policy.Certificate{Directory: "d", Account: sealed("acme/d"), Sealed: sealed("acme/d")})

	before := sealedValues(s)
	next := s.Clone()
	batch := NextReseal(s, func(name string, _ []byte) []byte { return []byte("new " + name) })
	if err := batch.apply(&txn{State: next}); err != nil {
		t.Fatal(err)
	}

	slices.Sort(want)
	mustList(t, "values", sealedValues(next), want...)
	mustList(t, "values in the earlier state", sealedValues(s), before...)
}

func sealedValues(s *policy.State) (values []string) {
	NextReseal(s, func(_ string, sealed []byte) []byte {
		values = append(values, string(sealed))
		return nil
	})

	slices.Sort(values)
	return values
}

// A sealed value that sealedWalker misses would be lost in a rekey, so every field of bytes must be classified.
func TestBinaryFieldsAreClassified(t *testing.T) {
	const walked = `policy.Certificate.Account policy.Certificate.Sealed policy.Cluster.JoinKeys policy.Cluster.OldKeys
		policy.Cluster.OldPassphrases policy.Cluster.Passphrase policy.CookieKey.Sealed policy.Draft.Body policy.User.Password
		secrets.Secret.Sealed tsigkey.Key.Previous tsigkey.Key.Sealed zonesign.Key.Sealed`
	const others = `policy.Certificate.Chain policy.Cluster.CA policy.Cluster.CAKey policy.MemberKey.Public policy.Rekey.CA
		policy.Rekey.CAKey policy.Shutdown.InService policy.StagedWrite.Chunks policy.Token.Hash zonesign.Key.DNSKEY
		zonesign.Signing.CDS zonesign.Signing.CDNSKEY zonesign.ForeignRecord.Data zonesign.ParentAnswer.DS
		dnszone.RRset.Data policy.ClassWeight.Orders`

	found := map[string]bool{}
	findBinaryFields(reflect.TypeFor[policy.State](), "", map[reflect.Type]bool{}, found)
	mustList(t, "fields of bytes", slices.Sorted(maps.Keys(found)), slices.Sorted(strings.FieldsSeq(walked+" "+others))...)
}

// findBinaryFields adds the exported fields that hold bytes, anywhere below a field of type t, to found.
func findBinaryFields(t reflect.Type, field string, seen map[reflect.Type]bool, found map[string]bool) {
	if row, isTable := t.MethodByName("Ref"); isTable {
		t = row.Type.Out(0)
	}

	switch kind := t.Kind(); {
	case t == reflect.TypeFor[[]byte]():
		found[field] = true
	case kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map:
		findBinaryFields(t.Elem(), field, seen, found)
	case kind == reflect.Struct && !seen[t]:
		seen[t] = true
		for f := range t.Fields() {
			if f.IsExported() {
				findBinaryFields(f.Type, t.String()+"."+f.Name, seen, found)
			}
		}
	}
}
