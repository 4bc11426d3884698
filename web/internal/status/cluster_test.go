package status

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
)

func TestBackupAdvice(t *testing.T) {
	s, none := policy.NewState(), policy.ClusterStatus{NoBackups: true}
	if got := backupAdvice(none, s); got != nil {
		t.Errorf("with nothing to lose, got %+v, want no advice", got)
	}

	s.Zones.Set("example.com", dnszone.New(dnszone.MustName("example.com")))
	if got := backupAdvice(none, s); len(got) != 1 || got[0].rank != rankAdvice || got[0].Command != "sudo meridian schedule-backups" {
		t.Errorf("got %+v, want advice that names the command", got)
	}
	if got := backupAdvice(policy.ClusterStatus{}, s); got != nil {
		t.Errorf("with backups, got %+v, want no advice", got)
	}
}
