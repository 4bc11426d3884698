package dnszone

import (
	"fmt"
	"strings"
)

// MaxListed is how many names [List] spells out.
const MaxListed = 3

// List joins the first few of total names and counts the rest, for a message.
func List(names []Name, total int) string {
	var texts []string
	for _, n := range names[:min(len(names), MaxListed)] {
		texts = append(texts, n.String())
	}

	text := strings.Join(texts, ", ")
	if more := total - len(texts); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
