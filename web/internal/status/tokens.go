package status

import (
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

const manualTokens = "/docs/operate/access#tokens"

// tokenAdvice returns a line about the tokens that are in use and about to expire. It names only those that the reader
// may see.
func tokenAdvice(from Sources) []problem {
	tokens := assess.ExpiringTokens(from.State, from.Clock)
	if len(tokens) == 0 {
		return nil
	}

	var names []string
	for _, t := range tokens {
		if from.ReaderRole == policy.RoleAdmin || from.Reader == t.ID {
			names = append(names, t.Name)
		}
	}

	n := len(tokens)
	subject := count(n, "token")
	if len(names) == n {
		subject = verb(n, "Token ", "Tokens ") + joinNames(names)
	} else if len(names) > 0 {
		subject += ", including " + joinNames(names) + ","
	}

	at := time.Unix(0, tokens[0].ExpiresAt).UTC().Format("2006-01-02 15:04Z")
	return []problem{{rank: rankAdvice,
		Kind: "set-up", Tone: toneUnknown,
		Summary: fmt.Sprintf("%s %s %s", subject, verb(n, "is in use and expires at", "are in use and expire soon, the first at"), at),
		Next:    "As an admin, create a replacement, and then revoke the old one", Command: "meridian token list", Manual: manualTokens}}
}

// joinTokenAdvice advises revoking the node tokens that never expire, unless the deployment needs one.
func joinTokenAdvice(c policy.ClusterStatus, from Sources) []problem {
	var tokens []policy.Token
	var names []string
	for _, t := range from.State.Tokens.All {
		if t.Role == policy.RoleNode && t.ExpiresAt == 0 {
			tokens = append(tokens, t)
			names = append(names, t.Name)
		}
	}

	n := len(tokens)
	if n == 0 || c.NeedsJoinToken {
		return nil
	}

	subject, command := count(n, "token"), "meridian token list"
	if from.ReaderRole == policy.RoleAdmin {
		subject = verb(n, "Token ", "Tokens ") + joinNames(names)
		command = "meridian token revoke " + tokens[0].ID
	}

	return []problem{{rank: rankAdvice,
		Kind: "set-up", Tone: toneUnknown,
		Summary: subject + verb(n, " has the role node and never expires", " have the role node and never expire"),
		Next:    "A node that joins gets the cluster's keys, and needs no token afterwards, so revoke " + verb(n, "the token", "each token"),
		Command: command, Manual: manualTokens}}
}
