package snapshot

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// aliasWarnings returns warnings for a service that has both hostname and address endpoints.
func (svc *Service) aliasWarnings(tree *steer.Tree) (list []string) {
	if path := tree.Divides(); path != "" {
		list = append(list, fmt.Sprintf("service %s: %s divides clients between addresses and a hostname. A CNAME holds for every type, so each client network or resolver always gets the same one of the two, and the weights hold only over many of them; set resolve: flatten on the hostname to divide every query", svc.ID, path))
	}
	if tree.Mixed() && !tree.HasAddresses(policy.IPv4) {
		list = append(list, fmt.Sprintf("service %s: its addresses are all IPv6, so IPv4 clients get no answer while one of them is served in place of a hostname; add IPv4 addresses, or set resolve: flatten on the hostname", svc.ID))
	}
	return list
}

// explainSplit adds to x whether this client gets an alias or addresses. tmp holds the answer sets of o.
func (x *Explanation) explainSplit(svc, tmp *Service, o *outcome, q ExplainQuery) {
	x.Reasons = append(x.Reasons, "each client network gets either a hostname or addresses, the same for every type, because a CNAME holds for all types")
	src := svc.clientSource(q.query())
	if q.Somebody != (policy.Subject{}) || !src.addr.IsValid() {
		return
	}
	tmp.sticky = svc.sticky
	d := tmp.decideSplit(q.query(), &src, o, x.Scope)
	x.Scope = d.Scope
	gets := "addresses"
	switch {
	case d.Set < 0:
		gets = "addresses, and there are none of this type"
	case tmp.Sets[d.Set].CNAME != "":
		gets = "a hostname"
	}
	x.Reasons = append(x.Reasons, fmt.Sprintf("this client (scope /%d) gets %s", x.Scope, gets))
	if svc.sticky != nil && d.Set >= 0 {
		x.Sticky = tmp.Sets[d.Set].Endpoints[0]
	}
}
