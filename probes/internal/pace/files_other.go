//go:build !unix

package pace

// MaxOpenFiles returns 0, because the limit is unknown.
func MaxOpenFiles() uint64 { return 0 }
