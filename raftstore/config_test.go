package raftstore

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

func TestConfigValidation(t *testing.T) {
	_, err := Open(Config{Multiplier: 0.5, HeartbeatTimeout: time.Second, ElectionTimeout: time.Millisecond, LeaseTimeout: 2 * time.Second})
	if apierr.KindOf(err) != apierr.Invalid {
		t.Fatalf("a config of mistakes: %v", err)
	}

	for _, want := range []string{"Dir", "ServerID", "LocalAddr", "Logger", "Calls", "Streams", "Multiplier", "ElectionTimeout 500µs is below HeartbeatTimeout 500ms", "LeaseTimeout 1s is above"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("the error does not name %s: %v", want, err)
		}
	}

	d := Config{Multiplier: 5}.withDefaults()
	if d.HeartbeatTimeout != 5*time.Second || d.LeaderWait < d.HeartbeatTimeout+d.ElectionTimeout || d.WriteTimeout <= d.LeaderWait || d.LeaseTimeout > d.HeartbeatTimeout || d.HeartbeatTimeout > d.ElectionTimeout {
		t.Errorf("with a multiplier of 5: heartbeat %v, lease %v, election %v", d.HeartbeatTimeout, d.LeaseTimeout, d.ElectionTimeout)
	}
}
