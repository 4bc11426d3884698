package raftstore

import (
	"fmt"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// zoneOfSize returns a zone with about size bytes of records.
func zoneOfSize(name string, size int) *dnszone.Zone {
	z := dnszone.New(dnszone.MustName(name))
	soa := dnszone.RRset{Type: dnszone.TypeSOA, TTL: 60, Data: [][]byte{append(append([]byte(dnszone.MustName("ns."+name)), []byte(dnszone.MustName("h."+name))...), make([]byte, 20)...)}}
	if err := z.Set(z.Name, soa); err != nil {
		panic(err)
	}

	for i := 0; size > 0; i++ {
		data := make([]byte, 201)
		data[0] = 200
		copy(data[1:], fmt.Sprint(i))
		if err := z.Set(dnszone.MustName(fmt.Sprintf("n%d.%s", i, name)), dnszone.RRset{Type: dnszone.TypeTXT, TTL: 60, Data: [][]byte{data}}); err != nil {
			panic(err)
		}
		size -= len(data)
	}
	return z
}

// proposeWithRetry proposes a change, and repeats the request if it times out with an unknown outcome, as it may on a
// slow machine.
func proposeWithRetry(t *testing.T, s *Store, c change.Change) (err error) {
	for range 5 {
		if _, err = s.Propose(t.Context(), c); apierr.KindOf(err) != apierr.Unavailable {
			break
		}
	}
	return err
}

// A large write is staged in chunks, between which small writes commit, and takes effect atomically.
func TestBigWriteIsStaged(t *testing.T) {
	c := newCluster(t, 3)
	at := c.followers()[0]
	z := zoneOfSize("big.example.", 5<<20)
	put := change.Change{Request: "big", Actor: "test", Body: change.PutZone{Zone: z}}
	big := make(chan error, 1)
	began := make(chan struct{})
	go func() {
		close(began)
		big <- proposeWithRetry(t, at.store, put)
	}()
	<-began

	between, during := 0, true
	for i := 0; during; i++ {
		small := putMember("", fmt.Sprintf("s%d", i))
		small.Request = fmt.Sprintf("small-%d", i)
		if err := proposeWithRetry(t, c.nodes[i%3].store, small); err != nil {
			t.Fatalf("a small write beside a big one: %v", err)
		}

		s := at.store.State()
		if s.Staged.Len() > 0 {
			between++
		}
		if found := s.ZoneFor(z.Name); found != nil && found.Records != z.Records {
			t.Fatalf("half a zone is there: %d of %d records", found.Records, z.Records)
		}

		select {
		case err := <-big:
			if err != nil {
				t.Fatal(err)
			}
			during = false
		default:
		}
	}

	if between == 0 {
		t.Error("no small write came between the pieces")
	}

	c.awaitConvergence()
	for _, nd := range c.nodes {
		s := nd.store.State()
		if found := s.ZoneFor(z.Name); found == nil || found.Owners.Sum() != z.Owners.Sum() || s.Staged.Len() != 0 {
			t.Errorf("%s does not have the zone, or still holds its pieces", nd.cfg.ServerID)
		}
	}

	again, err := at.store.Propose(t.Context(), put)
	if err != nil || !again.Replayed {
		t.Errorf("a retry of the big write gave %+v, %v", again, err)
	}
}

// A large write survives the loss of the leader between its chunks.
func TestBigWriteAcrossLeaders(t *testing.T) {
	tier.NotQuick(t)

	c := newCluster(t, 3)
	old := c.leader()
	at := c.followers()[0]
	z := zoneOfSize("big.example.", 8<<20)
	result := make(chan error, 1)
	go func() {
		result <- proposeWithRetry(t, at.store, change.Change{Request: "big", Actor: "test", Body: change.PutZone{Zone: z}})
	}()
	eventually(t, "the first pieces", func() bool { return at.store.State().Staged.Len() > 0 })
	old.port.Streams().Cut()

	if err := <-result; err != nil {
		t.Fatal(err)
	}

	old.port.Streams().Mend()
	c.awaitConvergence()
	if found := old.store.State().ZoneFor(z.Name); found == nil || found.Owners.Sum() != z.Owners.Sum() {
		t.Error("the zone is not whole")
	}
}
