package snapshot

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// weightWarnings warns of an endpoint whose weight asks for more clients than it can get among several answers.
func (s *Snapshot) weightWarnings(svc *Service) []string {
	n := svc.Spec().Answers
	if n < 2 || svc.isInside {
		return nil
	}

	healthy := whatif.Restored(func(*steer.Pool, int) bool { return true })
	for a := range s.Assuming(svc, healthy) {
		for _, p := range a.Picks {
			if most := 1 / float64(min(n, len(a.Picks))); p.Probability > most+0.01 {
				return []string{fmt.Sprintf("service %s: with answers: %d, %s is in every answer and gets about %.0f%% of its clients, not the %.0f%% that the weights ask for; lower answers, or add endpoints",
					svc.ID, n, p.Pool.Members[p.Member].ID, 100*most, 100*p.Probability)}
			}
		}
	}
	return nil
}

// These sizes in bytes decide what a client without EDNS gets over UDP.
const (
	maxPlainResponse = 512 // RFC 1035
	optRecord        = 11
)

// responseSize returns the size of a response with EDNS that has the set.
func (set *AnswerSet) responseSize(name dnszone.Name) int {
	return zonefile.AnswerSize("", name, dnszone.RRset{Type: set.Type, Data: set.Data})
}

// largestSets returns the service's answers, and those that its endpoints will give once all of their addresses pass.
func (svc *Service) largestSets() []AnswerSet {
	sets := slices.Clip(svc.Sets)
	for _, pool := range svc.tree.Pools {
		for i := range pool.Members {
			for k := policy.IPv4; k <= policy.IPv6; k++ {
				whole, served := pool.Answers[i].Find(k), steer.Pick{Pool: pool, Member: i}.Records(k)
				if whole != nil && len(served.Data) < len(whole.Data) {
					sets = append(sets, AnswerSet{Endpoints: []string{pool.Members[i].ID}, Type: whole.Type, Data: whole.Data})
				}
			}
		}
	}
	return sets
}

// fitsUDPUnderAnyName reports whether sizeWarnings would be empty for every name. The longest leaves the least room.
func (svc *Service) fitsUDPUnderAnyName() bool {
	return !slices.ContainsFunc(svc.largestSets(), func(set AnswerSet) bool {
		return set.responseSize(dnszone.Root)+dnszone.MaxNameLength-optRecord > maxPlainResponse
	})
}

// sizeWarnings warns of answers that are too large for one unfragmented UDP response, or else of the first that some
// clients can get only over TCP.
func (svc *Service) sizeWarnings() (list []string) {
	var truncated []string
	sets := svc.largestSets()
	for _, name := range svc.spec.Spec.Owners() {
		for _, set := range sets {
			switch size, typ := set.responseSize(name), zonefile.TypeString(set.Type); {
			case size > zonefile.MaxSafeResponse:
				list = append(list, fmt.Sprintf("service %s: %s has %d %s records, giving a response of about %d bytes for %s; responses over %d need TCP, or are fragmented and may be lost (RFC 9715)",
					svc.ID, strings.Join(set.Endpoints, ", "), len(set.Data), typ, size, name, zonefile.MaxSafeResponse))
			case size-optRecord > maxPlainResponse && truncated == nil:
				truncated = []string{fmt.Sprintf("service %s: the %s answer with %s makes a response of about %d bytes for %s; a client without EDNS gets only %d over UDP, and must then ask again over TCP; use fewer or shorter records",
					svc.ID, typ, set.Endpoints[0], size-optRecord, name, maxPlainResponse)}
			}
		}
	}

	if list == nil {
		return truncated
	}
	return list
}
