package change

import (
	"errors"
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// forEachFlattened calls do for each endpoint that is answered with the addresses of its hostname. at computes the JSON
// pointer to that hostname in the configuration document.
func forEachFlattened(s *policy.State, do func(e *policy.Endpoint, id string, at func() string)) {
	for name, o := range s.FlatteningPools {
		for j := range o.Spec.Endpoints {
			if e := &o.Spec.Endpoints[j]; e.Flattens() {
				do(e, policy.EndpointID(name, e.Name), func() string { return fmt.Sprintf("/pools/%d/endpoints/%d/hostname", s.Pools.Rank(name), j) })
			}
		}
	}
}

// checkFlattened validates the hostnames to flatten. It rejects a name in a hosted zone that has no addresses, a
// steered name (whose addresses differ between clients), and more external names than the vantages can resolve.
// A name with only NAT64 addresses is skipped with a warning, because earlier levels accepted it.
func (tx *txn) checkFlattened() error {
	var p apierr.Problems
	var hosts []dnszone.Name
	forEachFlattened(tx.State, func(e *policy.Endpoint, _ string, _ func() string) { hosts = append(hosts, e.Hostname) })
	if len(hosts) == 0 {
		return nil
	}

	steered, outside := tx.SteeredBy(hosts...), map[dnszone.Name]bool{}
	forEachFlattened(tx.State, func(e *policy.Endpoint, id string, at func() string) {
		if s := steered[e.Hostname]; s != "" {
			p.Add(at(), `%s cannot copy the addresses of %s, because service %s steers that name, so its addresses vary; add your DNS name to that service's "names", or use its pools in your own service`, id, e.Hostname, s)
		} else if n := tx.ExternalName(e.Hostname); n != "" && tx.Feature >= feature.Roles {
			outside[n] = true
			if len(outside) == policy.MaxResolutions+1 {
				p.Add(at(), "%s flattens %s (looks it up and answers with its addresses), but the cluster would exceed its limit of %d hostnames to resolve; give some endpoints addresses instead, or remove resolve: flatten to answer with a CNAME", id, e.Hostname, policy.MaxResolutions)
			}
		} else if _, err := tx.Flatten(e.Hostname); err != nil && !tx.AwaitsPrimary(e.Hostname) && !errors.Is(err, policy.ErrOnlyNAT64) {
			p.Add(at(), "%s flattens %s (answers with its addresses), but %v; give the endpoint addresses instead of a hostname, or remove resolve: flatten to answer with a CNAME", id, e.Hostname, err)
		}
	})
	return p.Err("the configuration conflicts with the zones")
}

// flattenCaveat returns the condition to append to advice about flattening, or "" if the cluster can flatten any
// hostname.
func (tx *txn) flattenCaveat() string {
	if tx.Feature >= feature.Roles {
		return ""
	}
	return " if a zone here holds the hostname"
}

// checkKeepsFlattened rejects a change to zones that removes all addresses of a flattened hostname. Deleting a record
// that looks unused must not break a service's answers.
func (tx *txn) checkKeepsFlattened(change func(after *policy.State)) error {
	if tx.sketching {
		return nil
	}

	var p apierr.Problems
	var after *policy.State
	forEachFlattened(tx.State, func(e *policy.Endpoint, id string, _ func() string) {
		if _, err := tx.Flatten(e.Hostname); err != nil {
			return // it had no addresses before
		}
		if after == nil {
			after = tx.Clone()
			change(after)
		}
		if _, err := after.Flatten(e.Hostname); err != nil {
			p.Add("", "%s flattens %s (answers with its addresses), but after this change %v; keep the records of that hostname, or change the endpoint first", id, e.Hostname, err)
		}
	})

	if len(p) == 0 {
		return nil
	}
	return apierr.New(apierr.Conflict, message.Sprintf("this zone change was refused, because some endpoints get their addresses from DNS records that it would remove or hide; change those endpoints first"), p...).
		WithSentence(message.InUse)
}
