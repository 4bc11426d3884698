package datadir

import (
	"encoding/json"

	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// identityCopy is the content of identityFile. Only a member's key or a join token can replace that key, so one damaged
// file must not lose it. The copy is also written in one step, which the files in TLSDir cannot be.
type identityCopy struct {
	ClusterID    string   `json:"clusterID"`
	CA           []byte   `json:"ca"`
	Certificate  []byte   `json:"certificate"`
	Key          []byte   `json:"key"`
	Endorsements [][]byte `json:"endorsements,omitempty"`
}

// readCopy returns the copy of the identity, which is empty if it cannot be read.
func (d *Dir) readCopy() (c identityCopy) {
	data, err := d.Read(identityFile)
	if err != nil || json.Unmarshal(data, &c) != nil {
		return identityCopy{}
	}
	return c
}

// CopyIdentity saves the copy of an identity, unless it is up to date.
func (d *Dir) CopyIdentity(id *peer.Identity) error {
	data, err := json.Marshal(identityCopy{id.ClusterID, id.Authority, id.Certificate.Leaf.Raw, id.PrivateKey(), id.Endorsements()})
	if err != nil {
		return err
	}
	return d.Update(identityFile, data)
}

// CopiedIdentity returns the identity in the copy, or nil if that is missing or damaged.
func (d *Dir) CopiedIdentity() *peer.Identity {
	c := d.readCopy()
	id, err := peer.NewIdentity("", c.ClusterID, c.CA, c.Certificate, c.Key)
	if err != nil {
		return nil
	}

	id.SetEndorsements(c.Endorsements)
	return id
}

// RepairIdentity sets the damaged files in TLSDir aside, and saves id in their place.
func (d *Dir) RepairIdentity(id *peer.Identity) error {
	if err := d.SetAside(TLSDir, DamagedSuffix); err != nil {
		return err
	}
	return d.StoreIdentity(id)
}
