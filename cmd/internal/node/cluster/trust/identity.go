package trust

import (
	"bytes"
	"cmp"
	"context"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

var (
	// CallCertify takes a certificate request.
	CallCertify = peer.Call[[]byte, Certificate]{Name: "certify", ForAgents: true}
	// CallRecord records the caller's progress with the key of the connection.
	CallRecord = peer.Call[Progress, peer.None]{Name: "record-key", ForAgents: true}
)

// Certificate holds a member's certificate and that of its issuer, in DER.
type Certificate struct {
	CA   []byte `json:"ca"`
	Leaf []byte `json:"leaf"`
}

// Progress holds the fields of policy.MemberKey that a member reports.
type Progress struct {
	Holds string `json:"holds,omitempty"`
	Uses  string `json:"uses,omitempty"`
}

// An Issuer signs a certificate request.
type Issuer func(csr []byte) (Certificate, error)

// Renew replaces the member's certificate, and keeps its key.
func (k *Keeper) Renew(issue Issuer) error {
	k.files.Lock()
	defer k.files.Unlock()
	return k.renew(issue)
}

// updateIdentity gets the new key or certificate that the roster asks for, and reports the result to the node at source.
func (k *Keeper) updateIdentity(ctx context.Context, source string) error {
	k.files.Lock()
	defer k.files.Unlock()

	r, id := k.Roster(), k.Port.Identity()
	if r == nil {
		return nil
	}

	recorded, listed := r.Members[id.NodeID]
	if !listed {
		return nil
	}

	issue := func(csr []byte) (Certificate, error) { return k.ask(ctx, source, CallCertify, csr) }

	var err error
	switch {
	case !bytes.Equal(recorded.Public, id.PublicKey()): // its key has yet to be recorded
	case recorded.Generation < r.Generation:
		err = k.replaceKey(issue)
	case policy.AuthorityID(id.Authority) != r.Authority:
		err = k.renew(issue)
	}
	if err != nil {
		return err
	}

	was := Progress{recorded.Holds, recorded.Uses}
	progress := k.progress(r, was)
	if progress == was && bytes.Equal(recorded.Public, k.Port.Identity().PublicKey()) {
		return nil
	}

	if recorded.Public != nil && !bytes.Equal(recorded.Public, k.Port.Identity().PublicKey()) {
		k.claimStreams(ctx, r)
	}

	k.polls.urgent.Store(true) // to see the result
	_, err = k.ask(ctx, source, CallRecord, progress)
	return err
}

// claimStreams keeps the member's Raft streams from being closed when its new key is recorded.
func (k *Keeper) claimStreams(ctx context.Context, r *Roster) {
	var addrs []string
	for id, e := range r.Members {
		if e.Address != "" && id != k.Port.Identity().NodeID {
			addrs = append(addrs, e.Address)
		}
	}

	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	k.Port.Streams().Claim(ctx, addrs)
}

// progress returns the recorded progress with what the member has done since.
func (k *Keeper) progress(r *Roster, recorded Progress) Progress {
	if r.Generation == 0 {
		return recorded
	}

	keys := Progress{Uses: r.Authority} // an agent has no cluster key to switch
	if k.Node != nil {
		keys = k.Node.Progress()
	}

	recorded.Holds = cmp.Or(keys.Holds, recorded.Holds)
	if keys.Uses == r.Authority && policy.AuthorityID(k.Port.Identity().Authority) == r.Authority {
		recorded.Uses = r.Authority
	}
	return recorded
}

func (k *Keeper) ask[In, Out any](ctx context.Context, addr string, call peer.Call[In, Out], in In) (Out, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return peer.Ask(ctx, k.Port, addr, call, in)
}

// renew implements Renew. The caller must hold k.files.
func (k *Keeper) renew(issue Issuer) error {
	id := k.Port.Identity()
	next, err := certify(id, id.PrivateKey(), issue)
	if err != nil {
		return err
	}

	next.SetEndorsements(id.Endorsements())
	return k.use(next)
}

// replaceKey gives the member a new key. The old one endorses it, so the others accept it before it is recorded. The
// caller must hold k.files.
func (k *Keeper) replaceKey(issue Issuer) error {
	key, err := peer.NewKey()
	if err != nil {
		return err
	}

	id := k.Port.Identity()
	next, err := certify(id, key, issue)
	if err != nil {
		return err
	}
	if err := id.Endorse(next); err != nil {
		return err
	}
	if err := k.use(next); err != nil {
		return err
	}

	k.Log.Info("this member has replaced its key for the cluster port")
	return nil
}

// certify returns an identity for the same member as id, with the given key and a new certificate.
func certify(id *peer.Identity, key []byte, issue Issuer) (*peer.Identity, error) {
	csr, err := peer.NewRequest(key, id.NodeID)
	if err != nil {
		return nil, err
	}

	c, err := issue(csr)
	if err != nil {
		return nil, err
	}
	return peer.NewIdentity(id.NodeID, id.ClusterID, c.CA, c.Leaf, key)
}

// use saves an identity, and only then shows it to others.
func (k *Keeper) use(id *peer.Identity) error {
	if err := k.Dir.StoreIdentity(id); err != nil {
		return err
	}

	k.Port.SetIdentity(id)
	return nil
}
