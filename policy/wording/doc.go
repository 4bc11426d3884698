// Package wording describes activity for people: who did what, with token names in place of their IDs. Its text is only
// for display, and must never be stored in the state. Start reading at [Control].
package wording
