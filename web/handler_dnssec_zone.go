package web

import (
	"cmp"
	"encoding/binary"
	"io"
	"strconv"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// GetSignedZone exports a zone with its DNSSEC signatures, as a secondary would receive it.
func (s *server) GetSignedZone(c *gin.Context, _ string) {
	state := s.cfg.Node.State()
	z := s.zoneFromPath(c, state)
	if z == nil {
		return
	}

	signing := state.Signings.Ref(z.Name.Key())
	if signing == nil && !state.Presigned(z) {
		s.writeError(c, apierr.Errorf(apierr.Conflict, "zone %[1]s is not signed; sign it with meridian zone sign %[1]s", z.Name))
		return
	}

	c.Header("X-Index", strconv.FormatUint(state.Index, 10))
	s.streamZone(c, mediaZone, z, func(w io.Writer, z *dnszone.Zone) error {
		if signing != nil {
			return s.writeSigned(w, edition.TransferZone(state, z), signing)
		}
		return writePresigned(w, z)
	})
}

// writeSigned signs the zone flat and writes it to w as a zone file.
func (s *server) writeSigned(w io.Writer, flat *dnszone.Zone, signing *zonesign.Signing) error {
	var failed error
	err := s.cfg.Node.SignedZone(flat, signing, s.cfg.SigningTime(), func(name dnszone.Name, set dnszone.RRset) bool {
		failed = zonefile.WriteRRset(w, name, set)
		return failed == nil
	})
	return cmp.Or(err, failed)
}

// writePresigned writes a zone with its primary's signatures, each at the TTL of the set that it covers.
func writePresigned(w io.Writer, z *dnszone.Zone) error {
	err := zonefile.WriteRRset(w, z.Name, *z.SOA())
	for name, set := range z.Sets {
		for i := 0; i < len(set.Data) && err == nil && set.Type != dnszone.TypeSOA; i++ {
			record := dnszone.RRset{Type: set.Type, TTL: set.TTL, Data: set.Data[i : i+1]}
			if set.Type == dnszone.TypeRRSIG && len(set.Data[i]) >= 2 {
				record.TTL = cmp.Or(z.Owner(name).Find(binary.BigEndian.Uint16(set.Data[i])), &set).TTL
			}
			err = zonefile.WriteRRset(w, name, record)
		}
	}

	return err
}
