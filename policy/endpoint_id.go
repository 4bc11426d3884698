package policy

import "strings"

const endpointPrefix = "endpoint/"

// EndpointID returns the object ID of an endpoint: "endpoint/POOL/NAME".
func EndpointID(pool, endpoint string) string { return endpointPrefix + pool + "/" + endpoint }

// IsEndpointID reports whether the ID of an object or a target is that of an endpoint.
func IsEndpointID(id string) bool { return strings.HasPrefix(id, endpointPrefix) }

// EndpointPath returns an endpoint's ID without its kind: "POOL/NAME". It returns any other text unchanged.
func EndpointPath(id string) string { return strings.TrimPrefix(id, endpointPrefix) }

// SplitEndpointID returns the pool and the name in "endpoint/POOL/NAME" or "POOL/NAME".
func SplitEndpointID(id string) (pool, name string) {
	pool, name, _ = strings.Cut(EndpointPath(id), "/")
	return pool, name
}

// PoolOf returns the pool in the ID of an endpoint.
func PoolOf(id string) string {
	pool, _ := SplitEndpointID(id)
	return pool
}
