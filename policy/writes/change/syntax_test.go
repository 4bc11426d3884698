package change

import (
	"fmt"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
)

// rejectedURL stands for a URL that the proposer's library accepts and this node's does not.
const rejectedURL = "https://hooks.example.com/%zz"

func TestTheProposerDecidesBindings(t *testing.T) {
	cl := withSecrets(t, feature.Grants)
	binding := &secrets.Binding{Destinations: []string{rejectedURL}}
	for _, b := range []Body{BindSecret{"hook", binding}, PutSecret{secrets.Secret{Name: "hook", Sealed: []byte{2}, Binding: binding}}} {
		mustEqual(t, "the syntax", CheckSyntax(b), SyntaxInvalid)
		cl.reject(apierr.Invalid, "is not a destination", b)
		cl.acceptChange(Change{Syntax: SyntaxValid, Body: b})
	}

	receiver := func(url string) Change {
		return Change{Syntax: SyntaxValid, Body: mergeYAML(t, "notifications: [{name: n, webhook: {url: '"+url+"', secret: {secret: hook}}}]")}
	}
	cl.fork().acceptChange(receiver(rejectedURL))
	cl.accept(BindSecret{"hook", &secrets.Binding{Destinations: []string{"hooks.example.com:443"}}})
	cl.rejectChange(apierr.Forbidden, "binding", receiver("https://other.example.com/%zz"))
	cl.acceptChange(receiver(rejectedURL))
}

func TestTheProposerDecidesTheURLsOfABackup(t *testing.T) {
	cl := withSecrets(t, feature.Grants)
	put := oidcWith("oidc")
	put.OIDC.Issuer = rejectedURL
	cl.acceptChange(Change{Syntax: SyntaxValid, Body: put})

	restore, err := NewRestore(cl.s, backup.Header{Cluster: "c", Feature: cl.s.Feature})
	if err != nil {
		t.Fatal(err)
	}

	cl.reject(apierr.Invalid, "cannot be read", restore)
	cl.acceptChange(Change{Syntax: SyntaxValid, Body: restore})
}

func TestDroppedSyntaxProblemsDoNotFillTheList(t *testing.T) {
	put := PutConfig{Merge: true}
	m := monitorMatching("(").Config.Monitors[0]
	for i := range apierr.MaxProblems + 1 {
		m.Name = fmt.Sprint("m", i)
		put.Config.Monitors = append(put.Config.Monitors, m)
	}
	startCluster(t).withLevel(feature.Codes).acceptChange(Change{Syntax: SyntaxValid, Body: put})
}
