package node

import (
	"context"
	"log/slog"
	"math"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/rollover"
)

const (
	signingTick  = 200 * time.Millisecond
	signingRetry = 5 * time.Second // after findings or keys failed to reach the state
	signingLooks = 64              // the most zones that are inspected concurrently, and share a log entry
)

// signingService holds the dependencies of a node's DNSSEC tasks.
type signingService struct {
	cfg    Config
	state  func() *policy.State
	peers  *rpcClient
	others func() []policy.Member // returns the other nodes
	keys   *keeper                // seals and unseals private keys
	dns    signingServer
	wall   func() time.Time // reads the wall clock
	settle func(ctx context.Context, index uint64) []policy.Publication
	// secondariesBehind lists the secondaries that do not serve a zone as s has it.
	secondariesBehind func(ctx context.Context, s *policy.State, zone policy.Name) []string
	queryFailed       func() // called for each query that no server answers
	log               *slog.Logger
}

// signingServer is the part of the DNS server that signs answers.
type signingServer interface {
	CanSign() error
	SigningTime() time.Time
	SetSigningTime(time.Time)
}

// Seal encrypts a private key with the cluster key. With GenerateKey, it implements rollover.KeyMaker.
func (n *signingService) Seal(name string, value []byte) ([]byte, error) {
	return n.keys.Seal(name, value)
}

// GenerateKey generates a DNSSEC key pair.
func (n *signingService) GenerateKey(algorithm uint8, flags uint16) (pkcs8, record []byte, err error) {
	return sign.Generate(algorithm, flags)
}

// SignedZone yields the records of a zone with their signatures at a given time.
func (n *signingService) SignedZone(flat *policy.Zone, signing *policy.Signing, at time.Time, yield func(policy.Name, policy.RRset) bool) error {
	signer, err := sign.Open(signing, n.keys.open)
	if err != nil {
		return policy.Errorf(policy.Unavailable, "%v; try another node", err)
	}
	return signer.Zone(flat, at, yield)
}

// signingDuty decides when the leader inspects each signed zone, and commits the findings that change the state. It
// holds only a schedule, so a new leader starts by inspecting every zone.
type signingDuty struct {
	*leaderTerm
	look func(ctx context.Context, s *policy.State, zone policy.Name) change.ZoneFindings

	seen     *policy.State
	due      map[string]int64 // by Name.Key
	earliest int64            // nothing is due before this
	looking  map[string]bool
	done     chan signingLook
}

// signingLook is the result of inspecting one zone.
type signingLook struct {
	change.ZoneFindings
	began int64
}

// tendSignings moves signed zones through their steps until ctx is done. Only the leader runs it.
func (n *signingService) tendSignings(ctx context.Context, d *leaderTerm) {
	inspector := &signingInspector{signingService: n, clock: d.clock}
	duty := &signingDuty{
		leaderTerm: d, look: inspector.look, seen: policy.NewState(),
		due: map[string]int64{}, looking: map[string]bool{}, done: make(chan signingLook, signingLooks),
	}
	var looks sync.WaitGroup
	defer looks.Wait()
	_ = every(ctx, signingTick, func() { // returns nil
		duty.record(ctx)
		duty.follow(d.state())
		duty.launch(ctx, &looks)
	})
}

// schedule has a zone inspected no later than at.
func (d *signingDuty) schedule(key string, at int64) {
	if old, ok := d.due[key]; !ok || at < old {
		d.due[key], d.earliest = at, min(d.earliest, at)
	}
}

// follow schedules the zones that are affected by the changes in s.
func (d *signingDuty) follow(s *policy.State) {
	was := d.seen
	d.seen = s
	if s == was || s.SigningPolicies.Len()+s.Signings.Len()+s.Takeovers.Len() == 0 {
		return
	}
	for _, name := range s.SigningPolicies.Touched(was.SigningPolicies) {
		d.schedule(policy.MustName(name).Key(), 0)
	}
	for _, key := range s.SigningsTouched(was) {
		if old, now := was.SigningOf(key), s.SigningOf(key); old == nil || now == nil || old.Changed != now.Changed {
			d.schedule(key, 0)
		}
	}
	for _, key := range s.Zones.Touched(was.Zones) {
		if !s.Signings.Has(key) { // it may be ready for its policy, or for a takeover
			d.schedule(key, 0)
		}
		old, _ := was.Zones.Get(key)
		if now, _ := s.Zones.Get(key); old != nil && now != nil {
			for _, child := range rollover.ChangedChildren(s, old, now, policy.TypeDS) {
				d.schedule(child.Name.Key(), 0)
			}
		}
	}
}

// launch starts the inspections that are due.
func (d *signingDuty) launch(ctx context.Context, looks *sync.WaitGroup) {
	s, now := d.seen, d.clock()
	if now < d.earliest {
		return
	}
	d.earliest = math.MaxInt64
	for key, at := range d.due {
		if at > now || d.looking[key] || len(d.looking) == signingLooks {
			d.earliest = min(d.earliest, at)
			continue
		}
		delete(d.due, key)
		if zone := policy.NameOfKey(key); s.Zones.Has(key) && (s.SigningOf(key) != nil || s.SigningPolicies.Has(zone.String())) {
			d.looking[key] = true
			looks.Go(func() { d.done <- signingLook{d.look(ctx, s, zone), now} })
		}
	}
}

// record proposes the findings of finished inspections, and schedules the next ones.
func (d *signingDuty) record(ctx context.Context) {
	var finished []signingLook
	var news []change.ZoneFindings
	s := d.state()
	for range len(d.done) {
		look := <-d.done
		finished = append(finished, look)
		if next := look.Next(s, rollover.Now{Index: s.Index + 1, Clock: d.clock()}); !reflect.DeepEqual(next, s.SigningOf(look.Zone.Key())) {
			news = append(news, look.ZoneFindings)
		}
	}
	if len(news) > 0 {
		d.do(ctx, change.StepSignings{Zones: news})
	}
	for _, look := range finished {
		key := look.Zone.Key()
		delete(d.looking, key)
		signing := d.state().SigningOf(key)
		if signing != nil {
			d.schedule(key, rollover.NextLook(signing, look.began))
		}
		proposed := slices.ContainsFunc(news, func(f change.ZoneFindings) bool { return f.Zone == look.Zone })
		if signing == nil || proposed && signing == s.SigningOf(key) {
			d.schedule(key, d.clock()+int64(signingRetry))
		}
	}
}
