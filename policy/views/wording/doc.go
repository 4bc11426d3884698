// Package wording describes activity for people: who did what, with the names of tokens and servers in place of IDs. Its
// text is only for display, and change.Apply must not hash it. Start reading at [Control] and [Servers].
package wording
