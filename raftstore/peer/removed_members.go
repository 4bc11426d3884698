package peer

import (
	"errors"
	"strings"

	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/message"
)

// isRemoved reports whether a member was removed from the cluster.
func (p *Port) isRemoved(id string) bool { return p.cfg.Refuse != nil && p.cfg.Refuse(id) }

// NotMemberError returns the error sent to a removed member. Older nodes match its text and that of leftBehindError, so
// neither may change.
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
