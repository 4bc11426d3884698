package web

import (
	"crypto/rand"
	"net/http"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/web/api"
)

// ExportZoneKeys responds with a zone's private keys, encrypted with a passphrase, and audits the export.
func (s *server) ExportZoneKeys(c *gin.Context, _ string) {
	state := s.cfg.Node.State()
	z := s.zoneFromPath(c, state)
	if z == nil {
		return
	}

	var in api.KeyExport
	var file *backup.ZoneKeys
	note, err := s.newChange(c, "", "", nil)
	if err == nil {
		_, err = readJSON(c, maxSmallBody, &in)
	}
	if err == nil {
		file, err = s.encryptZoneKeys(state, z.Name, in.Passphrase)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	note.Body = change.NoteKeyExport{Zone: z.Name}
	note.Override = nil
	note.Scopes = nil

	if _, err := s.propose(c, note); err != nil { // keys can still be rescued from a cluster without a leader
		s.cfg.Log.Warn("a key export may be missing from the audit log", "zone", z.Name.String(), "error", err)
	}

	s.cfg.Log.Info("DNSSEC keys were exported", "zone", z.Name.String(), "actor", c.GetString(actorKey), "peer", c.Request.RemoteAddr)
	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, file)
}

// encryptZoneKeys decrypts a zone's private keys with the cluster's key and encrypts them with passphrase.
func (s *server) encryptZoneKeys(state *policy.State, zone dnszone.Name, passphrase string) (*backup.ZoneKeys, error) {
	signing, err := change.SigningOf(state, zone)
	if err != nil {
		return nil, err
	}

	var pairs []dnskey.Pair
	for _, k := range signing.Keys {
		private, err := s.cfg.Node.Open(k.SealName(), k.Sealed)
		if err != nil {
			return nil, apierr.Errorf(apierr.Conflict, "this node cannot decrypt key %d (%v); try another node", dnskey.Tag(k.DNSKEY), err)
		}
		pairs = append(pairs, dnskey.Pair{DNSKEY: k.DNSKEY, PKCS8: private})
	}

	salt := make([]byte, backup.SaltSize)
	rand.Read(salt) // never fails
	return backup.LockZoneKeys(zone, pairs, passphrase, salt)
}
