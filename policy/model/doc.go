// Package model groups the parts of the state that have a package of their own, with their defaults and validation: the
// settings of probes, such as timeouts and intervals (monitor), receivers (notification), places (location), time
// windows (schedule), credentials and keys (secrets, tsigkey, zonesign), the audit log (auditlog), reported loads
// (feed), and the verdict on whether a drained server's traffic has left (tail). validate has the checks of single
// values that they share.
//
// It may import only base.
package model
