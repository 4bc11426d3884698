package conformance

import (
	"fmt"
	"slices"
	"strings"

	"github.com/miekg/dns"
)

// responseSummary is a response in the form in which servers are compared: each section is text, with records sorted
// and names in lower case.
type responseSummary struct {
	header     string // RCODE, AA, TC
	answer     string
	authority  string
	additional string // glue; set only for referrals
}

// summarize returns the summary of a packed response, and the parsed message if it is valid.
func summarize(packet []byte) (responseSummary, *dns.Msg) {
	if packet == nil {
		return responseSummary{header: "no response"}, nil
	}

	m := new(dns.Msg)
	if err := m.Unpack(packet); err != nil {
		return responseSummary{header: "does not parse: " + err.Error()}, nil
	}

	v := responseSummary{
		header:    fmt.Sprintf("%s aa=%v tc=%v", dns.RcodeToString[m.Rcode], m.Authoritative, m.Truncated),
		answer:    recordSet(m.Answer),
		authority: recordSet(m.Ns),
	}

	if m.Truncated {
		v.answer, v.authority = truncated, truncated
		return v, m
	}
	if slices.ContainsFunc(m.Ns, func(rr dns.RR) bool { return rr.Header().Rrtype == dns.TypeNS }) {
		v.additional = recordSet(m.Extra)
	}
	return v, m
}

// truncated replaces the sections of a truncated response, whose contents each server may choose.
const truncated = "truncated"

// recordSet returns the records sorted, one per line, without OPT. Duplicates remain.
func recordSet(list []dns.RR) string {
	var lines []string
	for _, rr := range list {
		if rr.Header().Rrtype != dns.TypeOPT {
			lines = append(lines, strings.ToLower(rr.String()))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// majority returns the header, answer, authority and glue that most of the responses agree on. A part without a
// majority is nil.
func majority(list []responseSummary) (parts [4]*string) {
	for i, part := range [...]func(*responseSummary) *string{
		func(v *responseSummary) *string { return &v.header },
		func(v *responseSummary) *string { return &v.answer },
		func(v *responseSummary) *string { return &v.authority },
		func(v *responseSummary) *string { return &v.additional },
	} {
		count := map[string]int{}
		for j := range list {
			p := part(&list[j])
			count[*p]++
			if count[*p]*2 > len(list) && *p != truncated {
				parts[i] = p
			}
		}
	}

	return parts
}

// differingParts returns the names of the parts in which v differs from the majority.
func (v *responseSummary) differingParts(parts [4]*string) (list []string) {
	own := [...]struct{ name, text string }{{"header", v.header}, {"answer", v.answer}, {"authority", v.authority}, {"glue", v.additional}}
	for i, p := range parts {
		if p != nil && *p != own[i].text {
			list = append(list, own[i].name)
		}
	}
	return list
}
