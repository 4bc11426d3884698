package docs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// TestCodes checks that requirements.md defines every requirement code that a tracked file cites (a letter, a dash
// and two digits, or a range of them), and that every defined code is cited somewhere.
func TestCodes(t *testing.T) {
	const page = "cmd/test/docs/requirements.md"
	text, err := os.ReadFile(filepath.Join(harness.Root, page))
	if err != nil {
		t.Fatal(err)
	}

	cited := map[string]bool{} // by defined code
	for _, m := range regexp.MustCompile(`(?m)^- \*\*([A-Z]-\d\d)\*\* `).FindAllStringSubmatch(string(text), -1) {
		if _, ok := cited[m[1]]; ok {
			t.Errorf("%s defines %s twice", page, m[1])
		}
		cited[m[1]] = false
	}

	out, err := exec.Command("git", "-C", harness.Root, "grep", "-nowIE", "[AIDMRS]-[0-9]{2}( to [AIDMRS]-[0-9]{2})?", "--", ".", ":!"+page).Output()
	if err != nil {
		t.Skip("not a git checkout")
	}

	for line := range strings.Lines(string(out)) {
		found := strings.SplitN(strings.TrimSpace(line), ":", 3) // file, line, codes
		first, last, isRange := strings.Cut(found[2], " to ")
		if !isRange {
			last = first
		}

		from, _ := strconv.Atoi(first[2:]) // two digits, by the pattern
		to, _ := strconv.Atoi(last[2:])
		for n := from; n <= to; n++ {
			code := fmt.Sprintf("%s%02d", first[:2], n)
			if _, ok := cited[code]; !ok {
				t.Errorf("%s:%s cites %s, which %s does not define", found[0], found[1], code, page)
				continue
			}
			cited[code] = true
		}
	}

	for code, ok := range cited {
		if !ok {
			t.Errorf("%s defines %s, which nothing cites", page, code)
		}
	}
}
