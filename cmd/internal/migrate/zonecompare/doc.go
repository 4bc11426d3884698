// Package zonecompare compares the answers of another DNS server with Meridian's, for meridian zone compare. It asks the
// other server over DNS. Meridian's side comes from the caller, as a zone and a function that lists the possible answers
// of a name, so the package does not know the API.
//
// A steered name has many possible answers, so the other server is asked repeatedly: until it has given every record
// that Meridian could, or up to 500 times for each subnet. If the service always gives a subnet the same answer, as
// with "sticky: client", the other server's answers need only be among Meridian's.
//
// Start reading at [Comparison.Run].
package zonecompare
