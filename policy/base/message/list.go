package message

import (
	"fmt"
	"slices"
	"strings"
)

// List joins up to most items and counts the rest: "a, b, c" or "a, b, c and 4 more".
func List(items []string, most int) string {
	return ListOf(items[:min(len(items), most)], len(items))
}

// ListOf is like [List] for a caller that has only the first of total items. The state hash covers some of its results,
// so they must not change.
func ListOf(first []string, total int) string {
	text := strings.Join(first, ", ")
	if total > len(first) {
		text += " " + more(total-len(first))
	}
	return text
}

// Series is like [List], but joins the last item of a complete list with "and": "a, b and c".
func Series(items []string, most int) string {
	if len(items) < 2 || len(items) > most {
		return List(items, most)
	}

	last := len(items) - 1
	return strings.Join(items[:last], ", ") + " and " + items[last]
}

// Shorten returns up to most items, followed by one that counts the rest: "and 4 more". It does not modify items.
func Shorten(items []string, most int) []string {
	return ShortenedOf(items[:min(len(items), most)], len(items))
}

// ShortenedOf is like [Shorten] for a caller that has only the first of total items.
func ShortenedOf(first []string, total int) []string {
	if total <= len(first) {
		return first
	}
	return append(slices.Clip(first), more(total-len(first)))
}

func more(n int) string { return fmt.Sprintf("and %d more", n) }
