package policy

// AnswerKind is a kind of answer that an endpoint can provide: addresses of one family, or records of another steerable
// type.
type AnswerKind uint8

// The answer kinds. An endpoint that is answered as a CNAME has only the first two.
const (
	IPv4 AnswerKind = iota
	IPv6
	MX
	TXT
	SRV
	SVCB
	HTTPS
	AnswerKinds // the number of kinds
)

var answerKinds = [AnswerKinds]struct {
	name string
	typ  uint16
}{{"IPv4", TypeA}, {"IPv6", TypeAAAA}, {"MX", TypeMX}, {"TXT", TypeTXT}, {"SRV", TypeSRV}, {"SVCB", TypeSVCB}, {"HTTPS", TypeHTTPS}}

// String returns "IPv4", "IPv6" or the name of the record type.
func (k AnswerKind) String() string {
	if k < AnswerKinds {
		return answerKinds[k].name
	}
	return "nothing"
}

// TypeName returns the name of the kind's record type, such as "A", "AAAA" or "MX".
func (k AnswerKind) TypeName() string {
	switch k {
	case IPv4:
		return "A"
	case IPv6:
		return "AAAA"
	}
	return k.String()
}

// Type returns the kind's record type.
func (k AnswerKind) Type() uint16 { return answerKinds[k].typ }

// Family reports whether the kind is an address family.
func (k AnswerKind) Family() bool { return k <= IPv6 }

// AnswerKindOf returns the kind for a record type, and whether the type can be steered.
func AnswerKindOf(typ uint16) (AnswerKind, bool) {
	for k := range AnswerKinds {
		if answerKinds[k].typ == typ {
			return k, true
		}
	}
	return 0, false
}

// recordKind returns the kind for a key of Endpoint.Records.
func recordKind(key string) (AnswerKind, bool) {
	for k := IPv6 + 1; k < AnswerKinds; k++ {
		if answerKinds[k].name == key {
			return k, true
		}
	}
	return 0, false
}
