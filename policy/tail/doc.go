// Package tail measures how traffic leaves a drained target, from request counts and reported loads. A [Series] holds
// the data of one source, and [Measure] turns some series into a [Curve].
package tail
