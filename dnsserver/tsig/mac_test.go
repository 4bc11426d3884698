package tsig

import (
	"bytes"
	"encoding/base64"
	"errors"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
)

var message, _ = new(dns.Msg).SetAxfr("example.com.").Pack()

func keyWith(name, algorithm string, secrets ...string) *Key {
	k := &Key{Name: dnszone.MustName(name), Algorithm: algorithm}
	for _, s := range secrets {
		k.Secrets = append(k.Secrets, []byte(s))
	}
	return k
}

// rollingKey is a key in mid-rollover, with a new and an old secret.
var rollingKey = keyWith("key", "hmac-sha256", "new", "old")

func lookupKey(name dnszone.Name) *Key {
	return map[dnszone.Name]*Key{rollingKey.Name: rollingKey}[name]
}

func TestAlgorithms(t *testing.T) {
	for _, algorithm := range tsigkey.Algorithms {
		signed, _ := Sign(message, keyWith("key", algorithm, "secret"), time.Now())
		err := dns.TsigVerify(signed, base64.StdEncoding.EncodeToString([]byte("secret")), "", false)
		if err != nil && algorithm != "hmac-md5" { // which miekg/dns lacks
			t.Errorf("%s: miekg/dns rejects the signature: %v", algorithm, err)
		}
	}
}

func TestBothSidesLearnTheError(t *testing.T) {
	now := time.Unix(1_900_000_000, 0)
	for name, test := range map[string]struct {
		key  *Key
		skew time.Duration
		want error
	}{
		"new secret":      {rollingKey.PerSecret()[0], 300 * time.Second, nil},
		"old secret":      {rollingKey.PerSecret()[1], -300 * time.Second, nil},
		"fast clock":      {rollingKey, 301 * time.Second, BadTime},
		"slow clock":      {rollingKey.PerSecret()[1], -301 * time.Second, BadTime},
		"other secret":    {keyWith("key", "hmac-sha256", "other"), time.Hour, BadSig},
		"other name":      {keyWith("other", "hmac-sha256", "new"), 0, BadKey},
		"other algorithm": {keyWith("key", "hmac-sha1", "new"), 0, BadKey},
	} {
		request, client := Sign(message, test.key, now.Add(test.skew))
		bare, server, err := Accept(request, lookupKey, now)
		response := server.Sign(message, now)
		if clientErr := client.Verify(response, now.Add(test.skew)); err != test.want || clientErr != test.want || !bytes.Equal(bare, message) {
			t.Errorf("%s: the server has %v and the client %v, want %v", name, err, clientErr, test.want)
		}
		if _, r, _ := splitTSIG(response); (len(r.mac) == 0) != (err == BadSig || err == BadKey) {
			t.Errorf("%s: the response has a MAC of %d bytes", name, len(r.mac))
		}
	}
}

func TestTruncatedMAC(t *testing.T) {
	request, _ := Sign(message, rollingKey, time.Now())
	for size, want := range map[int]Error{0: BadSig, 15: Malformed, 16: BadTrunc} {
		_, r, _ := splitTSIG(request)
		r.mac = r.mac[:size]
		if _, _, err := Accept(append(bytes.Clone(request[:len(message)]), r.pack()...), lookupKey, time.Now()); err != want {
			t.Errorf("%d bytes: got %v, want %v", size, err, want)
		}
	}
}

func TestUnsignedMessagesInATransfer(t *testing.T) {
	now := time.Now()
	request, client := Sign(message, rollingKey, now)
	_, server, _ := Accept(request, lookupKey, now)
	if _, fresh := Sign(message, rollingKey, now); fresh.Verify(message, now) == nil {
		t.Error("an unsigned first response is accepted")
	}

	err := client.Verify(server.Sign(message, now), now)
	for range maxUnsigned {
		server.digest.Write(message)
		err = errors.Join(err, client.Verify(message, now))
	}

	if client.Done() == nil {
		t.Error("a transfer may end unsigned")
	}
	if err = errors.Join(err, client.Verify(server.Sign(message, now), now), client.Done(), client.Verify(message, now)); err != nil {
		t.Fatal(err)
	}
	if err := client.Verify(server.Sign(message, now), now); err != BadSig {
		t.Errorf("after an inserted message: %v", err)
	}
}

func FuzzAccept(f *testing.F) {
	now := time.Unix(1_900_000_000, 0)
	request, _ := Sign(message, rollingKey, now)
	for i := range request {
		damaged := bytes.Clone(request)
		damaged[i] ^= 0xc1
		f.Add(damaged)
		f.Add(request[:i])
	}

	f.Fuzz(func(t *testing.T, msg []byte) {
		if bare, s, err := Accept(msg, lookupKey, now); s != nil && err == nil && !bytes.Equal(bare[2:], message[2:]) {
			t.Errorf("accepted %x", msg)
		}
	})
}
