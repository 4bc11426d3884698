package probes

import (
	"hash/crc32"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/probes/internal/route"
)

// An addrList is held by pointer, so that a [Trace] can be compared.
type addrList []netip.Addr

// all returns the addresses. l may be nil.
func (l *addrList) all() []netip.Addr {
	if l == nil {
		return nil
	}
	return *l
}

// describeLookup returns where a probe that ended with err, which may be nil, has failed.
func (t *Target) describeLookup(err error) (l policy.ProbeLookup) {
	if _, notIP := netip.ParseAddr(t.Trace.host); notIP == nil || t.Trace.host == "" {
		return l
	}

	l.Named = true
	if err == nil || isLocalError(err) {
		return l
	}

	tried := slices.DeleteFunc(slices.Clone(t.Trace.tried.all()), route.LacksFamily)
	if len(tried) == 0 {
		return l
	}

	// A probe may try only the first address, and resolvers order them as they like. So all together count as one more.
	if t.Trace.host == t.Check.Host && len(t.Trace.resolved.all()) > 1 {
		l.FailedAt[0] = digestOf(t.Trace.resolved.all()...)
	}

	slices.SortFunc(tried, netip.Addr.Compare)
	for i, addr := range tried[:min(len(tried), len(l.FailedAt)-1)] {
		l.FailedAt[i+1] = digestOf(addr)
	}

	if t.Trace.expired {
		f := explainError(err, t)
		l.Expired, l.Cause, l.Detail = true, f.cause, f.detail
	}
	return l
}

// digestOf returns a digest of some addresses in any order. It is never 0, and must be the same in every release.
func digestOf(addresses ...netip.Addr) uint16 {
	var sum uint32
	for _, addr := range addresses {
		sum += crc32.ChecksumIEEE(addr.Unmap().AsSlice())
	}
	return uint16(1 + sum%0xffff)
}
