package change

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

func TestSigningDropsCopiedSignatures(t *testing.T) {
	const apex, leftover = "example.org", "gone.example.org"
	copied := func() PutZone {
		return PutZone{withRRset(t, signedElsewhere(t, apex, keyRecord(1)), leftover, dnszone.TypeNSEC, 60, []byte{0})}
	}
	imported := signWith(apex, 1)
	imported.Imported = true
	cl := startCluster(t).withLevel(feature.Moves)
	hasCopies := func() bool {
		z := zoneNamed(cl.s, apex)
		return z.Signed() || z.Owner(name(leftover)) != nil
	}
	unsigned := cl.accept(copied()).Revision
	mustEqual(t, "before signing", hasCopies(), true)
	signed := cl.accept(imported).Revision
	mustEqual(t, "after signing", hasCopies(), false)
	mustEqual(t, "revision of the same import", cl.accept(copied()).Revision, signed)
	cl.accept(Rollback{Revision: unsigned})
	mustEqual(t, "after a rollback", hasCopies(), false)

	cl = startCluster(t).withLevel(feature.Guards)
	cl.accept(copied())
	cl.accept(imported)
	mustEqual(t, "at the level before", hasCopies(), true)
	cl.withLevel(feature.Moves).stepSigningAfter(0, apex, 1)
	mustEqual(t, "at the first step after an upgrade", hasCopies(), false)
}

func TestReplacingAParentKeepsTheDSOfASignedChild(t *testing.T) {
	const child, elsewhere = "sub.example.com", "other.example.com"
	parent := func(secure ...string) PutZone {
		z := zone(t, "example.com")
		for _, owner := range []string{child, elsewhere} {
			withRRset(t, z, owner, dnszone.TypeNS, 60, []byte(name("ns.example")))
		}
		for _, owner := range secure {
			withRRset(t, z, owner, dnszone.TypeDS, 60, dnskey.DS(name(owner), keyRecord(1)))
		}
		return PutZone{z}
	}

	for what, c := range map[string]struct {
		level     int
		unsigning bool
		change    func(before uint64) Body
		kept      bool
		warning   string
	}{
		"import":          {feature.Moves, false, func(uint64) Body { return parent(elsewhere) }, true, "were kept"},
		"rollback":        {feature.Moves, false, func(before uint64) Body { return Rollback{Revision: before} }, true, "were kept"},
		"child elsewhere": {feature.Moves, false, func(uint64) Body { return parent(child) }, true, "zone other.example.com: its DS records in example.com were removed"},
		"unsigning":       {feature.Moves, true, func(uint64) Body { return parent(elsewhere) }, false, ""},
		"level before":    {feature.Guards, false, func(uint64) Body { return parent(elsewhere) }, false, ""},
		"unset": {feature.Moves, false, func(uint64) Body {
			return EditZone{Zone: name("example.com"), Updates: []Update{{Op: DeleteRRset, Name: name(child), Type: dnszone.TypeDS}}}
		}, false, "no longer validate"},
	} {
		cl := securedCluster(t, child).withLevel(c.level)
		before := cl.accept(parent(elsewhere)).Revision
		cl.accept(parent(child, elsewhere))
		if c.unsigning {
			cl.accept(UnsignZone{Zone: name(child)})
		}

		warnings := strings.Join(cl.accept(c.change(before)).Warnings, "\n")
		mustEqual(t, what+": DS kept", len(rollover.DSIn(zoneNamed(cl.s, "example.com"), name(child)).Data) == 1, c.kept)
		if !strings.Contains(warnings, c.warning) || (c.warning == "" && warnings != "") {
			t.Errorf("%s: got the warnings %q, want %q", what, warnings, c.warning)
		}
	}
}

func TestEarlierLevelsIgnoreDelegationsAndRoles(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Guards)
	lone := signWith("example.com", 1)
	lone.Imported, lone.Keys[0].DNSKEY[1] = true, 0
	cl.reject(apierr.Invalid, "its KSK is missing", lone)
	cl.accept(signWith("example.com", 2))
	found := rollover.Findings{Changed: cl.signing("example.com").Changed, Delegation: &zonesign.DelegationView{TTL: 60}}
	cl.accept(StepSignings{[]ZoneFindings{{Zone: name("example.com"), Findings: found}}})
	mustEqual(t, "NS TTL", cl.signing("example.com").Delegation.TTL, 0)
}
