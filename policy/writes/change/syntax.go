package change

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
)

// Syntax records whether the proposing node's libraries accept the regular expressions, URLs and cron schedules in a
// change. From feature.Codes, every node follows it, so that a stricter or laxer library cannot split the cluster
// or alter a replay. Without it, as in a dry run, each node uses its own libraries.
type Syntax string

// The results of CheckSyntax.
const (
	SyntaxValid   Syntax = "valid"
	SyntaxInvalid Syntax = "invalid"
)

// CheckSyntax checks the regular expressions, URLs and cron schedules that a body adds to the configuration. Those from
// the history or a backup were checked before.
func CheckSyntax(b Body) Syntax {
	if validSyntax(b) {
		return SyntaxValid
	}
	return SyntaxInvalid
}

// validSyntax reports whether the regular expressions, URLs and cron schedules in b, if any, can be parsed.
func validSyntax(b Body) bool {
	v, ok := b.(interface{ validSyntax() bool })
	return !ok || v.validSyntax()
}

// validSyntax reports whether the change's regular expressions, URLs and cron schedules can be parsed.
func (b PutConfig) validSyntax() bool { return b.Config.ValidSyntax() }

// validSyntax reports whether the change's regular expressions, URLs and cron schedules can be parsed.
func (b PutObject) validSyntax() bool { return b.Config.ValidSyntax() }

// validSyntax reports whether the change's regular expressions, URLs and cron schedules can be parsed.
func (b PutOIDC) validSyntax() bool {
	return b.OIDC == nil || len(apierr.SyntaxProblems(b.OIDC.Check())) == 0
}

// validSyntax reports whether the change's regular expressions, URLs and cron schedules can be parsed.
func (b BindSecret) validSyntax() bool {
	return b.Binding == nil || len(apierr.SyntaxProblems(impact.CheckBinding(b.Binding))) == 0
}

// validSyntax reports whether the change's regular expressions, URLs and cron schedules can be parsed.
func (b PutSecret) validSyntax() bool { return BindSecret{Binding: b.Binding}.validSyntax() }

// validSyntax reports whether the change's regular expressions, URLs and cron schedules can be parsed.
func (b PutDraft) validSyntax() bool {
	body, err := decodeDraft(b.Body)
	return err != nil || validSyntax(body)
}

// validSyntax reports whether the change's regular expressions, URLs and cron schedules can be parsed.
func (b Batch) validSyntax() bool {
	for _, p := range b.Parts {
		if !validSyntax(p.Body) {
			return false
		}
	}
	return true
}

// proposerSyntax returns the proposer's result, or "" if it does not count.
func (tx *txn) proposerSyntax() Syntax {
	if tx.base.Feature < feature.Codes || tx.change == nil {
		return ""
	}
	return tx.change.Syntax
}

// dropSyntaxProblems removes the syntax problems from a validation error if the proposer found none.
func (tx *txn) dropSyntaxProblems(err error) error {
	if tx.proposerSyntax() == SyntaxValid {
		return apierr.WithoutSyntax(err)
	}
	return err
}

// validate validates a configuration. It does not check the syntax again if the proposer found it valid.
func (tx *txn) validate(c *policy.Config) error {
	if tx.proposerSyntax() == SyntaxValid {
		return c.ValidateWithoutSyntax(tx.Feature)
	}
	return c.ValidateAt(tx.Feature)
}

// enforceProposerSyntax makes a change invalid if the proposer found a syntax problem, whatever this node has found.
func (tx *txn) enforceProposerSyntax(err error) error {
	if kind := apierr.KindOf(err); tx.proposerSyntax() != SyntaxInvalid || kind == apierr.Invalid || kind == apierr.Unsupported {
		return err
	}
	const summary = "a regular expression, URL or cron schedule in this change is not valid"
	if err != nil {
		return apierr.Errorf(apierr.Invalid, "%s; also, %v", summary, err)
	}
	return apierr.Errorf(apierr.Invalid, "%s on the node that received it; to see which value is wrong, run meridian check on your configuration, using the same Meridian version as that node", summary)
}
