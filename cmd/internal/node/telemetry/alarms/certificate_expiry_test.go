package alarms

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

func TestCertificatesThatEndSoon(t *testing.T) {
	authority, err := peer.NewAuthority("abc")
	if err != nil {
		t.Fatal(err)
	}

	c := policy.Cluster{CA: authority.Certificate}
	if a := AuthorityStatus(c, time.Now()); a == nil || a.Soon {
		t.Errorf("a new authority: %+v", a)
	}
	if a := AuthorityStatus(c, time.Now().Add(peer.AuthorityLifetime-peer.NodeLifetime+time.Hour)); a == nil || !a.Soon {
		t.Errorf("an authority with less than a year: %+v", a)
	}
	if a := AuthorityStatus(policy.Cluster{}, time.Now()); a != nil {
		t.Errorf("no authority: %+v", a)
	}

	key, csr, err := datadir.NewKeyAndRequest("n1")
	if err != nil {
		t.Fatal(err)
	}

	cert, err := authority.Issue(csr, "n1")
	if err != nil {
		t.Fatal(err)
	}

	id, err := peer.NewIdentity("n1", "abc", authority.Certificate, cert, key)
	if err != nil {
		t.Fatal(err)
	}

	for before, soon := range map[time.Duration]bool{membership.RenewWhenLeft: false, certificateWarning + time.Hour: false, certificateWarning - time.Hour: true} {
		if got := CertificateStatus(id, id.Expires().Add(-before)); got.Soon != soon || !got.Expires.Equal(id.Expires()) {
			t.Errorf("%v before its end: %+v", before, got)
		}
	}
}
