package policy

// legacyTTL is the TTL of a service that sets none below feature.SafeDefaults, in seconds.
const legacyTTL = 60
