// Package zonecompare compares the answers of another DNS server with Meridian's, for meridian zone compare. It asks the
// other server over DNS. Meridian's side comes from the caller, as a zone and a function that lists the possible answers
// of a name, so the package does not know the API.
//
// Start reading at [Comparison.Run].
package zonecompare
