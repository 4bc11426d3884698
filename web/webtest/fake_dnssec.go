package webtest

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// GenerateKey generates a DNSSEC key pair.
func (n *Node) GenerateKey(algorithm uint8, flags uint16) (pkcs8, record []byte, err error) {
	return sign.Generate(algorithm, flags)
}

// SignedZone yields the records of a zone with their signatures at a given time.
func (n *Node) SignedZone(flat *dnszone.Zone, signing *zonesign.Signing, at time.Time, yield func(dnszone.Name, dnszone.RRset) bool) error {
	signer, err := sign.Open(signing, n.Open)
	if err != nil {
		return err
	}
	return signer.SignZone(flat, at, yield)
}

// ServersNeeding returns no servers, as if the parent could not be reached.
func (n *Node) ServersNeeding(context.Context, *zonesign.Signing, []uint16) []string { return nil }
