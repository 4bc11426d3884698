package membership

import (
	"crypto/sha256"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/datadir"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

func TestCheckSuccession(t *testing.T) {
	own, other := datadir.RandomBytes(datadir.KeySize), datadir.RandomBytes(datadir.KeySize)
	authority, err := datadir.WithKey(own).Seal(policy.AuthoritySealName, []byte("key"))
	nodetest.Must(t, err)
	retired, err := datadir.WithKey(other).Seal(policy.OldKeySealName, own)
	nodetest.Must(t, err)

	hash := sha256.Sum256([]byte("new"))
	s := policy.NewState()
	s.Cluster = policy.Cluster{CAKey: authority, JoinKeys: map[string][]byte{"t": {1}}}
	s.Tokens.Set("t", policy.Token{ID: "t", Hash: hash[:]})

	for name, tt := range map[string]struct {
		step  policy.RekeyStep
		token string
		reply peer.JoinReply
		want  bool
	}{
		"the new key":                    {policy.RekeyDone, "unknown", peer.JoinReply{ClusterKey: own}, true},
		"one rekey later":                {policy.RekeyDone, "unknown", peer.JoinReply{ClusterKey: other, OldKeys: [][]byte{retired}}, true},
		"the stolen key":                 {policy.RekeyDone, "unknown", peer.JoinReply{ClusterKey: other}, false},
		"the stolen key, still in force": {policy.RekeyDistribute, "unknown", peer.JoinReply{ClusterKey: own}, false},
		"the new token":                  {policy.RekeyDistribute, "new", peer.JoinReply{ClusterKey: own}, true},
	} {
		s.Cluster.Rekey = &policy.Rekey{Generation: 1, Step: tt.step}
		m := New(Deps{Token: tt.token, State: func() *policy.State { return s }})
		if err := m.checkSuccession("192.0.2.1:7300", tt.reply); (err == nil) != tt.want {
			t.Errorf("%s: error = %v, want success = %v", name, err, tt.want)
		}
	}
}
