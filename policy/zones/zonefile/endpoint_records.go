package zonefile

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Records parses an endpoint's records into RRsets. Names in them must be absolute. Each set has the maximum TTL,
// because the service decides an answer's TTL. The problems have pointers into the endpoint ("/records/MX/0"), and a
// set with a problem is omitted. Unsupported types are left for policy.Config.Validate to report.
func Records(e *policy.Endpoint) (sets []dnszone.RRset, problems apierr.Problems) {
	for _, key := range slices.Sorted(maps.Keys(e.Records)) {
		typ, err := ParseType(key)
		if err != nil {
			continue
		}

		set := dnszone.RRset{Type: typ, TTL: dnszone.MaxTTL}
		found := len(problems)
		for i, text := range e.Records[key] {
			at := fmt.Sprintf("/records/%s/%d", key, i)
			data, err := ParseRData(typ, text, "")
			if err != nil {
				problems.Append(apierr.Problem{Pointer: at, Message: messageOnly(err), Sentence: apierr.SentenceOf(err)})
				continue
			}
			if typ == dnszone.TypeSVCB || typ == dnszone.TypeHTTPS {
				checkHints(&problems, at, e, data)
			}
			set.Data = append(set.Data, data)
		}

		if len(problems) == found {
			slices.SortFunc(set.Data, bytes.Compare)
			set.Data = slices.CompactFunc(set.Data, bytes.Equal)
			sets = append(sets, set)
		}
	}

	return sets, problems
}

// messageOnly returns the message of a parse error without its position, which is always line 1.
func messageOnly(err error) string {
	var e *apierr.Error
	if errors.As(err, &e) && len(e.Problems) == 1 {
		return e.Problems[0].Message
	}
	return err.Error()
}

// checkHints adds a problem for each address hint in an endpoint's SVCB or HTTPS record that is not one of its own
// addresses. Clients may connect to hints without a lookup (RFC 9460 section 7.3), bypassing steering.
func checkHints(p *apierr.Problems, at string, e *policy.Endpoint, data []byte) {
	own := e.Addrs()
	for _, a := range Hints(data) {
		if slices.Contains(own, a) {
			continue
		}

		has := "has no address of its own"
		if len(own) > 0 {
			var list []string
			for _, o := range own {
				list = append(list, o.String())
			}
			has = "has " + strings.Join(list, ", ")
		}
		p.Add(at, "the record's ipv4hint or ipv6hint %s is not an address of endpoint %q, which %s; clients that connect to the hinted address would bypass steering, so remove the hint", a, e.Name, has)
	}
}

// Hints returns the sorted addresses in the ipv4hint and ipv6hint of an SVCB or HTTPS record.
func Hints(rdata []byte) []netip.Addr {
	_, _, params := dnszone.ReadSVCB(rdata)
	var list []netip.Addr
	for key, size := range map[uint16]int{dnszone.ParamIPv4Hint: 4, dnszone.ParamIPv6Hint: 16} {
		value, _ := dnszone.SVCBParam(params, key)
		for ; len(value) >= size; value = value[size:] {
			a, _ := netip.AddrFromSlice(value[:size])
			list = append(list, a)
		}
	}

	slices.SortFunc(list, netip.Addr.Compare)
	return list
}
