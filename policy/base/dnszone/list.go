package dnszone

import "github.com/meridian-gtm/meridian/policy/base/message"

// MaxListed is how many names [List] spells out.
const MaxListed = 3

// List joins the first few of total names and counts the rest, for a message.
func List(names []Name, total int) string {
	var texts []string
	for _, n := range names[:min(len(names), MaxListed)] {
		texts = append(texts, n.String())
	}
	return message.ListOf(texts, total)
}
