package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// InitCluster is a cluster's first change. It sets the cluster's identity, first member and first token.
type InitCluster struct {
	Cluster policy.Cluster `json:"cluster"`
	Member  policy.Member  `json:"member"`
	Token   policy.Token   `json:"token"`
	Feature int            `json:"feature,omitempty"` // the initial feature level; 0 means 1
}

func (b InitCluster) apply(tx *txn) error {
	if tx.Cluster.ID != "" {
		return apierr.Errorf(apierr.Conflict, "the cluster exists already, with id %s", tx.Cluster.ID)
	}
	if b.Feature > feature.Latest {
		return apierr.Errorf(apierr.Unsupported, "this node's Meridian version is too old for the features that the cluster is switching on: they need feature level %d, but it supports only up to level %d; upgrade this node", b.Feature, feature.Latest)
	}

	tx.bumpRevision()
	tx.Cluster = b.Cluster
	tx.Feature = max(1, b.Feature)
	tx.Epoch = 1
	tx.Members.Set(b.Member.ID, b.Member)
	tx.Tokens.Set(b.Token.ID, b.Token)
	return nil
}

// RaiseFeature enables a feature level, provided that every member supports it.
type RaiseFeature struct {
	Level int `json:"level"`
}

func (b RaiseFeature) apply(tx *txn) error {
	if b.Level > feature.Latest {
		return apierr.Errorf(apierr.Unsupported, "this node's Meridian version is too old for the features that the cluster is switching on: they need feature level %d, but it supports only up to level %d; upgrade this node", b.Level, feature.Latest)
	}

	for _, m := range tx.Members.All {
		if m.Feature < b.Level && !tx.IsStoppedEdge(m.ID) {
			return apierr.Errorf(apierr.Conflict, "node %s is at feature level %d; upgrade it before level %d is switched on for the cluster, because its Meridian version lacks the features of that level", m.Node, m.Feature, b.Level)
		}
	}

	if tx.Feature < feature.Grants && b.Level >= feature.Grants && grantUsedSecrets(tx.State) {
		tx.bumpRevision()
	}
	if tx.Feature < feature.ProvenAddresses && b.Level >= feature.ProvenAddresses {
		tx.excuseUnjudgedAddresses()
	}
	if b.Level > tx.Feature && b.Level >= feature.SafeDefaults {
		tx.Cluster.Raised = policy.LevelRise{From: tx.Feature, Index: tx.Index, Clock: tx.Clock}
	}
	if b.Level > tx.Feature {
		tx.Feature = b.Level
	}
	if tx.reaches(feature.SparedZones) {
		tx.markUnfiledZones(tx.base, policy.NewState())
	}
	if tx.base.Feature < feature.JobTokens {
		tx.recallTokens(tx.base)
	}
	return nil
}

// Upgrade returns the change that raises the feature level to this version's highest, or an error naming the members
// that do not support it.
func Upgrade(f policy.FeatureStatus) (RaiseFeature, error) {
	if len(f.Behind) > 0 {
		return RaiseFeature{}, apierr.Errorf(apierr.Conflict, "the new features (feature level %d) cannot be switched on until every member supports them, and these members run an older version or have only just restarted: %s; upgrade them, or run meridian cluster remove for any that is gone for good", feature.Latest, strings.Join(f.Behind, ", "))
	}
	return RaiseFeature{Level: feature.Latest}, nil
}

// PutMember records a member when it joins, and when its own settings change.
type PutMember struct {
	policy.Member
	Proof *JoinProof `json:"proof,omitempty"` // when it joins, from feature.MemberKeys
}

// level returns the feature level that the member's settings need.
func (b PutMember) level() int {
	switch {
	case b.Edge:
		return feature.Edges
	case b.Witness:
		return feature.Witnesses
	case b.Memory != 0:
		return feature.Memory
	case b.DNSAddress != "":
		return feature.Islands
	case b.Absent:
		return feature.Restore
	case b.Agent || b.Budget != 0:
		return feature.Health
	}
	return 0
}

func (b PutMember) apply(tx *txn) error {
	if b.ID == "" || b.Node == "" {
		return apierr.Errorf(apierr.Invalid, "a cluster member needs an id and a node label (its name), but one of them is empty")
	}
	if tx.Removed.Has(b.ID) {
		return apierr.Errorf(apierr.Conflict, "member %s was removed from the cluster; to rejoin with a new ID, start it with an empty data directory", b.ID)
	}
	if err := b.Member.Check(); err != nil {
		return err
	}
	if b.Agent && b.Feature < tx.Feature {
		return apierr.Errorf(apierr.Conflict, "the agent's Meridian version is too old for this cluster: it supports feature level %d, but the cluster uses the newer features of level %d; upgrade the agent", b.Feature, tx.Feature)
	}

	for _, m := range tx.Members.All {
		if b.Agent && m.ID != b.ID && m.Cluster == b.Cluster {
			return apierr.Errorf(apierr.Conflict, "cluster member %s already uses the address %s; give the agent its own address (cluster.advertise)", m.Node, m.Cluster)
		}
		if m.ID != b.ID && m.Node == b.Node {
			return apierr.Errorf(apierr.Conflict, "node %q is in the cluster already with id %s; remove that member first, or start this node with another label", b.Node, m.ID)
		}
	}

	if b.Proof != nil && tx.Feature >= feature.MemberKeys {
		if err := tx.admitKey(b.Member, *b.Proof); err != nil {
			return err
		}
	}

	tx.Members.Set(b.ID, b.Member)
	tx.retireAddresses(tx.base)
	return nil
}

// DeleteMember removes a member permanently. Its ID cannot join again.
type DeleteMember struct {
	ID string `json:"id"`
}

func (b DeleteMember) apply(tx *txn) error {
	if !tx.Members.Delete(b.ID) {
		return apierr.Errorf(apierr.NotFound, "there is no member with id %q", b.ID)
	}

	tx.dropMemberKey(b.ID)
	tx.Stops.Delete(b.ID)
	tx.Removed.Set(b.ID, tx.Clock)
	tx.retireAddresses(tx.base)
	return nil
}
