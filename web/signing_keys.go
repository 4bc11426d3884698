package web

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/backup"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/dnskey"
	"github.com/meridian-gtm/meridian/policy/keyfile"
	"github.com/meridian-gtm/meridian/policy/rollover"
	"github.com/meridian-gtm/meridian/web/api"
)

// keyImport is api.KeyImport, with the policy as the document has it.
type keyImport struct {
	Files      []api.KeyFile         `json:"files"`
	Passphrase string                `json:"passphrase,omitempty"`
	Policy     *policy.SigningPolicy `json:"policy,omitempty"`
}

func (s *server) ImportZoneKeys(c *gin.Context, _ string, params api.ImportZoneKeysParams) {
	var in keyImport
	s.writeSigning(c, params.IfMatch, params.IdempotencyKey, &in, func(state *policy.State, z *policy.Zone) (change.Body, error) {
		p, err := signingPolicy(state, z.Name, in.Policy)
		if err != nil {
			return nil, err
		}
		body := change.SignZone{Policy: p, Imported: true}
		apex := policy.Owner{RRsets: state.ServedApex(z)}
		for _, file := range in.Files {
			pairs, err := in.read(file, z.Name, apex.Find(policy.TypeDNSKEY))
			if err != nil {
				return nil, policy.Errorf(policy.Invalid, "%s: %v", file.Name, err)
			}
			for _, pair := range pairs {
				key, err := rollover.Seal(pair, s.cfg.Node)
				if err != nil {
					return nil, err
				}
				body.Keys = append(body.Keys, key)
			}
		}
		if len(body.Keys) == 0 && len(in.Files) > 0 {
			return nil, policy.Errorf(policy.Invalid, "none of these keys is in use, according to their dates and the zone's DNSKEY set; import the active keys")
		}
		return body, nil
	})
}

// read gives the keys in one file. published is the zone's DNSKEY set, or nil.
func (in *keyImport) read(file api.KeyFile, zone policy.Name, published *policy.RRset) ([]dnskey.Pair, error) {
	text := bytes.TrimSpace(policy.PlainText([]byte(file.Content)))
	extension := path.Ext(file.Name)
	switch {
	case file.Role != "" && file.Role != string(policy.KeyKSK) && file.Role != string(policy.KeyZSK):
		return nil, fmt.Errorf("the role must be ksk or zsk, not %q", file.Role)
	case bytes.HasPrefix(text, []byte("{")):
		if len(in.Files) > 1 {
			return nil, errors.New("import a key backup by itself")
		}
		return backup.UnlockZoneKeys(zone, text, in.Passphrase)
	case bytes.Contains(text, []byte("-----BEGIN")):
		pair, err := in.readPEM(text, policy.KeyRole(file.Role), published)
		return []dnskey.Pair{pair}, err
	case extension == ".private": // it is read with its .key file
		_, err := in.content(strings.TrimSuffix(file.Name, extension) + ".key")
		return nil, err
	case extension == ".key":
		private, err := in.content(strings.TrimSuffix(file.Name, extension) + ".private")
		if err != nil {
			return nil, err
		}
		pair, err := keyfile.ReadBIND(zone, text, private)
		if err == nil && published != nil && !hasKey(published, pair) && keyfile.OutOfUse(private, time.Now()) {
			return nil, nil // BIND leaves the files of former keys in its directory
		}
		return []dnskey.Pair{pair}, err
	}
	return nil, errors.New("expected a .key or .private file from BIND, a PEM file from Knot DNS, or a key backup")
}

func (in *keyImport) content(name string) ([]byte, error) {
	i := slices.IndexFunc(in.Files, func(f api.KeyFile) bool { return f.Name == name })
	if i < 0 {
		return nil, fmt.Errorf("its other half, %s, is missing", name)
	}
	return []byte(in.Files[i].Content), nil
}

func hasKey(set *policy.RRset, p dnskey.Pair) bool {
	return set != nil && slices.ContainsFunc(set.Data, func(key []byte) bool { return bytes.Equal(key, p.DNSKEY) })
}

// readPEM finds the flags, which a PEM file lacks, in the zone's DNSKEY set or else from the role.
func (in *keyImport) readPEM(text []byte, role policy.KeyRole, published *policy.RRset) (dnskey.Pair, error) {
	ksk, err := keyfile.ReadPEM(text, dnskey.FlagsKSK)
	if err != nil || hasKey(published, ksk) {
		return ksk, err
	}
	zsk, err := dnskey.NewPair(ksk.PKCS8, dnskey.FlagsZSK)
	switch {
	case err != nil || hasKey(published, zsk) || role == policy.KeyZSK:
		return zsk, err
	case role == "" && len(in.Files) > 1:
		return ksk, errors.New("a PEM file does not say whether it is a KSK or a ZSK; give its role (--ksk FILE, --zsk FILE)")
	}
	return ksk, nil
}

func (s *server) ExportZoneKeys(c *gin.Context, _ string) {
	state := s.cfg.Node.State()
	z := s.zoneToSign(c, state)
	if z == nil {
		return
	}
	var in api.KeyExport
	var file *backup.ZoneKeys
	note, err := s.envelope(c, "", "", nil)
	if err == nil {
		_, err = readJSON(c, maxSmall, &in)
	}
	if err == nil {
		file, err = s.lockKeys(state, z.Name, in.Passphrase)
	}
	if err != nil {
		s.refuse(c, err)
		return
	}
	note.Body, note.Override, note.Scopes = change.NoteKeyExport{Zone: z.Name}, nil, nil
	if _, err := s.try(c, note, 0); err != nil { // keys can still be rescued from a cluster without a leader
		s.cfg.Log.Warn("a key export may be missing from the audit log", "zone", z.Name.String(), "error", err)
	}
	s.cfg.Log.Info("DNSSEC keys were exported", "zone", z.Name.String(), "actor", c.GetString(actorKey), "peer", c.Request.RemoteAddr)
	read(c, state, state.Revision)
	s.render(c, http.StatusOK, file)
}

func (s *server) lockKeys(state *policy.State, zone policy.Name, passphrase string) (*backup.ZoneKeys, error) {
	signing, err := change.Signed(state, zone)
	if err != nil {
		return nil, err
	}
	var pairs []dnskey.Pair
	for _, k := range signing.Keys {
		private, err := s.cfg.Node.Open(k.SealName(), k.Sealed)
		if err != nil {
			return nil, policy.Errorf(policy.Conflict, "this node cannot decrypt key %d (%v); try another node", dnskey.Tag(k.DNSKEY), err)
		}
		pairs = append(pairs, dnskey.Pair{DNSKEY: k.DNSKEY, PKCS8: private})
	}
	salt := make([]byte, backup.SaltSize)
	rand.Read(salt) // never fails
	return backup.LockZoneKeys(zone, pairs, passphrase, salt)
}
