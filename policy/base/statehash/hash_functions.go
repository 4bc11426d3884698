// Package statehash provides the hash functions from which the state hash is built. Nodes compare and store the
// results, so the functions must never change. It knows nothing of the values that it hashes. Start reading at [Bytes].
package statehash

import "encoding/json"

// Bytes hashes a key and some byte strings. The result is mixed well enough that sums of such hashes distinguish
// trees.
func Bytes(key string, parts ...[]byte) uint64 {
	h := uint64(14695981039346656037) // FNV-1a
	for i := range len(key) {
		h = (h ^ uint64(key[i])) * fnvPrime
	}

	for _, p := range parts {
		h = (h ^ 0xff) * fnvPrime
		for _, c := range p {
			h = (h ^ uint64(c)) * fnvPrime
		}
	}
	return Mix(h)
}

const fnvPrime = 1099511628211

// Mix scrambles the bits of x with the finalizer of splitmix64.
func Mix(x uint64) uint64 {
	x ^= x >> 30
	x *= 0xbf58476d1ce4e5b9
	x ^= x >> 27
	x *= 0x94d049bb133111eb
	return x ^ x>>31
}

// JSON hashes a key and the JSON encoding of v. It panics if v cannot be encoded.
func JSON[V any](key string, v V) uint64 {
	b, err := json.Marshal(v)
	if err != nil {
		panic("policy: a noun that cannot be encoded: " + err.Error()) // a test checks that every stored type can be encoded
	}
	return Bytes(key, b)
}
