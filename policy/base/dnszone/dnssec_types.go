package dnszone

// The RR types that Meridian itself treats specially (IANA DNS parameters).
const (
	TypeA     uint16 = 1
	TypeNS    uint16 = 2
	TypeCNAME uint16 = 5
	TypeSOA   uint16 = 6
	TypeMX    uint16 = 15
	TypeTXT   uint16 = 16
	TypeAAAA  uint16 = 28
	TypeSRV   uint16 = 33
	TypeDNAME uint16 = 39
	TypeDS    uint16 = 43
	TypeSVCB  uint16 = 64
	TypeHTTPS uint16 = 65
	TypeANY   uint16 = 255
)

// The RR types of DNSSEC.
const (
	TypeRRSIG      uint16 = 46
	TypeNSEC       uint16 = 47
	TypeDNSKEY     uint16 = 48
	TypeNSEC3      uint16 = 50
	TypeNSEC3PARAM uint16 = 51
	TypeCDS        uint16 = 59
	TypeCDNSKEY    uint16 = 60
)

// IsSignatureOrDenial reports whether records of a type are made by signing a zone: RRSIG, NSEC and NSEC3.
func IsSignatureOrDenial(typ uint16) bool {
	return typ == TypeRRSIG || typ == TypeNSEC || typ == TypeNSEC3
}
