// Package migrate translates other DNS servers' steering into a Meridian configuration
// and zones, for meridian import. It reads gdnsd configurations, Amazon Route 53 record
// sets, Cloudflare load balancers, octoDNS dynamic records and PowerDNS LUA records. It
// works offline, and must not know the cluster or its API.
//
// Each format has an importer that adds pools and steering trees to a shared builder. The
// builder validates each service separately, so the result always passes
// [policy.Config.Validate]. Nothing is dropped silently: a [Note] gives the file and line
// of all input that was not translated. Each field is translated, declared irrelevant or
// reported, and so is a field that the importer does not know.
//
// The subfolder zonecompare compares the answers of the old server with Meridian's. Both may import only policy.
//
// Start reading at result_builder.go, then at [Gdnsd], [Route53], [Cloudflare], [Octodns] or [PowerDNS].
package migrate
