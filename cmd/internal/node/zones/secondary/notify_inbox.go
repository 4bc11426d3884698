package secondary

import (
	"maps"
	"net/netip"
	"sync"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Notices maps each zone to the last sender of a NOTIFY for it.
type Notices map[dnszone.Name]netip.Addr

// Inbox holds accepted NOTIFY messages, one per zone, until the leader takes them. The zero value is empty.
type Inbox struct {
	mu      sync.Mutex
	waiting Notices
}

// Add stores notices.
func (in *Inbox) Add(notices Notices) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.waiting == nil {
		in.waiting = Notices{}
	}
	maps.Copy(in.waiting, notices)
}

// Take removes and returns all notices.
func (in *Inbox) Take() (notices Notices) {
	in.mu.Lock()
	defer in.mu.Unlock()
	notices, in.waiting = in.waiting, nil
	return notices
}
