// Package tail measures how traffic leaves a drained target, from request counts and reported loads. A [Series] holds
// the data of one source, [Measure] turns some series into a [Curve] with a [Row] for each, and [Judge] decides from the
// rows whether the target can be powered off.
package tail
