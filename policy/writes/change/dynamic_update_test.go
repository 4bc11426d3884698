package change

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// clusterWithGrant returns a cluster with a TSIG key that has one grant.
func clusterWithGrant(t *testing.T, grant string) *testCluster {
	t.Helper()
	g, err := zonefile.ParseGrant(grant)
	if err != nil {
		t.Fatal(err)
	}
	mustList(t, "the grant as text", zonefile.FormatGrants([]tsigkey.Grant{g}), grant)
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(PutTSIGKey{tsigkey.Key{Name: name("key"), Algorithm: "hmac-sha256", Sealed: []byte{1}, Grants: []tsigkey.Grant{g}}})
	return cl
}

// dynamicUpdate builds an update from a script such as "add www TXT; delete www ANY; has www A; lacks www A".
func (cl *testCluster) dynamicUpdate(script string) UpdateZone {
	b := UpdateZone{ID: UpdateID(name("key"), fmt.Append(nil, cl.index), 1300), Received: 1000, Key: name("key"), Zone: name("example.com")}
	for step := range strings.SplitSeq(script, ";") {
		words := strings.Fields(step)
		r := UpdateRecord{Name: name(strings.TrimPrefix(words[1]+".example.com", "@.")), Class: classAny, Type: dnszone.TypeANY}
		if words[2] != "ANY" {
			r.Type, _ = zonefile.ParseType(words[2])
		}

		switch words[0] {
		case "add":
			r.Class, r.Data = classIN, []byte("\x02ab\x00") // a valid A, TXT or CNAME
			fallthrough
		case "delete":
			b.Updates = append(b.Updates, r)
		case "lacks":
			r.Class = classNone
			fallthrough
		default:
			b.Prerequisites = append(b.Prerequisites, r)
		}
	}

	return b
}

func TestUpdateRules(t *testing.T) {
	const all = "subtree:example.com"
	for _, test := range []struct {
		grant, script string
		want          rcode
	}{
		{"_acme-challenge.www.example.com", "add _acme-challenge.www TXT", 0},
		{"_acme-challenge.www.example.com", "add _acme-challenge.www TXT; add www TXT", refused},
		{"_acme-challenge.www.example.com", "add x._acme-challenge.www TXT", refused},
		{"acme:example.com", "delete _acme-challenge ANY; add _acme-challenge TXT; add _acme-challenge.a.b TXT", 0},
		{"acme:example.com", "add _acme-challenge CNAME", refused},
		{"acme:example.com", "add _acme-challenges TXT", refused},
		{"acme:www.example.com", "add _acme-challenge TXT", refused},
		{"*.example.com TXT", "delete a.b.c ANY", 0},
		{"*.example.com TXT", "delete static ANY", refused},
		{"*.example.com", "add @ TXT", refused},
		{"name:*.example.com", "add * A", 0},
		{"name:*.example.com", "add a A", refused},
		{"subtree:c.example.com", "add static TXT", refused},
		{"subtree:example.net", "has static A", refused},
		{all, "has www ANY; has www A; lacks www TXT; add www TXT", 0},
		{all, "lacks www ANY; add a A", yxDomain},
		{all, "lacks www A", yxRRset},
		{all, "has b.c ANY", nxDomain},
		{all, "add a A; add www A", refused},
		{all, "add www TXT; add www CNAME", refused},
		{all, "delete www A", refused},
		{all, "delete www ANY", refused},
		{all, "delete @ RRSIG", refused},
		{all, "delete a NSEC3", refused},
	} {
		cl := clusterWithGrant(t, test.grant)
		before := cl.s.Zones.Sum()
		got := AnswerTo(cl.apply(Change{Body: cl.dynamicUpdate(test.script)}))
		if changed := cl.s.Zones.Sum() != before; got.Rcode != int(test.want) || changed != (test.want == 0) {
			t.Errorf("%s with %q: got %+v, want %d; changed: %t", test.script, test.grant, got, test.want, changed)
		}
	}
}

func TestInvalidUpdateGrants(t *testing.T) {
	for _, text := range []string{"", "zone:example.com", "a..b", "a BOGUS", "a,b", "acme:a A", "subtree:*.a", "web-*.a", "*"} {
		if g, err := zonefile.ParseGrant(text); err == nil {
			t.Errorf("%q is read as %+v", text, g)
		}
	}
}

func TestUpdateReplays(t *testing.T) {
	cl := clusterWithGrant(t, "*.example.com")
	add := cl.dynamicUpdate("add a A")
	cl.accept(add)
	cl.accept(cl.dynamicUpdate("delete a A"))
	cl.s = roundTrip(t, cl.s)
	cl.accept(add)
	later := cl.dynamicUpdate("lacks a A")
	later.Received += 601
	cl.accept(later)
	mustEqual(t, "the answers kept", cl.s.Updates.Len(), 1)
	mustEqual(t, "the serial", cl.s.Editions.Ref(name("example.com").Key()).Serial, 2)
}

func TestUpdateGuards(t *testing.T) {
	cl := clusterWithGrant(t, "*.example.com")
	want := func(reason string, b UpdateZone) {
		t.Helper()
		if got := AnswerTo(cl.apply(Change{Body: b})); got.Rcode != int(refused) || !strings.Contains(got.Reason, reason) {
			t.Errorf("got %+v, want REFUSED with %q", got, reason)
		}
	}

	large := cl.dynamicUpdate(strings.Repeat("add a A;", 4000) + "add a A")
	for i, r := range large.Updates {
		binary.BigEndian.PutUint32(r.Data, uint32(i))
	}

	want("limit", large)
	cl.s.ReviewRules.Set("two", policy.Object[policy.ReviewRule]{Spec: policy.ReviewRule{Name: "two", Kinds: []string{"zone"}}})
	want("review rule", cl.dynamicUpdate("add a A"))
	cl.accept(EditTSIGKey{Name: name("key"), SkipReview: new(true), Roll: []byte{2}})
	cl.reject(apierr.Conflict, "two valid secrets", EditTSIGKey{Name: name("key"), Roll: []byte{3}})
	cl.accept(cl.dynamicUpdate("add a A"))
	cl.s.Fetched.Set(name("example.com").Key(), policy.SecondaryZoneState{Zone: name("example.com")})
	want("secondary", cl.dynamicUpdate("add b A"))
}

func TestCertificateClaims(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	proof := policy.CertificateChallenge{Name: name("_acme-challenge.example.com"), Text: "x"}
	claim := func(holder string, after int64, proofs ...policy.CertificateChallenge) bool {
		b := ClaimCertificate{ID: "c", Holder: holder, Account: []byte(holder), Proofs: proofs}
		return cl.acceptChange(Change{Clock: cl.s.Clock + after, Body: b}).Made != ""
	}
	published := func() bool { return cl.s.ZoneFor(proof.Name).Owner(proof.Name) != nil }
	mustEqual(t, "the first claim", claim("a", 0, proof) && published(), true)
	mustEqual(t, "a rival's claim", claim("b", 0), false)
	mustEqual(t, "a takeover cleans up", claim("b", int64(CertificateLease)) && !published(), true)
	mustEqual(t, "the account", string(cl.s.Certificates.Ref("c").Account), "a")
	cl.accept(FinishCertificate{ID: "c", Holder: "b"})
	mustEqual(t, "a claim just after a failure", claim("b", 0), false)
	mustEqual(t, "a later claim", claim("a", int64(firstRetry), proof), true)
	cl.accept(FinishCertificate{ID: "c", Holder: "a", Chain: [][]byte{{1}}, Expires: 1})
	mustEqual(t, "a claim that has missed the certificate", claim("b", int64(CertificateLease)) || published(), false)
}
