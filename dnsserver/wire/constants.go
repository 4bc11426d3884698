package wire

// Flags in the third and fourth bytes of the header (RFC 1035 section 4.1.1).
const (
	FlagQR uint16 = 1 << 15
	FlagAA uint16 = 1 << 10
	FlagTC uint16 = 1 << 9
	FlagRD uint16 = 1 << 8
)

// Opcodes (IANA DNS parameters).
const (
	OpcodeQuery  = 0
	OpcodeNotify = 4
	OpcodeUpdate = 5
)

// Response codes (IANA DNS parameters). BadVers and BadCookie are extended RCODEs (RFC 6891 section 9).
const (
	NoError   uint16 = 0
	FormErr   uint16 = 1
	ServFail  uint16 = 2
	NXDomain  uint16 = 3
	NotImp    uint16 = 4
	Refused   uint16 = 5
	YXDomain  uint16 = 6
	BadVers   uint16 = 16
	BadCookie uint16 = 23
)

// The classes that Meridian distinguishes.
const (
	ClassIN  uint16 = 1
	ClassCH  uint16 = 3
	ClassANY uint16 = 255
)

// EDNS option codes.
const (
	optionNSID      = 3
	optionECS       = 8  // RFC 7871
	optionCookie    = 10 // RFC 7873
	optionKeepalive = 11 // RFC 7828
	optionPadding   = 12 // RFC 7830
	optionEDE       = 15 // RFC 8914
)

// Extended DNS errors (RFC 8914 section 4).
const (
	NotReady         = 14 // a signed zone whose keys this server cannot use
	Prohibited       = 18 // the operation is not allowed for this client
	NotAuthoritative = 20 // a name outside all zones
	NotSupported     = 21 // an unsupported operation, class or meta type
	InvalidData      = 24 // a zone that is broken or expired
)

// HeaderLen is the length of a message header. A shorter packet is not a DNS message.
const HeaderLen = 12

// MinUDP is the message size that every client accepts over UDP (RFC 1035 section 4.2.1).
const MinUDP = 512

// MaxTCP is the largest possible message size (RFC 1035 section 4.2.2).
const MaxTCP = 65535

const (
	typeA     = 1
	typeCNAME = 5
	typeDNAME = 39
	typeOPT   = 41
	typeSVCB  = 64
	typeHTTPS = 65
)
