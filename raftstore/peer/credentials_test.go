package peer

import (
	"crypto/x509"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"time"
)

// accepting returns an option for a port that accepts only the key of the identity in recorded.
func accepting(recorded *atomic.Pointer[Identity]) func(*Config) {
	return func(c *Config) {
		c.Verify = func(from Credentials) KeyVerdict {
			if from.Proves(recorded.Load().PublicKey()) {
				return KeyProven
			}
			return KeyRefused
		}
	}
}

// successor returns an identity with a new key, which id has endorsed.
func successor(t *testing.T, a *Authority, id *Identity) *Identity {
	t.Helper()
	next := newTestIdentity(t, a, id.NodeID)
	if err := id.Endorse(next); err != nil {
		t.Fatal(err)
	}
	return next
}

func TestRecordedKeys(t *testing.T) {
	old, other := must(NewAuthority("c1")), must(NewAuthority("c1"))
	first := newTestIdentity(t, old, "n2")
	second := successor(t, old, first)
	third := successor(t, other, second)
	fourth := successor(t, other, third)

	copied := newTestIdentity(t, old, "n2")
	copied.Certificate.Certificate = slices.Concat(copied.Certificate.Certificate, third.Endorsements())
	spliced := successor(t, old, newTestIdentity(t, old, "n2"))
	spliced.Certificate.Certificate = slices.Concat(spliced.Certificate.Certificate[:2], second.Endorsements())

	var recorded atomic.Pointer[Identity]
	recorded.Store(second)
	judge := startPort(t, newTestIdentity(t, old, "n1"), accepting(&recorded))
	judge.Register(Spec{Name: "echo"}, echo)

	for name, tt := range map[string]struct {
		id   *Identity
		want bool
	}{
		"the recorded key":                      {second, true},
		"its successor, from another authority": {third, true},
		"two rekeys later":                      {fourth, true},
		"the replaced key":                      {first, false},
		"a successor of the replaced key":       {successor(t, old, first), false},
		"only the authority's signature":        {newTestIdentity(t, old, "n2"), false},
		"another's endorsements":                {copied, false},
		"an endorsement by another key":         {spliced, false},
	} {
		p := startPort(t, tt.id, func(c *Config) { c.Verify = func(Credentials) KeyVerdict { return KeyProven } })
		p.Register(Spec{Name: "echo"}, echo)

		if _, err := p.Send(t.Context(), judge.Addr().String(), "echo", nil); (err == nil) != tt.want {
			t.Errorf("%s as the client: error = %v, want success = %v", name, err, tt.want)
		}
		if _, err := judge.Send(t.Context(), p.Addr().String(), "echo", nil); (err == nil) != tt.want || IsUntrusted(err) == tt.want {
			t.Errorf("%s as the server: error = %v, want success = %v", name, err, tt.want)
		}
	}
}

func TestOpenConnectionsLoseTrust(t *testing.T) {
	a := must(NewAuthority("c1"))
	stolen := newTestIdentity(t, a, "n2")

	var recorded atomic.Pointer[Identity]
	recorded.Store(stolen)
	judge, thief := startPort(t, newTestIdentity(t, a, "n1"), accepting(&recorded)), startPort(t, stolen)
	judge.Register(Spec{Name: "echo"}, echo)
	thief.Register(Spec{Name: "echo"}, echo)

	must(thief.Send(t.Context(), judge.Addr().String(), "echo", nil))
	must(judge.Send(t.Context(), thief.Addr().String(), "echo", nil))
	must(thief.Streams().Dial("n1", judge.Addr().String(), time.Minute))
	incoming := must(judge.Streams().Accept(t.Context()))
	outgoing := must(judge.Streams().Dial("n2", thief.Addr().String(), time.Minute))

	recorded.Store(successor(t, a, stolen))
	judge.Reverify()

	_, callIn := thief.Send(t.Context(), judge.Addr().String(), "echo", nil)
	_, callOut := judge.Send(t.Context(), thief.Addr().String(), "echo", nil)
	_, streamIn := incoming.Write([]byte("x"))
	_, streamOut := outgoing.Write([]byte("x"))
	if errs := []error{callIn, callOut, streamIn, streamOut}; slices.Contains(errs, nil) {
		t.Errorf("calls and streams in each direction gave %v, want four errors", errs)
	}
}

// A removed node learns that, although its key is no longer recorded. One that a recovery left out is only refused, so
// that it keeps serving.
func TestRemovedKeyIsTold(t *testing.T) {
	a := must(NewAuthority("c1"))
	judge := startPort(t, newTestIdentity(t, a, "n1"), func(c *Config) {
		c.Verify = func(Credentials) KeyVerdict { return KeyRefused }
		c.Refuse = func(string) bool { return true }
		c.Behind = func(id string) bool { return id == "n3" }
	})
	judge.Register(CallRejoin.Spec, echo)

	_, err := startPort(t, newTestIdentity(t, a, "n3")).Send(t.Context(), judge.Addr().String(), CallRejoin.Name, nil)
	if err == nil || IsRemoved(err, "n3") {
		t.Errorf("error = %v, want a failed handshake", err)
	}

	_, err = startPort(t, newTestIdentity(t, a, "n2")).Send(t.Context(), judge.Addr().String(), CallRejoin.Name, nil)
	if !IsRemoved(err, "n2") {
		t.Errorf("error = %v, want that n2 was removed", err)
	}
	if got := judge.RemovedCallers(); len(got) != 1 || got[0].ID != "n2" || !got[0].From.IsLoopback() {
		t.Errorf("RemovedCallers = %v, want n2 from loopback", got)
	}
}

// A node can neither pass for its sponsor, nor move the time of its own admission by sponsoring another.
func TestSponsoredChain(t *testing.T) {
	a := must(NewAuthority("c1"))
	admit := func(by *Identity, at int64) *Identity {
		id := newTestIdentity(t, a, "new")
		id.SetEndorsements(must(by.Sponsor(id.Certificate.Leaf.Raw, at)))
		return id
	}

	first := newTestIdentity(t, a, "n1")
	rekeyed := successor(t, a, first)
	second := admit(rekeyed, 10)
	third := admit(second, 99)
	last := successor(t, a, third)

	keys, sponsors := readChain(last.Certificate.Leaf, must(x509.ParseCertificates(slices.Concat(last.Endorsements()...))))
	if want := [][]byte{last.PublicKey(), third.PublicKey()}; !reflect.DeepEqual(keys, want) {
		t.Errorf("got %d keys, want its own two", len(keys))
	}
	if want := []Sponsor{{second.PublicKey(), 99}, {rekeyed.PublicKey(), 10}, {first.PublicKey(), 10}}; !reflect.DeepEqual(sponsors, want) {
		t.Errorf("sponsors = %x, want %x", sponsors, want)
	}
}

// A disk from before keys were recorded knows only its authority, which a rekey replaces.
func TestAnotherAuthorityIsUntrusted(t *testing.T) {
	old := startPort(t, newTestIdentity(t, must(NewAuthority("c1")), "n1"))
	rekeyed := startPort(t, newTestIdentity(t, must(NewAuthority("c1")), "n2"))
	rekeyed.Register(Spec{Name: "echo"}, echo)

	if _, err := old.Send(t.Context(), rekeyed.Addr().String(), "echo", nil); !IsUntrusted(err) {
		t.Errorf("error = %v, want one that IsUntrusted recognizes", err)
	}
}
