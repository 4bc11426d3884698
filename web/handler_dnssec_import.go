package web

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/textfile"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/keyfile"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
	"github.com/meridian-gtm/meridian/web/api"
)

// keyImport is the body of a key import: an api.KeyImport with the policy decoded into its policy type.
type keyImport struct {
	Files      []api.KeyFile    `json:"files"`
	Passphrase string           `json:"passphrase,omitempty"`
	Policy     *zonesign.Policy `json:"policy,omitempty"`
}

// unlockCost returns the bytes of memory needed to derive a key backup's key from its passphrase. The file specifies
// the amount.
func (in *keyImport) unlockCost() int64 {
	var file backup.ZoneKeys
	if len(in.Files) == 1 {
		text, _ := textfile.Decode([]byte(in.Files[0].Content), "") // readFile reports the error
		_ = json.Unmarshal(bytes.TrimSpace(text), &file)            // other files cost nothing
	}
	return int64(file.Lock.Memory) << 10
}

// ImportZoneKeys signs a zone with existing keys from another signer, or from a key backup.
func (s *server) ImportZoneKeys(c *gin.Context, _ string, params api.ImportZoneKeysParams) {
	var in keyImport
	s.proposeSigningWithWarnings(c, params.IfMatch, params.IdempotencyKey, &in, func(state *policy.State, z *dnszone.Zone) (change.Body, []string, error) {
		p, err := chooseSigningPolicy(state, z.Name, in.Policy)
		if err != nil {
			return nil, nil, err
		}
		if err := budgetOf(c).charge(in.unlockCost()); err != nil {
			return nil, nil, err
		}

		im := newKeyImporter(&in, z, state.SigningOf(z.Name.Key()))
		im.isSecondary = state.Fetched.Has(z.Name.Key())
		if err := im.selectKeys(state, p); err != nil {
			return nil, nil, err
		}

		role, err := im.loneRole(state)
		if err != nil {
			return nil, nil, err
		}

		body := change.SignZone{Policy: p, Imported: true}
		for _, k := range im.keys {
			key, err := rollover.Seal(k.Pair, s.cfg.Node)
			if err != nil {
				return nil, nil, err
			}
			key.Role = role
			body.Keys = append(body.Keys, key)
		}
		return body, im.warnings, nil
	})
}

// keySet holds the RDATA of DNSKEY records.
type keySet [][]byte

func (set keySet) has(record []byte) bool {
	return slices.ContainsFunc(set, func(r []byte) bool { return bytes.Equal(r, record) })
}

// withOtherRole returns a copy of a DNSKEY record with a KSK's flags changed to a ZSK's, or the reverse.
func withOtherRole(record []byte) []byte {
	record = slices.Clone(record)
	record[1] ^= dnskey.FlagsKSK ^ dnskey.FlagsZSK
	return record
}

// hasFlags reports whether a DNSKEY record's flags field equals flags.
func hasFlags(record []byte, flags uint16) bool {
	return bytes.HasPrefix(record, []byte{byte(flags >> 8), byte(flags)})
}

func isKSKRecord(record []byte) bool { return hasFlags(record, dnskey.FlagsKSK) }

// uploadedKey is a key pair with the file that it came from.
type uploadedKey struct {
	dnskey.Pair
	file api.KeyFile
}

func (k uploadedKey) String() string {
	return fmt.Sprintf("%s: key %d", k.file.Name, dnskey.Tag(k.DNSKEY))
}

// keyImporter selects the keys to import from the uploaded files, by comparing them with the zone's DNSKEY records.
type keyImporter struct {
	*keyImport
	zone    *dnszone.Zone
	signing *zonesign.Signing // nil if the zone is unsigned
	copied  keySet            // DNSKEY records in the zone's data
	others  keySet            // copied, plus the foreign keys
	own     keySet

	isSecondary bool // a secondary zone's keys wait until the primary publishes them, so they may be new

	keys     []uploadedKey
	isBackup bool
	warnings []string
}

func newKeyImporter(in *keyImport, z *dnszone.Zone, signing *zonesign.Signing) *keyImporter {
	im := &keyImporter{keyImport: in, zone: z, signing: signing, copied: apexData(z, dnszone.TypeDNSKEY)}
	im.others = slices.Clone(im.copied)
	if signing != nil {
		for _, r := range signing.Foreign {
			if r.Type == dnszone.TypeDNSKEY {
				im.others = append(im.others, r.Data)
			}
		}
		for _, k := range signing.Keys {
			im.own = append(im.own, k.DNSKEY)
		}
	}

	return im
}

func (im *keyImporter) warn(format string, args ...any) {
	im.warnings = append(im.warnings, fmt.Sprintf(format, args...))
}

// records returns the DNSKEY records of the selected keys.
func (im *keyImporter) records() (set keySet) {
	for _, k := range im.keys {
		set = append(set, k.DNSKEY)
	}
	return set
}

// selectKeys reads the files and stores the keys to propose in im.keys.
func (im *keyImporter) selectKeys(state *policy.State, p zonesign.Policy) error {
	for _, file := range im.Files {
		pairs, err := im.readFile(file)
		if err != nil {
			return apierr.Errorf(apierr.Invalid, "%s: %v", file.Name, err)
		}
		for _, pair := range pairs {
			im.keys = append(im.keys, uploadedKey{pair, file})
		}
	}

	if len(im.keys) == 0 && len(im.Files) > 0 {
		return apierr.Errorf(apierr.Invalid, "none of these keys is in use, according to the dates in their files and the zone's DNSKEY set; import the active keys")
	}

	var keys []zonesign.Key
	given := im.records()
	for _, k := range im.keys {
		if k.file.Role != "" && given.has(withOtherRole(k.DNSKEY)) && !im.others.has(k.DNSKEY) {
			return apierr.Errorf(apierr.Invalid, "%s is given as both the KSK and the ZSK; give each its own file, or use --ksk alone for a combined key", k.file.Name)
		}
		keys = append(keys, zonesign.Key{DNSKEY: k.DNSKEY})
	}

	if im.signing != nil && !rollover.Supersedes(im.signing, keys) {
		return im.checkRepair()
	}
	if err := im.dropUnpublishedKeys(); err != nil {
		return err
	}

	im.warnOfMissingZSK()
	im.warnings = append(im.warnings, legacyDenialWarnings(state, im.zone, p)...)
	return nil
}

// loneRole returns KeyCombined if the keys lack the SEP flag and yet sign the zone alone, as CoreDNS's do (RFC 4034
// section 2.1.1). Otherwise it returns "", and the flags decide the roles.
func (im *keyImporter) loneRole(state *policy.State) (zonesign.KeyRole, error) {
	given := im.records()
	switch {
	case len(given) == 0 || slices.ContainsFunc(given, isKSKRecord) || slices.ContainsFunc(given, im.own.has):
		return "", nil
	case im.isBackup:
	case slices.ContainsFunc(im.copied, isKSKRecord):
		return "", nil
	case len(im.copied) == 0 && im.keys[0].file.Role != string(zonesign.KeyKSK):
		return "", apierr.Errorf(apierr.Invalid, "%s is a ZSK, and its KSK is missing; import all of the zone's keys together. If this key alone signs the zone and the parent's DS record points to it, give its .key or .private file with --ksk", im.keys[0])
	}

	if state.Feature < feature.Moves {
		return "", apierr.Errorf(apierr.Conflict, "%s is a ZSK without a KSK, and the cluster cannot import such a key until it is upgraded to feature level %d (it is at %d); upgrade every node, then run meridian cluster upgrade",
			im.keys[0], feature.Moves, state.Feature)
	}
	return zonesign.KeyCombined, nil
}

// checkRepair checks an import into a signed zone that keeps its current keys. It rejects a key that is in use in the
// other role, and warns of unknown keys.
func (im *keyImporter) checkRepair() error {
	for _, k := range im.keys {
		switch {
		case im.own.has(k.DNSKEY):
		case im.own.has(withOtherRole(k.DNSKEY)):
			return apierr.Errorf(apierr.Conflict, "%[1]s: zone %[2]s already uses this key in the other role (KSK or ZSK), as key %[3]d. To change its role, import again once meridian zone status %[2]s shows the intended KSK's DS record at the parent. Only if the parent has no DS record at all: run meridian zone unsign %[2]s, and import once the zone is unsigned",
				k.file.Name, im.zone.Name, dnskey.Tag(withOtherRole(k.DNSKEY)))
		default:
			im.warn("%s was skipped: the zone is already signed with other keys, and this import cannot add new ones; see meridian zone key list %s", k, im.zone.Name)
		}
	}

	return nil
}

// dropUnpublishedKeys leaves out keys that the copied DNSKEY records lack: resolvers that cache the old provider's set
// would reject their signatures. It fails if such a key was given with a role, or may stand in for one that is missing.
func (im *keyImporter) dropUnpublishedKeys() error {
	if len(im.copied) == 0 || im.isSecondary {
		return nil
	}

	const unpublished = "%s is not among the DNSKEY records that zone %s was copied with"
	complete := im.coversAllRoles()
	var kept []uploadedKey
	for _, k := range im.keys {
		switch {
		case im.others.has(k.DNSKEY):
		case im.isBackup: // after a rollover in Meridian, the copied records are outdated
			im.warn(unpublished+"; if another provider still serves the zone, run meridian zone check --dnssec with --server for both before you delegate it", k, im.zone.Name)
		case complete && k.file.Role == "":
			im.warn(unpublished+", so it was skipped", k, im.zone.Name)
			continue
		default:
			return apierr.Errorf(apierr.Invalid, unpublished+", so resolvers could reject its signatures; import the keys that sign the zone now, "+
				"or if those records are out of date, copy the zone again or delete them", k, im.zone.Name)
		}
		kept = append(kept, k)
	}

	im.keys = kept
	return nil
}

// coversAllRoles reports whether the files have one of the old provider's keys for each role in its DNSKEY records.
func (im *keyImporter) coversAllRoles() bool {
	given := im.records()
	for _, flags := range []uint16{dnskey.FlagsKSK, dnskey.FlagsZSK} {
		inRole := func(record []byte) bool { return hasFlags(record, flags) && im.others.has(record) }
		if slices.ContainsFunc(im.copied, inRole) && !slices.ContainsFunc(given, inRole) {
			return false
		}
	}
	return slices.ContainsFunc(given, im.others.has)
}

// warnOfMissingZSK warns if the zone publishes a ZSK but the import includes none.
func (im *keyImporter) warnOfMissingZSK() {
	isZSK := func(record []byte) bool { return hasFlags(record, dnskey.FlagsZSK) }
	if i := slices.IndexFunc(im.copied, isZSK); i >= 0 && !im.isBackup && !im.isSecondary && !slices.ContainsFunc(im.records(), isZSK) {
		im.warn("no file was given for ZSK %d, so the KSK will sign all records as a combined key; answers still validate. To use a separate ZSK after the migration, run meridian zone sign %s --keys split", dnskey.Tag(im.copied[i]), im.zone.Name)
	}
}

// readFile returns the key pairs in one uploaded file.
func (im *keyImporter) readFile(file api.KeyFile) ([]dnskey.Pair, error) {
	text, err := textfile.Decode([]byte(file.Content), "")
	if err != nil {
		return nil, err
	}

	text = bytes.TrimSpace(text)
	extension := path.Ext(file.Name)
	switch {
	case file.Role != "" && file.Role != string(zonesign.KeyKSK) && file.Role != string(zonesign.KeyZSK):
		return nil, fmt.Errorf("the role must be ksk or zsk, not %q", file.Role)
	case bytes.HasPrefix(text, []byte("{")):
		if len(im.Files) > 1 {
			return nil, errors.New("import a key backup by itself, without other key files in the same request")
		}
		im.isBackup = true
		return backup.UnlockZoneKeys(im.zone.Name, text, im.Passphrase)
	case bytes.Contains(text, []byte("-----BEGIN")):
		pair, err := im.readWithoutFlags(keyfile.ReadPEM, text, file)
		return []dnskey.Pair{pair}, err
	case extension == ".private" || keyfile.IsPrivate(text):
		if _, err := im.companionFile(strings.TrimSuffix(file.Name, extension) + ".key"); err == nil && extension == ".private" {
			return nil, nil // it is read together with its .key file
		}
		return im.readPrivate(text, file)
	case extension == ".key":
		private, err := im.companionFile(strings.TrimSuffix(file.Name, extension) + ".private")
		if err != nil {
			return nil, err
		}
		pair, err := keyfile.ReadBIND(im.zone.Name, text, private)
		if known := slices.Concat(im.others, im.own); err == nil && len(known) > 0 && !known.has(pair.DNSKEY) && keyfile.OutOfUse(private, time.Now()) {
			return nil, nil // BIND leaves the files of retired keys in its directory
		}
		return []dnskey.Pair{pair}, err
	}

	return nil, errors.New("expected a .key or .private file from BIND or CoreDNS, a PEM file from Knot DNS, the output of pdnsutil export-zone-key, or a key backup")
}

// companionFile returns the content of the named file, the other half of a BIND key pair.
func (in *keyImport) companionFile(name string) ([]byte, error) {
	i := slices.IndexFunc(in.Files, func(f api.KeyFile) bool { return f.Name == name })
	if i < 0 {
		return nil, fmt.Errorf("a BIND key needs both its .key and .private files, and its other half, %s, is missing", name)
	}
	return []byte(in.Files[i].Content), nil
}

// readPrivate reads a .private file that comes without its .key file.
func (im *keyImporter) readPrivate(text []byte, file api.KeyFile) ([]dnskey.Pair, error) {
	pair, err := im.readWithoutFlags(keyfile.ReadPrivate, text, file)
	known := slices.Concat(im.others, im.own)
	switch {
	case pair.DNSKEY == nil:
		return nil, err
	case known.has(pair.DNSKEY):
	case len(known) > 0 && keyfile.OutOfUse(text, time.Now()):
		return nil, nil
	case len(im.copied) == 0 && file.Role == "":
		return nil, errors.New("cannot tell whether this private key is a KSK or a ZSK: the matching .key file is missing, and the zone has no DNSKEY record for it; add one of those, or use --ksk FILE for flags 257, --zsk FILE for flags 256")
	}

	return []dnskey.Pair{pair}, err
}

// readWithoutFlags reads a key pair from a file that lacks the DNSKEY flags. It takes them from the other provider's
// records, else from the given role, else from Meridian's own keys. Those come last because they may stem from an
// import with the wrong roles.
func (im *keyImporter) readWithoutFlags(read func([]byte, uint16) (dnskey.Pair, error), text []byte, file api.KeyFile) (dnskey.Pair, error) {
	flags := uint16(dnskey.FlagsKSK)
	if file.Role == string(zonesign.KeyZSK) {
		flags = dnskey.FlagsZSK
	}

	pair, err := read(text, flags)
	if err != nil || im.others.has(pair.DNSKEY) {
		return pair, err
	}

	other := dnskey.Pair{DNSKEY: withOtherRole(pair.DNSKEY), PKCS8: pair.PKCS8}
	switch {
	case im.others.has(other.DNSKEY):
		if file.Role == string(zonesign.KeyZSK) || (file.Role != "" && slices.ContainsFunc(im.others, isKSKRecord)) {
			im.warn("%s is not a %s according to the zone's DNSKEY records, so its role is taken from those records, not from your request", uploadedKey{other, file}, strings.ToUpper(file.Role))
		}
		return other, nil
	case file.Role != "" || im.own.has(pair.DNSKEY):
	case im.own.has(other.DNSKEY):
		return other, nil
	case len(im.Files) > 1 && len(im.copied) == 0:
		return pair, errors.New("a PEM file does not say whether it is a KSK or a ZSK; give its role (--ksk FILE, --zsk FILE)")
	}

	return pair, nil
}

// apexData returns the RDATA of one type at the apex of a zone's stored data.
func apexData(z *dnszone.Zone, typ uint16) [][]byte {
	if apex := z.Owner(z.Name); apex != nil {
		if set := apex.Find(typ); set != nil {
			return set.Data
		}
	}
	return nil
}
