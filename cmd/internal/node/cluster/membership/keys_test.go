package membership

import (
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// stateAdmitting returns a state that has a token and its verifier.
func stateAdmitting(token string) *policy.State {
	id, hash := policy.HashToken(token)
	s := policy.NewState()
	s.Cluster.JoinKeys = map[string][]byte{id: {1}}
	s.Tokens.Set(id, policy.Token{ID: id, Hash: hash})
	return s
}

func TestCheckSuccession(t *testing.T) {
	own, other := datadir.RandomBytes(datadir.KeySize), datadir.RandomBytes(datadir.KeySize)
	authority, err := datadir.WithKey(own).Seal(policy.AuthoritySealName, []byte("key"))
	nodetest.Must(t, err)
	retired, err := datadir.WithKey(other).Seal(policy.OldKeySealName, own)
	nodetest.Must(t, err)

	s := stateAdmitting("new")
	s.Cluster.CAKey = authority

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

func TestHasNewToken(t *testing.T) {
	for name, tt := range map[string]struct {
		token string
		rekey *policy.Rekey
		want  bool
	}{
		"no token":                      {"", nil, false},
		"a token on the disk":           {"known", nil, false},
		"a token newer than the disk":   {"unknown", nil, true},
		"the token of a running rekey":  {"known", &policy.Rekey{Step: policy.RekeyMembers}, true},
		"the token of a finished rekey": {"known", &policy.Rekey{Step: policy.RekeyDone}, false},
	} {
		s := stateAdmitting("known")
		s.Cluster.Rekey = tt.rekey
		if got := New(Deps{Token: tt.token}).hasNewToken(s); got != tt.want {
			t.Errorf("%s: hasNewToken = %v, want %v", name, got, tt.want)
		}
	}
}
