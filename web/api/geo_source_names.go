package api

// The names of two GeoSourceKind values at commit 9042cd6. The third, City, is
// now a type.
const (
	// Deprecated: Use [GeoSourceKindAsn].
	Asn = GeoSourceKindAsn
	// Deprecated: Use [GeoSourceKindCountry].
	Country = GeoSourceKindCountry
)
