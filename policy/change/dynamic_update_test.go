package change

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/zonefile"
)

// clusterWithGrant returns a cluster with a TSIG key that has one grant.
func clusterWithGrant(t *testing.T, grant string) *testCluster {
	t.Helper()
	g, err := zonefile.ParseGrant(grant)
	if err != nil {
		t.Fatal(err)
	}
	mustList(t, "the grant as text", zonefile.FormatGrants([]policy.UpdateGrant{g}), grant)
	m := startCluster(t).withLevel(policy.FeatureZones)
	m.accept(PutTSIGKey{policy.TSIGKey{Name: name("key"), Algorithm: "hmac-sha256", Sealed: []byte{1}, Grants: []policy.UpdateGrant{g}}})
	return m
}

// dynamicUpdate builds an update from a script such as "add www TXT; delete www ANY; has www A; lacks www A".
func (m *testCluster) dynamicUpdate(script string) UpdateZone {
	b := UpdateZone{ID: UpdateID(name("key"), fmt.Append(nil, m.index), 1300), Received: 1000, Key: name("key"), Zone: name("example.com")}
	for step := range strings.SplitSeq(script, ";") {
		words := strings.Fields(step)
		r := UpdateRecord{Name: name(strings.TrimPrefix(words[1]+".example.com", "@.")), Class: classAny, Type: policy.TypeANY}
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
		m := clusterWithGrant(t, test.grant)
		before := m.s.Zones.Sum()
		got := AnswerTo(m.apply(Change{Body: m.dynamicUpdate(test.script)}))
		if changed := m.s.Zones.Sum() != before; got.Rcode != int(test.want) || changed != (test.want == 0) {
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
	m := clusterWithGrant(t, "*.example.com")
	add := m.dynamicUpdate("add a A")
	m.accept(add)
	m.accept(m.dynamicUpdate("delete a A"))
	m.s = roundTrip(t, m.s)
	m.accept(add)
	later := m.dynamicUpdate("lacks a A")
	later.Received += 601
	m.accept(later)
	mustEqual(t, "the answers kept", m.s.Updates.Len(), 1)
	mustEqual(t, "the serial", m.s.Editions.Ref(name("example.com").Key()).Serial, 2)
}

func TestUpdateGuards(t *testing.T) {
	m := clusterWithGrant(t, "*.example.com")
	want := func(reason string, b UpdateZone) {
		t.Helper()
		if got := AnswerTo(m.apply(Change{Body: b})); got.Rcode != int(refused) || !strings.Contains(got.Reason, reason) {
			t.Errorf("got %+v, want REFUSED with %q", got, reason)
		}
	}
	large := m.dynamicUpdate(strings.Repeat("add a A;", 4000) + "add a A")
	for i, r := range large.Updates {
		binary.BigEndian.PutUint32(r.Data, uint32(i))
	}
	want("limit", large)
	m.s.ReviewRules.Set("two", policy.Object[policy.ReviewRule]{Spec: policy.ReviewRule{Name: "two", Kinds: []string{"zone"}}})
	want("review rule", m.dynamicUpdate("add a A"))
	m.accept(EditTSIGKey{Name: name("key"), SkipReview: new(true), Roll: []byte{2}})
	m.reject(policy.Conflict, "two valid secrets", EditTSIGKey{Name: name("key"), Roll: []byte{3}})
	m.accept(m.dynamicUpdate("add a A"))
	m.s.Fetched.Set(name("example.com").Key(), policy.Fetched{Zone: name("example.com")})
	want("secondary", m.dynamicUpdate("add b A"))
}

func TestCertificateClaims(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureZones)
	proof := policy.DomainProof{Name: name("_acme-challenge.example.com"), Text: "x"}
	claim := func(holder string, after int64, proofs ...policy.DomainProof) bool {
		b := ClaimCertificate{ID: "c", Holder: holder, Account: []byte(holder), Proofs: proofs}
		return m.acceptChange(Change{Clock: m.s.Clock + after, Body: b}).Made != ""
	}
	published := func() bool { return m.s.ZoneFor(proof.Name).Owner(proof.Name) != nil }
	mustEqual(t, "the first claim", claim("a", 0, proof) && published(), true)
	mustEqual(t, "a rival's claim", claim("b", 0), false)
	mustEqual(t, "a takeover cleans up", claim("b", int64(CertificateLease)) && !published(), true)
	mustEqual(t, "the account", string(m.s.Certificates.Ref("c").Account), "a")
	m.accept(FinishCertificate{ID: "c", Holder: "b"})
	mustEqual(t, "a claim just after a failure", claim("b", 0), false)
	mustEqual(t, "a later claim", claim("a", int64(firstRetry), proof), true)
	m.accept(FinishCertificate{ID: "c", Holder: "a", Chain: [][]byte{{1}}, Expires: 1})
	mustEqual(t, "a claim that has missed the certificate", claim("b", int64(CertificateLease)) || published(), false)
}
