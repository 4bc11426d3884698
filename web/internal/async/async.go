// Package async runs a part of a request concurrently. A panic there fails the request, as it would in the handler, and
// does not end the process.
package async

import (
	"fmt"
	"runtime/debug"
)

// Go calls f in a new goroutine. wait returns its result, or panics if f did.
func Go[T any](f func() T) (wait func() T) {
	var result T
	var failure error
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			if v := recover(); v != nil {
				failure = fmt.Errorf("%v\n%s", v, debug.Stack())
			}
		}()

		result = f()
	}()

	return func() T {
		<-done
		if failure != nil {
			panic(failure)
		}
		return result
	}
}
