package rekey

import (
	"bytes"
	"crypto/x509"
	"net"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// newIdentity returns an identity for a member, and its public key.
func newIdentity(t *testing.T, id string) (*peer.Identity, []byte) {
	key, err := peer.NewKey()
	nodetest.Must(t, err)
	request, err := peer.NewRequest(key, id)
	nodetest.Must(t, err)
	parsed, err := x509.ParseCertificateRequest(request)
	nodetest.Must(t, err)

	authority, err := peer.NewAuthority("c1")
	nodetest.Must(t, err)
	cert, err := authority.Issue(request, id)
	nodetest.Must(t, err)

	identity, err := peer.NewIdentity(id, authority.ClusterID, authority.Certificate, cert, key)
	nodetest.Must(t, err)
	return identity, parsed.RawSubjectPublicKeyInfo
}

// askForKey calls HandleKey through a port that calls itself, because only a port can supply the caller's credentials.
func askForKey(t *testing.T, k *Keyring, caller *peer.Identity) (key []byte, err error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	nodetest.Must(t, err)
	port, err := peer.New(peer.Config{Listener: listener, Identity: caller, Logger: nodetest.DiscardLog()})
	nodetest.Must(t, err)

	peer.Handle(port, CallKey, k.HandleKey)
	nodetest.RunInBackground(t, port)

	nodetest.Eventually(t, "the port connects", func() bool {
		key, err = peer.Ask(t.Context(), port, listener.Addr().String(), CallKey, k.State().Cluster.CAKey)
		return !peer.IsUnsent(err)
	})
	return key, err
}

func TestHandleKey(t *testing.T) {
	caller, public := newIdentity(t, "m1")
	dir := datadir.WithKey(datadir.RandomBytes(datadir.KeySize))
	sealed, err := dir.Seal(policy.AuthoritySealName, []byte("key"))
	nodetest.Must(t, err)

	running := &policy.Rekey{Generation: 1, Step: policy.RekeyDistribute}
	for name, tt := range map[string]struct {
		rekey    *policy.Rekey
		recorded policy.MemberKey
		want     bool
	}{
		"before any rekey":            {nil, policy.MemberKey{}, true},
		"the new key":                 {running, policy.MemberKey{Generation: 1, Public: public}, true},
		"a key from before the rekey": {running, policy.MemberKey{Public: public}, false},
		"not the recorded key":        {running, policy.MemberKey{Generation: 1, Public: []byte("other")}, false},
	} {
		s := policy.NewState()
		s.Cluster = policy.Cluster{CAKey: sealed, Rekey: tt.rekey, MemberKeys: map[string]policy.MemberKey{"m1": tt.recorded}}

		key, err := askForKey(t, &Keyring{Dir: dir, State: func() *policy.State { return s }}, caller)
		refused := err != nil && strings.Contains(err.Error(), "once it has replaced its own")
		if got := bytes.Equal(key, dir.Key()); got != tt.want || refused == tt.want {
			t.Errorf("%s: got the key = %v, error %v; want %v", name, got, err, tt.want)
		}
	}
}
