// Package geo locates IP addresses, and finds the widest prefix around an address that has the same location. It opens
// no files and knows nothing of services or health. Start reading at place_table.go.
//
// A [Table] maps every address to a place. It comes from the country data embedded in the binary ([Embedded], and
// [Table.WithSubdivisions] for states and provinces) or from the bytes of a MaxMind City or Country file ([Load]).
// [Table.Divide] groups the places into the classes that a
// steering policy distinguishes, also by AS number and prefix if the policy uses them. [Classes.Lookup] is the only
// call that a DNS query makes: it returns an address's class and RFC 7871 scope without allocating.
//
// AS numbers ([LoadASN]) and the operator's corrections ([Table.Override]) are layered over a table. [Table.Find]
// returns everything known about an address, and its source.
//
// The built-in subdivisions are stored for whole /24 and /48 networks, or for /40 networks where an IPv6 provider's
// addresses are very scattered. When clients are weighted by population, [Table.Density] divides a country's users
// among its subdivisions by the people in their towns, and not by their addresses.
//
// Tables and classes store the address space as runs: maximal ranges of adjacent addresses with one value. The widest
// prefix around an address that lies within its run is the scope that RFC 7871 section 7.2.1 requires of a
// de-aggregated prefix tree, so scopes never overlap: with 1.2.0.0/20 at A and 1.2.3.0/24 at B, the rest of A is
// answered as /23, /24, /22 and /21.
//
// An IPv6 address that embeds an IPv4 address (see [Normalize]) has the location of that IPv4 address. Lookup handles
// this for whole addresses, and treats the embedding prefixes as separate places when it computes the scope of any
// other IPv6 address.
//
// [Distance], [Biased] and [Rank] order candidates by their distance from a client.
package geo
