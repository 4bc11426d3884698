package message

import (
	"slices"
	"strings"
	"testing"
)

func TestListsAreShortened(t *testing.T) {
	for _, c := range []struct{ items, list, series, shortened string }{
		{"", "", "", ""},
		{"a", "a", "a", "a"},
		{"a b", "a, b", "a and b", "a|b"},
		{"a b c", "a, b, c", "a, b and c", "a|b|c"},
		{"a b c d", "a, b, c and 1 more", "a, b, c and 1 more", "a|b|c|and 1 more"},
		{"a b c d e", "a, b, c and 2 more", "a, b, c and 2 more", "a|b|c|and 2 more"},
	} {
		items := strings.Fields(c.items)
		if got := List(items, 3); got != c.list {
			t.Errorf("List(%q) = %q, want %q", items, got, c.list)
		}
		if got := Series(items, 3); got != c.series {
			t.Errorf("Series(%q) = %q, want %q", items, got, c.series)
		}
		if got := strings.Join(Shorten(items, 3), "|"); got != c.shortened {
			t.Errorf("Shorten(%q) = %q, want %q", c.items, got, c.shortened)
		}

		if !slices.Equal(items, strings.Fields(c.items)) {
			t.Errorf("the items %q were changed to %q", c.items, items)
		}
	}
}
