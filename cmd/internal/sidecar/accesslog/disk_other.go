//go:build !linux

package accesslog

import "os"

// diskFull returns false, because it cannot tell on this platform.
func diskFull(*os.File) bool { return false }
