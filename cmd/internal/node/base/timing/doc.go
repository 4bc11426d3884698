// Package timing has small helpers for background loops and timestamps. It knows nothing of Meridian's state. Start
// with [Every].
package timing
