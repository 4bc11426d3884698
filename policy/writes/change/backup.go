package change

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
)

// Backup holds the options for writing a backup.
type Backup struct {
	Node, Version string
	TakenAt       time.Time
	History       bool // include the audit log, reports and finished drills
	// Passphrase seals the credentials so that another cluster can unseal them. Only tests leave it empty, for a
	// backup as 0.9.0 wrote it, whose credentials stay sealed with the cluster's key.
	Passphrase string
	OfCluster  bool                                             // Passphrase is that of the cluster in the state that is written
	Salt       []byte                                           // random; required with a passphrase
	Open       func(name string, sealed []byte) ([]byte, error) // unseals with the cluster's key; required with a passphrase
}

// backupState returns the part of s that a backup contains: configuration, zones, controls, credentials, verdicts
// and open pages. The rest belongs to this particular cluster, or is soon reported again.
func backupState(s *policy.State, history bool) *policy.State {
	b := policy.NewState()
	b.Header = policy.Header{Index: s.Index, Clock: s.Clock, Feature: s.Feature, Revision: s.Revision, ConfigRevision: s.ConfigRevision}
	b.Cluster = policy.Cluster{ID: s.Cluster.ID, JoinKeys: s.Cluster.JoinKeys, OIDC: s.Cluster.OIDC, Geolocation: s.Cluster.Geolocation}
	if s.Cluster.Rekey != nil { // a thief may know the backup's passphrase, and could join with a verifier
		b.Cluster.JoinKeys = nil
	}

	for _, k := range policy.ObjectKinds {
		k.Take(b, s)
	}

	b.Editions, b.Fetched = s.Editions, s.Fetched
	b.Signings = s.Signings.Copy()
	b.Takeovers = s.Takeovers.Copy()
	b.SigningPolicies = s.SigningPolicies.Copy()
	b.TSIGKeys = s.TSIGKeys.Copy()
	b.Zones = s.Zones
	b.Controls = s.Controls
	b.Verdicts = s.Verdicts
	b.Primaries = s.Primaries
	b.EntryPoints = s.EntryPoints
	b.Unpruned = s.Unpruned
	b.Tokens, b.FormerTokens = s.Tokens, s.FormerTokens
	b.Members, b.FormerAddresses = s.Members, s.FormerAddresses // to recognize the nameservers that were nodes
	b.Secrets, b.Users = s.Secrets.Copy(), s.Users.Copy()

	if history {
		b.AuditHead = s.AuditHead
		b.Audit = s.Audit
		b.AuditKept = s.AuditKept
		b.Reports = s.Reports.Copy()

		for id, r := range s.Drills.All {
			if r.Ended() {
				b.Drills.Set(id, r)
			}
		}
	}

	if s.Feature >= feature.RestoredDrains {
		b.Incidents = s.Incidents
		backUpFailovers(b, s)
	}
	return b
}

// Prefixes of the names under which passwords and join keys are sealed. Secrets are sealed under their own names.
const (
	userSeal = "user/"
	joinSeal = "join/"
)

// Credentials returns the sealed secrets, passwords and join keys of a state, keyed by the names they are sealed under.
func Credentials(s *policy.State) map[string][]byte {
	all := map[string][]byte{}
	for name, v := range s.Secrets.All {
		all[name] = v.Sealed
	}
	for name, u := range s.Users.All {
		all[userSeal+name] = u.Password
	}

	for id, key := range s.Cluster.JoinKeys {
		all[joinSeal+id] = key
	}
	return all
}

// Reseal replaces the state's [Credentials] with the given values. It deletes secrets and join keys that are not among
// them.
func Reseal(s *policy.State, sealed map[string][]byte) {
	was := s.Secrets.Copy()
	for name, secret := range was.All {
		if v, ok := sealed[name]; ok {
			secret.Sealed = v
			s.Secrets.Set(name, secret)
		} else {
			s.Secrets.Delete(name)
		}
	}

	for name, u := range s.Users.Copy().All {
		u.Password = sealed[userSeal+name]
		s.Users.Set(name, u)
	}

	keys := map[string][]byte{}
	for id := range s.Cluster.JoinKeys {
		if v, ok := sealed[joinSeal+id]; ok {
			keys[id] = v
		}
	}
	s.Cluster.JoinKeys = keys
}

// Write writes a backup of a state.
func (b Backup) Write(out io.Writer, s *policy.State) (backup.Header, error) {
	kept := backupState(s, b.History)
	h := backup.Header{
		Cluster: s.Cluster.ID, Node: b.Node, Version: b.Version, TakenAt: b.TakenAt.UTC().Truncate(time.Second), Revision: s.Revision, Feature: s.Feature,
		History: kept.AuditHead != nil, Zones: s.Zones.Len(), Services: s.Services.Len(), Secrets: s.Secrets.Len(),
		Rotations: BackupRotations(s),
	}
	for _, z := range s.Zones.All {
		h.Records += z.Records
	}

	if b.Passphrase != "" {
		h.Lock, h.ClusterPassphrase = backup.NewLock(b.Salt), b.OfCluster
		if b.OfCluster && s.Cluster.Passphrase == nil { // it is derived from the cluster key
			h.Lock = backup.NewLightLock(b.Salt)
		}
		if err := b.sealWithPassphrase(kept, &h); err != nil {
			return h, err
		}
	}

	_, err := writeBackupFile(out, kept, h)
	return h, err
}

// sealWithPassphrase reseals the credentials and keys of a backup with a key derived from the passphrase.
func (b Backup) sealWithPassphrase(kept *policy.State, h *backup.Header) error {
	key, err := h.Lock.DeriveKey(b.Passphrase)
	if err != nil {
		return err
	}

	h.KeyCheck = key.Check()
	reseal := func(name string, sealed []byte) ([]byte, error) {
		value, err := b.Open(name, sealed)
		if err != nil {
			return nil, message.Errorf("cannot create the backup: each stored credential must be decrypted to re-encrypt it with the passphrase, and one could not be: %w", err)
		}
		return key.Seal(name, value), nil
	}

	all := Credentials(kept)
	for name, sealed := range all {
		if all[name], err = reseal(name, sealed); err != nil {
			return err
		}
	}

	Reseal(kept, all)
	_, err = ResealKeys(kept, reseal)
	return err
}

// writeBackupFile writes a backup file, and returns the uncompressed size of its content in bytes.
func writeBackupFile(out io.Writer, kept *policy.State, h backup.Header) (size int, err error) {
	w, err := backup.NewWriter(out, h)
	if err != nil {
		return 0, err
	}
	c := &countingWriter{w: w}
	if err := WriteState(c, kept); err != nil {
		return 0, err
	}
	return c.n, w.Close()
}

// countingWriter counts the bytes written to w.
type countingWriter struct {
	w io.Writer
	n int
}

func (c *countingWriter) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	c.n += n
	return n, err
}

// ReadBackupWithin reads a backup. It fails if the backup is damaged or needs a feature level above level. If charge is
// set, it is first passed an estimate of the memory that each part will take, and its first error ends the reading.
func ReadBackupWithin(in io.Reader, level int, charge func(bytes int64) error) (*policy.State, backup.Header, error) {
	return readBackup(in, level, charge, true)
}

// readBackup implements ReadBackupWithin. Unless checkSyntax is set, it accepts any URL.
func readBackup(in io.Reader, level int, charge func(bytes int64) error, checkSyntax bool) (*policy.State, backup.Header, error) {
	r, err := backup.NewReader(in)
	if err != nil {
		return nil, backup.Header{}, err
	}
	defer r.Close()

	if r.Feature > level {
		return nil, r.Header, apierr.Errorf(apierr.Conflict, "the backup comes from a cluster with newer features switched on: it needs feature level %d, but this cluster is at %d; upgrade every node, then run meridian cluster upgrade", r.Feature, level)
	}

	var content, frames io.Reader = r, r
	if charge != nil {
		charged := &chargedReader{in: r, charge: charge}
		content, frames = charged, newMeteredState(charged, charged.take)
	}

	s, err := ReadState(frames)
	if _, end := io.Copy(io.Discard, content); end != nil { // a damaged file explains any earlier error
		return nil, r.Header, end
	}
	if err == nil {
		err = validateBackupState(s, r.Feature, checkSyntax)
	}
	if err != nil {
		return nil, r.Header, apierr.Errorf(apierr.Invalid, "the backup is intact, but its content cannot be read: %v", err)
	}

	return s, r.Header, nil
}

// validateBackupState rejects a backup's state that no cluster could have written. The rules for the configuration and
// the zones are checked later, by the restore.
func validateBackupState(s *policy.State, level int, checkSyntax bool) error {
	if s.Feature != level {
		return fmt.Errorf("it is at feature level %d, and the backup says %d", s.Feature, level)
	}

	check := func(kind, key, name string, valid bool) error {
		if key != name || !valid {
			return message.Errorf("the %s %q is not valid cluster data, so this backup cannot be used", kind, key)
		}
		return nil
	}

	var errs []error
	for _, k := range policy.ObjectKinds {
		for key := range k.Keys(s) {
			v, _, _ := k.Get(s, key)
			errs = append(errs, check(k.Text, key, k.NameOf(v), true))
		}
	}

	for key, z := range s.Zones.All {
		soa := z.SOA()
		errs = append(errs, check("zone", z.Name.String(), dnszone.NameOfKey(key).String(), soa != nil && len(soa.Data) == 1))
	}

	for key, v := range s.Secrets.All {
		errs = append(errs, check("secret", key, v.Name, apierr.CheckLabel(key) == nil))
	}

	for key, v := range s.AllSignings {
		short := slices.ContainsFunc(v.Keys, func(k zonesign.Key) bool { return len(k.DNSKEY) <= 4 })
		errs = append(errs, check("signed zone", key, v.Zone.Key(), len(v.Keys) > 0 && !short && v.Validity > 0))
	}

	for key, v := range s.TSIGKeys.All {
		errs = append(errs, check("TSIG key", key, v.Name.Key(), slices.Contains(tsigkey.Algorithms, v.Algorithm)))
	}

	for key, v := range s.Fetched.Refs {
		errs = append(errs, check("secondary zone", key, v.Zone.Key(), s.SecondarySettings(v) != nil))
	}

	for key, u := range s.Users.All {
		errs = append(errs, check("user", key, u.Name, apierr.CheckLabel(key) == nil && checkUserRole(level, u.Role, u.Scopes) == nil))
	}

	for key, t := range s.Tokens.All {
		errs = append(errs, check("token", key, t.ID, policy.CheckTokenRole(level, t.Role) == nil && policy.CheckScopesAt(level, t.Role, t.Scopes) == nil))
	}

	for key, v := range s.Verdicts.All {
		errs = append(errs, check("verdict", key, v.Check, v.Status <= policy.Down && v.Ramp >= 0 && v.Ramp <= 100))
	}

	for key, c := range s.Controls.All {
		_, err := policy.ParseTarget(c.Target)
		ramp := (c.Ramp == nil && !c.HasStepsLeft()) || (c.Ramp != nil && c.Ramp.Done >= 0 && c.Ramp.Done <= len(c.Ramp.Steps))
		binding := c.Binding == nil || len(c.Binding.Machines) > 0
		errs = append(errs, check("control", key, c.ID, err == nil && slices.Contains(controlActions, c.Action) && ramp && binding))
	}

	if o := s.Cluster.OIDC; o != nil {
		err := o.CheckAt(level)
		if !checkSyntax {
			err = apierr.WithoutSyntax(err)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// NewRestore returns the change that restores a backup. The caller must have resealed the credentials with this
// cluster's key.
func NewRestore(from *policy.State, h backup.Header) (Restore, error) {
	h.Lock = nil
	h.KeyCheck = ""
	h.ClusterPassphrase = false

	var b bytes.Buffer
	size, err := writeBackupFile(&b, from, h)
	return Restore{Of: fmt.Sprintf("%s/%d", h.Cluster, h.Revision), Size: size, Data: b.Bytes()}, err
}

// NoteBackup records the download of a backup in the audit log, and changes nothing else.
type NoteBackup struct {
	Node string `json:"node"` // the label of the node that wrote it
}

// apply does nothing: the change exists for its audit entry.
func (NoteBackup) apply(*txn) error { return nil }

// Describe returns the audit text for a backup download: the caller's reason, if any, and how the backup protects its
// credentials.
func (b Backup) Describe(reason string) string {
	text := "credentials under a passphrase"
	if b.OfCluster {
		text = "credentials under the cluster's passphrase"
	}
	if b.History {
		text += ", with history"
	}
	if reason == "" {
		return text
	}

	return reason + " (" + text + ")"
}
