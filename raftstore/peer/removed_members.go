package peer

import (
	"errors"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// isRemoved reports whether a member was removed from the cluster.
func (p *Port) isRemoved(id string) bool { return p.cfg.Refuse != nil && p.cfg.Refuse(id) }

// NotMember returns the error sent to a removed member. Older nodes match its text and that of leftBehindError, so
// neither may change.
func NotMember(id string) *policy.Error {
	return policy.Errorf(policy.Conflict, "%s is not a member any more", id).WithCode(message.NotMember)
}

// Removed reports whether a call was rejected because the member with this ID was removed from the cluster.
func Removed(err error, id string) bool { return isRejection(err, message.NotMember, id) }

// leftBehindError returns the error sent to a member without which the cluster was recovered.
func leftBehindError(id string) *policy.Error {
	return policy.Errorf(policy.Conflict, "the cluster was recovered without %s, which must rejoin it", id).WithCode(message.LeftBehind)
}

// LeftBehind reports whether a call was rejected because the cluster was recovered without the member with this ID.
func LeftBehind(err error, id string) bool { return isRejection(err, message.LeftBehind, id) }

// isRejection reports whether err is a policy.Error with the given code that names id.
func isRejection(err error, code, id string) bool {
	var refusal *policy.Error
	return errors.As(err, &refusal) && refusal.GetCode() == code && strings.Contains(refusal.Message, id)
}
