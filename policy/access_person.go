package policy

import (
	"crypto/sha256"
	"encoding/hex"
)

// A Person identifies whoever is behind an OIDC login, under any name. It is empty for other actors, and in whatever was
// stored below feature.Subjects. The API and the audit log never show it.
type Person string

// OIDCPerson returns the Person with a subject at an issuer, which together are the only stable identifier of a user
// (OpenID Connect Core 1.0, section 5.7). Without a subject, the result is empty.
func OIDCPerson(issuer, subject string) Person {
	if subject == "" {
		return ""
	}

	sum := sha256.Sum256([]byte(issuer + "\x00" + subject))
	return Person(hex.EncodeToString(sum[:16]))
}

// A Login is an actor as the rules that require a second person see it.
type Login struct {
	Actor  string
	Person Person
}

// SamePerson reports whether two logins have the same name, or the same issuer and subject.
func (l Login) SamePerson(other Login) bool {
	return l.Actor == other.Actor || (l.Person != "" && l.Person == other.Person)
}

// Login returns who wrote the draft's current content.
func (d Draft) Login() Login { return Login{d.Author, d.Person} }

// Login returns who gave the review.
func (r Review) Login() Login { return Login{r.Actor, r.Person} }

// Login returns who last set the switch.
func (s Switch) Login() Login { return Login{s.Actor, s.Person} }

// Login returns who created the control.
func (c *Control) Login() Login { return Login{c.Actor, c.Person} }

// Login returns who started the drill.
func (r *Drill) Login() Login { return Login{r.Actor, r.Person} }

// Login returns who gave the approval.
func (a StepApprover) Login() Login { return Login{a.Actor, a.Person} }
