package change

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// Restore replaces the configuration and zones with those of a backup, in one change. Members, the audit log, current
// controls and registered endpoints stay. So do tokens and users, and Access also brings back those of the backup. A
// cluster that was never configured gets everything in the backup, unless SkipAccess is set.
type Restore struct {
	Of       string `json:"of"`                 // identifies the backup by cluster ID and revision
	Access   bool   `json:"access,omitempty"`   // also restore tokens, users and the OIDC settings
	Controls bool   `json:"controls,omitempty"` // also restore controls in a running cluster
	Force    bool   `json:"force,omitempty"`    // allow deleting more than DeleteLimit
	Size     int    `json:"size"`               // uncompressed size of Data in bytes
	Data     []byte `json:"-"`                  // the backup, its credentials sealed with this cluster's key

	// SkipAccess leaves out what Access restores, even on a new cluster. From feature.AgentTokens.
	SkipAccess bool `json:"skipAccess,omitempty"`
}

// MarshalBinary encodes the other fields as length-prefixed JSON, followed by Data.
func (b Restore) MarshalBinary() ([]byte, error) {
	head, err := json.Marshal(b)
	if err != nil {
		return nil, err
	}
	return append(append(binary.AppendUvarint(nil, uint64(len(head))), head...), b.Data...), nil
}

// UnmarshalBinary decodes the output of MarshalBinary.
func (b *Restore) UnmarshalBinary(in []byte) error {
	n, used := binary.Uvarint(in)
	if used <= 0 || n > uint64(len(in)-used) {
		return fmt.Errorf("it is cut off")
	}
	head, data := in[used:used+int(n)], in[used+int(n):]
	*b = Restore{Data: data}
	return json.Unmarshal(head, b)
}

// UncompressedSize returns the backup's uncompressed size in bytes. The store uses it to extend the write timeout.
func (b Restore) UncompressedSize() int { return b.Size }

// NeverConfigured reports whether a state has never had a zone or a configuration object.
func NeverConfigured(s *policy.State) bool { return s.NextID == 0 }

func (b Restore) apply(tx *txn) error {
	if err := tx.checkIfMatch("the state", tx.base.Revision); err != nil && !onlyRegistrationsSince(tx.base, *tx.change.IfMatch) {
		return err
	}

	from, _, err := readBackup(bytes.NewReader(b.Data), tx.Feature, nil, tx.proposerSyntax() != SyntaxValid)
	if err != nil { // no details: all versions must agree on the text, and the proposer has already read it
		return apierr.Errorf(apierr.Invalid, "the backup cannot be read")
	}

	ShareZoneStructure(from, tx.State)
	if from.Feature < feature.Grants && tx.Feature >= feature.Grants {
		grantUsedSecrets(from)
	}
	if from.Feature < feature.KeptNames && tx.Feature >= feature.KeptNames {
		tx.carryKeepNames(from)
	}

	fresh := NeverConfigured(tx.base)
	access := b.RestoresAccess(tx.base)
	tx.isRestore = true
	for _, rule := range tx.change.Override {
		tx.usedOverrides[rule] = tx.usedOverrides[rule] || tx.base.ReviewRules.Has(rule)
	}

	if from.Revision > tx.base.Revision { // never reuse one of the backup's revision numbers for other content
		base := tx.base.Clone()
		base.Revision = from.Revision
		tx.base = base
	}

	before := tx.Clone()
	if fresh && from.AuditHead != nil {
		tx.restoreHistory(from)
	}

	if fresh && tx.Feature >= feature.Subdivisions { // it replaces the backup's cluster, whose clients must not move
		if _, err := tx.putGeolocation(from.Geolocation()); err != nil {
			return err
		}
	}

	for name, v := range from.Secrets.All {
		old, ok := tx.Secrets.Get(name)
		if old.Binding != nil { // a restore never widens a binding
			v.Binding = old.Binding
		}
		if !ok || !sameJSON(old, v) {
			tx.Secrets.Set(name, v)
		}
	}

	if access {
		if err := tx.restoreAccess(from); err != nil {
			return err
		}
	}

	tx.recallTokens(from)
	tx.restoreSecondaryZones(from)
	tx.restoreKeys(from, access, fresh)
	kept := tx.keepRegistered(from)
	if err := tx.restoreConfigAndZones(from, b.Force); err != nil {
		return explainKept(err, tx.State, kept)
	}
	if tx.Feature >= feature.Codes { // below it, warnings are hashed
		tx.warnOfOwnedEndpoints(before, "restore", "have their owner write them again if that is wrong")
	}

	if fresh {
		tx.restoreEntryPoints(from)
	}

	tx.inheritPages(from)
	tx.restoreUnpruned(from)
	tx.pauseSchedules(from)
	tx.restoreFormerAddresses(from)
	tx.mergeSerials(from, from.Cluster.ID != tx.Cluster.ID)
	tx.followControls(before)
	if err := tx.checkSafety(before); err != nil {
		return err
	}

	tx.checkPerControl = true
	if fresh || b.Controls {
		tx.restoreFailovers(from, tx.restoreControls(from, fresh), fresh)
	} else {
		tx.warnOfForeignControls(from)
	}
	if restoreSums(before) != restoreSums(tx.State) || before.Cluster.OIDC != tx.Cluster.OIDC || before.Geolocation() != tx.Geolocation() {
		tx.bumpRevision()
		return nil
	}

	tx.outcome.Revision = tx.Revision
	tx.warnf("the cluster already matches the backup")
	return nil
}

// ShareZoneStructure rebuilds each zone of a backup from the live zone of the same name, so that they share structure and later
// work is proportional to their difference. The content stays the same, so nodes whose trees were built differently
// reach the same state.
func ShareZoneStructure(from, live *policy.State) {
	for key, is := range from.Zones.Copy().All {
		was, ok := live.Zones.Get(key)
		if !ok {
			continue
		}

		z, applied := was.Copy(), true
		ZoneDiff(was, is, func(name dnszone.Name, old, now *dnszone.RRset) {
			if now == nil {
				now = &dnszone.RRset{Type: old.Type}
			}
			applied = z.Set(name, *now) == nil && applied
		})

		if applied && z.Owners.Sum() == is.Owners.Sum() {
			related := *is
			related.Owners = z.Owners
			from.Zones.Set(key, &related)
		}
	}
}

// restoreSums returns the revision and the checksums of the tables that a restore can change outside
// restoreConfigAndZones.
func restoreSums(s *policy.State) [5]uint64 {
	return [5]uint64{s.Revision, s.Secrets.Sum(), s.Tokens.Sum(), s.Users.Sum(), s.Controls.Sum()}
}

// restoreConfigAndZones replaces the configuration and the zones with those of a backup.
func (tx *txn) restoreConfigAndZones(from *policy.State, force bool) error {
	before, rev := tx.Clone(), tx.nextRevision()
	for check, v := range from.Verdicts.All { // an endpoint that was down stays down until it is probed
		if !tx.Verdicts.Has(check) {
			tx.Verdicts.Set(check, v)
		}
	}

	for pool, v := range from.Primaries.All { // likewise, writers keep their primary
		if tx.Feature >= feature.Roles && !tx.Primaries.Has(pool) {
			tx.Primaries.Set(pool, v)
		}
	}

	objects, err := tx.copyObjects(from, force, rev)
	if err != nil {
		return err
	}

	zones, err := tx.copyZones(from, force, rev)
	if err != nil {
		return err
	}
	if !objects { // otherwise validateConfig does this
		tx.dropOrphanVerdicts()
		tx.dropOrphanPrimaries()
	}
	if !objects && !zones {
		return nil
	}

	tx.bumpRevision()
	return tx.validateConfig(before, objects, force)
}

// restoreHistory continues from the backup's audit log. It replaces this cluster's own entries, which cover only its
// bootstrap.
func (tx *txn) restoreHistory(from *policy.State) {
	tx.AuditHead = from.AuditHead
	tx.Audit = from.Audit.Copy()
	tx.AuditKept = from.AuditKept.Copy()
	tx.Reports = from.Reports.Copy()
	tx.Drills = from.Drills.Copy()

	past := from.Clone()
	past.Revision, past.Feature = tx.base.Revision, tx.base.Feature
	tx.auditBase = past
}

// restoreAccess restores tokens, users and the OIDC settings. It keeps those created since, and does not touch the
// acting user.
func (tx *txn) restoreAccess(from *policy.State) error {
	tx.restoreTokens(from)

	for name, u := range from.Users.All {
		if old, ok := tx.Users.Get(name); "user/"+name == tx.change.Actor || (ok && sameJSON(old, u)) {
			continue
		}
		tx.Users.Set(name, u)
		tx.endSessions(func(s policy.Session) bool { return s.User == name })
	}

	if o := from.Cluster.OIDC; o != nil && !sameJSON(o, tx.Cluster.OIDC) {
		tx.Cluster.OIDC = o
		tx.endSessions(func(s policy.Session) bool { return s.Subject != "" && s.Actor() != tx.change.Actor })
	}

	tx.evictExpiredTokens(policy.MaxTokens)
	if tx.Tokens.Len() > policy.MaxTokens || tx.Users.Len() > policy.MaxUsers {
		return apierr.Errorf(apierr.Conflict, "restoring would leave %d tokens and %d users, but the limits are %d and %d; revoke some first", tx.Tokens.Len(), tx.Users.Len(), policy.MaxTokens, policy.MaxUsers)
	}
	return nil
}
