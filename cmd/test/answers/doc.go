// Package answers tests that clients are not moved unawares. It compares this version's answers with those that earlier
// releases gave for the same configurations, and the previews of changes with what DNS answers afterwards.
package answers
