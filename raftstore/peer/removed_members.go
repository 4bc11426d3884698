package peer

import (
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// isRemoved reports whether a member was removed from the cluster.
func (p *Port) isRemoved(id string) bool { return p.cfg.Refuse != nil && p.cfg.Refuse(id) }

// isLeftBehind reports whether a removed member may rejoin, because the cluster was recovered without it.
func (p *Port) isLeftBehind(id string) bool { return p.cfg.Behind != nil && p.cfg.Behind(id) }

// RemovedCaller describes the last call that was made in the name of a removed member.
type RemovedCaller struct {
	ID   string
	From netip.Addr
	At   time.Time
}

// RemovedCallers returns the removed members that have called since the port was opened, sorted by ID.
func (p *Port) RemovedCallers() []RemovedCaller {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.SortedFunc(maps.Values(p.removedCallers), func(a, b RemovedCaller) int { return strings.Compare(a.ID, b.ID) })
}

// noteRemovedCaller records and logs a call from a removed member.
func (p *Port) noteRemovedCaller(id, addr string) {
	if p.shouldLogRejection(id, time.Now()) {
		p.log.Warn("rejected a call from a removed node", "id", id, "from", addr)
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	if p.removedCallers == nil {
		p.removedCallers = map[string]RemovedCaller{}
	}

	from, _ := netip.ParseAddrPort(addr) // the address of a TCP connection
	p.removedCallers[id] = RemovedCaller{ID: id, From: from.Addr().Unmap(), At: time.Now()}
}

// NotMemberError returns the error sent to a removed member.
func NotMemberError(id string) *apierr.Error {
	return apierr.Errorf(apierr.Conflict, "%s is not a member any more", id).WithCode(message.NotMember)
}

// IsRemoved reports whether a call was rejected because the member with this ID was removed from the cluster.
func IsRemoved(err error, id string) bool { return isRejection(err, message.NotMember, id) }

// leftBehindError returns the error sent to a member without which the cluster was recovered.
func leftBehindError(id string) *apierr.Error {
	return apierr.Errorf(apierr.Conflict, "the cluster was recovered without %s, which must rejoin it", id).WithCode(message.LeftBehind)
}

// IsLeftBehind reports whether a call was rejected because the cluster was recovered without the member with this ID.
func IsLeftBehind(err error, id string) bool { return isRejection(err, message.LeftBehind, id) }

// isRejection reports whether err is a apierr.Error with the given code that names id.
func isRejection(err error, code, id string) bool {
	var refusal *apierr.Error
	return errors.As(err, &refusal) && refusal.GetCode() == code && strings.Contains(refusal.Message, id)
}
