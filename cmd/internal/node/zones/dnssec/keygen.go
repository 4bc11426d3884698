package dnssec

import (
	"context"
	"log/slog"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// Service holds the dependencies of a node's DNSSEC tasks.
type Service struct {
	Config nodeconfig.Config
	State  func() *policy.State
	Peers  *rpc.Client
	Others func() []policy.Member // returns the other nodes
	Keys   *datadir.Dir           // seals and unseals private keys
	DNS    Server
	Wall   func() time.Time // reads the wall clock
	Settle func(ctx context.Context, index uint64) []policy.Publication
	// SecondariesBehind lists the secondaries that do not serve a zone as s has it.
	SecondariesBehind func(ctx context.Context, s *policy.State, zone dnszone.Name) []string
	QueryFailed       func() // called for each query that no server answers
	Log               *slog.Logger

	SavedAhead time.Duration // how far the wall clock was ahead of the state's in the previous process
}

// Server is the part of the DNS server that signs answers.
type Server interface {
	CheckSigning() error
	SigningTime() time.Time
	SetSigningTime(time.Time)
}

// GenerateKey generates a DNSSEC key pair.
func (svc *Service) GenerateKey(algorithm uint8, flags uint16) (pkcs8, record []byte, err error) {
	return sign.Generate(algorithm, flags)
}

// Seal encrypts a private key with the cluster key. With GenerateKey, it implements rollover.KeyMaker.
func (svc *Service) Seal(name string, value []byte) ([]byte, error) {
	return svc.Keys.Seal(name, value)
}

// SignedZone yields the records of a zone with their signatures at a given time.
func (svc *Service) SignedZone(flat *dnszone.Zone, signing *zonesign.Signing, at time.Time, yield func(dnszone.Name, dnszone.RRset) bool) error {
	signer, err := sign.Open(signing, svc.Keys.Unseal)
	if err != nil {
		return apierr.Errorf(apierr.Unavailable, "%v; try another node", err)
	}
	return signer.SignZone(flat, at, yield)
}
