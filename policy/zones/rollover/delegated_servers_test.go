package rollover

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

const testNSTTL = 1000

// move models a zone whose parent publishes what the status asks for, and delegates to Meridian or another provider.
type move struct {
	*simulation
	other    *ServedKeys // nil unless the parent delegates to another provider
	silent   bool        // the other provider does not answer
	nsTTL    uint32
	parentDS [][]byte
}

func newMove(t *testing.T, keys string) *move {
	m := &move{simulation: newSimulation(t, 1), nsTTL: testNSTTL}
	m.sign(zonesign.Policy{Keys: keys, KeyTTL: 5, Margin: 1})
	return m
}

func TestFirstDSActionNamesTheNSTTL(t *testing.T) {
	m := newMove(t, "combined")
	m.nsTTL = 7200
	for range 5000 {
		if status := m.run(1); status.KeyWithoutDS {
			if !strings.Contains(status.Action, "no sooner than 2h0m0s (the NS TTL)") {
				t.Errorf("the action is %q", status.Action)
			}
			return
		}
	}
	t.Fatal("no DS record was asked for")
}

// servedBy returns what a server shows that signs as s does.
func servedBy(s *zonesign.Signing) *ServedKeys {
	v := &ServedKeys{Published: s.Apex()[0].Data}
	for _, k := range s.Keys {
		if k.SignsKeys && k.Published {
			v.KeySigners = append(v.KeySigners, k.DNSKEY)
		}
		if k.SignsZone {
			v.ZoneSigners = append(v.ZoneSigners, k.DNSKEY)
		}
	}
	return v
}

// run simulates one check in each of the given seconds, and returns the status.
func (m *move) run(seconds int) Status {
	for range seconds {
		m.now.Clock += int64(time.Second)
		s := m.signing
		served := []ServedKeys{*servedBy(s)}
		if m.other != nil {
			served = append(served, *m.other)
		}

		view := &zonesign.DelegationView{TTL: m.nsTTL}
		for i, fault := range Faults(s, served) {
			view.Servers = append(view.Servers, zonesign.ServerCheck{Server: []string{"meridian.example", "other.example"}[i], Fault: fault})
		}

		if view.Servers[0].Fault != "" {
			m.Fatalf("in step %q, Meridian %s", Step(s), view.Servers[0].Fault)
		}
		if m.silent && m.other != nil {
			view.Servers[1].Fault, view.Servers[1].Error = "", "no response"
		}

		parent := &zonesign.ParentView{Servers: []zonesign.ParentAnswer{{Server: "a", DS: m.parentDS, TTL: 5}}}
		m.mustSet(Advance(s, Findings{Changed: s.Changed, Served: true, LargestTTL: 10, Parent: parent, Delegation: view}, 0, m.now), nil)
		if ds := Describe(m.signing).DS; len(ds) > 0 {
			m.parentDS = ds
		}
	}

	return Describe(m.signing)
}

// expect runs for some seconds, and then checks the state and what the zone waits for.
func (m *move) expect(seconds int, state, waiting string) {
	m.Helper()
	if got := m.run(seconds); got.State != state || !strings.Contains(got.Waiting, waiting) {
		m.Fatalf("got %+v, want %s and a wait for %q", got, state, waiting)
	}
}

func TestFirstDSWaitsForTheDelegation(t *testing.T) {
	m := newMove(t, "")
	m.other = &ServedKeys{}
	m.expect(100, Signing, "other.example answers unsigned")
	m.silent = true
	m.expect(100, Signing, "other.example cannot be checked (no response)")
	m.other, m.nsTTL = nil, 5 // resolvers hold the old records with the old TTL
	m.expect(testNSTTL, Signing, "former nameservers")

	if len(m.parentDS)+len(m.signing.CDS) > 0 {
		t.Fatal("a DS record was given out")
	}
	m.expect(20, Secure, "")
}

func TestOfferedDSIsWithheldWhileAServerFails(t *testing.T) {
	m := newMove(t, "")
	for len(m.parentDS) == 0 {
		m.run(1)
	}

	m.parentDS, m.other = nil, &ServedKeys{}
	m.expect(50, WaitingForDS, "other.example answers unsigned")
	if got := Describe(m.signing); len(m.parentDS)+len(m.signing.CDS) > 0 || strings.Contains(got.Action, "DS") {
		t.Fatalf("a DS record was given out: %+v", got)
	}

	m.other = servedBy(m.signing)
	m.expect(5, WaitingForDS, "former nameservers")
	m.expect(20, Secure, "")
}

func TestRolloversWaitForAProviderWithTheOldKeys(t *testing.T) {
	for _, c := range []struct {
		keys    string
		request Request
		step    zonesign.Step
		fault   string
	}{
		{"", Request{Algorithm: 15}, stepAddSignatures, "does not sign with algorithm ed25519"},
		{"", Request{}, stepPublish, "does not publish key"},
		{zonesign.KeysSplit, Request{Role: zonesign.KeyZSK}, stepPublish, "does not publish key"},
		{zonesign.KeysSplit, Request{Role: zonesign.KeyKSK}, stepPublish, "does not sign its DNSKEY records with key"},
		{zonesign.KeysSplit, Request{Emergency: true}, stepReplaceKSK, "does not sign its DNSKEY records with key"},
	} {
		m := newMove(t, c.keys)
		m.other = servedBy(m.signing)
		m.expect(50, Secure, "")
		if err := m.roll(c.request); err != nil {
			t.Fatal(err)
		}

		m.expect(200, Rolling, "other.example "+c.fault)
		if Step(m.signing) != c.step {
			t.Errorf("%+v stopped in step %s, want %s", c.request, Step(m.signing), c.step)
		}

		m.other = nil
		m.expect(testNSTTL, Rolling, "former nameservers")
		m.expect(200, Secure, "")
	}
}

func TestRolloverWaitsForAProviderThatHasJustLeft(t *testing.T) {
	m := newMove(t, "")
	m.other = servedBy(m.signing)
	m.expect(50, Secure, "")
	m.other = nil
	m.expect(10, Secure, "")

	if err := m.roll(Request{}); err != nil {
		t.Fatal(err)
	}

	m.expect(testNSTTL-10, Rolling, "former nameservers")
	m.expect(200, Secure, "")
}

func TestFormerSignerKeepsItsDSForTheNSTTL(t *testing.T) {
	m := newMove(t, "")
	_, key, _ := m.GenerateKey(dnskey.ECDSAP256, dnskey.FlagsKSK)
	foreign := []zonesign.ForeignRecord{{Type: dnszone.TypeDNSKEY, Data: key}}
	m.mustSet(AddForeign(m.signing, foreign, m.now))
	m.other = &ServedKeys{Published: [][]byte{key}, KeySigners: [][]byte{key}, ZoneSigners: [][]byte{key}}
	m.expect(50, Signing, "other.example does not publish key")
	m.other.Published = KnownKeys(m.signing)
	m.expect(50, Secure, "")
	m.other = nil
	m.run(1)
	m.mustSet(RemoveForeign(m.signing, foreign, 0, m.now))

	if got := Describe(m.signing); len(got.DS) > 0 || got.Action != "" {
		t.Fatalf("the parent is asked to drop the DS record: %+v", got)
	}

	m.run(testNSTTL)
	if len(m.parentDS) != 2 {
		t.Fatalf("the parent has %d DS records within the NS TTL", len(m.parentDS))
	}

	m.run(50)
	if len(m.parentDS) != 1 || len(m.signing.Foreign) > 0 {
		t.Fatalf("the other signer stays: %+v", m.signing)
	}
}

func TestOverrideCoversOnlyWhatTheAdminSaw(t *testing.T) {
	m := newMove(t, "")
	m.other, m.silent = &ServedKeys{}, true
	m.expect(2, Signing, "cannot be checked")
	m.mustSet(OverrideDelegation(m.signing, m.now))
	m.expect(2, Signing, "earlier answers to expire")
	m.silent = false
	m.expect(50, Signing, "answers unsigned")
	m.mustSet(OverrideDelegation(m.signing, m.now))
	m.expect(10, Secure, "")

	if !slices.ContainsFunc(delegationWarnings(m.signing), func(w string) bool { return strings.Contains(w, "other.example answers unsigned") }) {
		t.Error("no warning names the failing server")
	}
	if err := m.roll(Request{}); err != nil {
		t.Fatal(err)
	}
	m.expect(50, Rolling, "answers unsigned")
}

func TestHandOverWaitsForTheNSTTL(t *testing.T) {
	m := newMove(t, "")
	m.expect(50, Secure, "")
	m.mustSet(BeginUnsign(m.signing, true, m.now), nil)
	m.nsTTL = 5
	m.run(testNSTTL + 5)
	if CheckDelete(m.signing, m.now.Clock) == nil {
		t.Error("the zone can be deleted while resolvers hold its delegation")
	}
	m.run(10)
	m.mustSet(m.signing, CheckDelete(m.signing, m.now.Clock))
}

func TestSilentParentKeepsAFailingServer(t *testing.T) {
	m := newMove(t, "")
	m.other = &ServedKeys{}
	m.run(1)
	m.signing.Delegation = mergeDelegation(m.signing, zonesign.DelegationView{Problem: "no response"}, 10, m.now.Clock)
	if !stepHeld(m.signing) || m.signing.Delegation.TTL != testNSTTL || len(blockingServers(m.signing)) != 1 {
		t.Errorf("got %+v", m.signing.Delegation)
	}
}
