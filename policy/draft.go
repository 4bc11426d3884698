package policy

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Limits on drafts, canaries and reviews.
const (
	MaxDrafts       = 100      // open drafts
	MaxClosedDrafts = 100      // closed drafts kept for reference
	MaxDraftSize    = 8 << 20  // bytes of one draft
	MaxDraftsSize   = 64 << 20 // bytes of all drafts
	MaxReviews      = 50       // per draft
	MaxComment      = 1000     // bytes
	MaxCanary       = units.Duration(7 * 24 * time.Hour)
	MinCanary       = units.Duration(10 * time.Second)
	MaxAbortWhen    = 50
	MaxApprovals    = 10
	MaxReviewRules  = 100
)

// Draft is a proposed change that waits for a review, for a canary, or for its author to publish it.
type Draft struct {
	ID        string   `json:"id"`
	Title     string   `json:"title"`
	Author    string   `json:"author,omitempty"`  // of the current content
	Person    Person   `json:"person,omitempty"`  // behind Author
	CreatedAt int64    `json:"createdAt"`         // state clock when the current content was written
	Base      uint64   `json:"base"`              // the revision that it is based on
	Version   uint64   `json:"version"`           // log index of the change that wrote the current content
	Body      []byte   `json:"body,omitempty"`    // the encoded change; removed when the draft is closed
	Reviews   []Review `json:"reviews,omitempty"` // the latest of each reviewer
	Canary    *Canary  `json:"canary,omitempty"`  // the latest; never modified, only replaced
	Closed    string   `json:"closed,omitempty"`  // "", DraftPublished or DraftWithdrawn
	ClosedAt  int64    `json:"closedAt,omitempty"`
	Revision  uint64   `json:"revision,omitempty"` // the revision that publishing it created

	// Unpruned holds the IDs in State.Unpruned when the current content was written. It is removed with Body.
	Unpruned []string `json:"unpruned,omitempty"`
}

// The values of Draft.Closed.
const (
	DraftPublished = "published"
	DraftWithdrawn = "withdrawn"
)

// Review is one person's approval or rejection of a draft.
type Review struct {
	Actor   string `json:"actor"`
	Person  Person `json:"person,omitempty"`
	At      int64  `json:"at"`
	Approve bool   `json:"approve"`
	Comment string `json:"comment,omitempty"`
}

// Canary is a trial in which some nodes serve a draft before the others.
type Canary struct {
	Nodes     []string        `json:"nodes"`
	Actor     string          `json:"actor,omitempty"`
	StartedAt int64           `json:"startedAt"` // state clock
	EndsAt    int64           `json:"endsAt"`
	Hold      bool            `json:"hold,omitempty"`      // do not publish the draft automatically when the canary passes
	AbortWhen []string        `json:"abortWhen,omitempty"` // conditions, such as "down:pool/web-eu" or "signal:slo"
	State     string          `json:"state"`
	Problem   string          `json:"problem,omitempty"` // why it was aborted
	Why       *message.Reason `json:"why,omitempty"`     // from feature.Codes
	// TTLs holds the largest TTL of the records that the draft changes, by zone name, for DNSSEC to wait for. From
	// feature.Guards.
	TTLs map[string]uint32 `json:"ttls,omitempty"`
}

// The states of a canary.
const (
	CanaryRunning = "running"
	CanaryPassed  = "passed"
	CanaryAborted = "aborted"
)

// Running reports whether the node is serving the draft as a canary.
func (d Draft) Running(node string) bool {
	return d.Closed == "" && d.Canary != nil && d.Canary.State == CanaryRunning && slices.Contains(d.Canary.Nodes, node)
}

// Approvers returns the actors who approve a draft and those who reject it. An approval counts only if the actor is
// neither the author nor [LocalActor], and may still edit.
func (s *State) Approvers(d Draft) (approve, reject []string) {
	for _, r := range d.Reviews {
		switch {
		case !r.Approve:
			reject = append(reject, r.Actor)
		case !r.Login().SamePerson(d.Login()) && r.Actor != LocalActor && s.MayEdit(r.Actor):
			approve = append(approve, r.Actor)
		}
	}
	return approve, reject
}

// ReviewRule requires approval by others before objects of some kinds can change.
type ReviewRule struct {
	Name  string  `json:"name"`
	Owner *string `json:"owner,omitempty"` // who manages it; see OwnerName
	// Kinds are the kinds of object covered, from ReviewKinds and LaterReviewKinds. A rule also covers itself.
	Kinds     []string `json:"kinds"`
	Approvals int      `json:"approvals,omitempty"` // not counting the author; default 1
}

// ReviewKinds are the kinds of object that may need approval at every feature level. Stored refusals list them, so the
// list cannot grow. "zone" covers the settings of zones.
var ReviewKinds = func() (list []string) {
	for _, k := range ObjectKinds {
		if k.Feature < feature.Zones && !slices.Contains([]string{"review-rule", "drill-plan", "notification"}, k.ID) {
			list = append(list, k.ID)
		}
	}
	return append(list, "zone")
}()

// KeyRollover is the review kind that covers DNSSEC rollovers, unsigning, and the signing policies that can start them.
const KeyRollover = "key-rollover"

// LaterReviewKinds are the remaining kinds, which review rules can name from feature.Grants.
var LaterReviewKinds = func() (list []string) {
	for _, k := range ObjectKinds {
		if !slices.Contains(ReviewKinds, k.ID) {
			list = append(list, k.ID)
		}
	}
	return append(list, KeyRollover)
}()

// Needed returns the number of approvals that the rule requires.
func (r ReviewRule) Needed() int { return max(1, r.Approvals) }

func (r ReviewRule) validate(level int, p *apierr.Problems, at string) {
	kinds := ReviewKinds
	if level >= feature.Grants {
		kinds = slices.Concat(kinds, LaterReviewKinds)
	}
	if len(r.Kinds) == 0 {
		p.Add(at+"/kinds", `a review rule needs at least one object kind in "kinds", to say which changes must be reviewed; choose from %s`, strings.Join(kinds, ", "))
	}

	for i, k := range r.Kinds {
		if !slices.Contains(kinds, k) {
			p.Add(fmt.Sprintf("%s/kinds/%d", at, i), "%q is not an object kind; use one of %s", k, strings.Join(kinds, ", "))
		}
	}

	if r.Approvals < 0 || r.Approvals > MaxApprovals {
		p.Add(at+"/approvals", "the number of approvals must be between 1 and %d, not %d", MaxApprovals, r.Approvals)
	}
}
