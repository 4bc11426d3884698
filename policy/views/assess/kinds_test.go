package assess

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// codeConstant matches the declaration of a Code.
var codeConstant = regexp.MustCompile(`\bCode += "(.+?)"`)

func TestEveryCodeHasOneKind(t *testing.T) {
	rows := map[Code]int{Working: 1, Standby: 1, Recovering: 1, Controlled: 1} // these are not findings
	for _, k := range kinds {
		rows[k.Code]++
	}

	files, _ := filepath.Glob("*.go")
	for _, file := range files {
		for _, m := range codeConstant.FindAllStringSubmatch(readFile(t, file), -1) {
			if n := rows[Code(m[1])]; n != 1 {
				t.Errorf("%s declares the code %s, which has %d rows in kinds.go", file, m[1], n)
			}
			delete(rows, Code(m[1]))
		}
	}

	for code := range rows {
		t.Errorf("the code %s has no constant", code)
	}
}

func TestEveryKindIsComplete(t *testing.T) {
	keys := map[string]bool{}
	for _, k := range kinds {
		need := func(ok bool, what string) {
			if !ok {
				t.Errorf("the kind %s needs %s", k.Code, what)
			}
		}

		aboutZones := k.Code == NameserverMoved || k.Code == NameserverLocal || k.Code == NodeUnlisted || k.Code == StaticSecondary // their findings have no target
		need(k.Severity != "" && k.State != "", "a Severity and a State")
		need(aboutZones || (k.Singular != "" && k.Plural != ""), "Singular and Plural")
		need(k.Next != "" && strings.HasPrefix(k.Command, "meridian "), "Next, and a meridian Command")
		need(slices.ContainsFunc(examples, func(e example) bool { return e.code == k.Code }), "an example in examples_test.go")

		notifies := (k.findPlaces != nil || k.findRisks != nil) && k.Severity != policy.SeverityNote
		need(notifies == (k.NoticeKey != ""), "a NoticeKey if it has a finder and is not a note, and otherwise none")
		need(!notifies || (k.Delay > 0 && !keys[k.NoticeKey]), "a Delay, and a NoticeKey of its own")
		need(k.findRisks == nil || (k.State == StateUp && k.findPlaces == nil), "StateUp and no other finder, to use findRisks")
		keys[k.NoticeKey] = true

		if k.IsOutage() {
			need(k.findPlaces == nil, "to be found in outage.go, because its State makes it an outage")
			need(k.Past != "", "Past, for incidents")
			need(k.serves != "" || k.Severity != policy.SeverityCritical || k.State == StateDegraded, "serves, for /stats")
		}
		if k.State == StateDegraded && !k.IsOutage() {
			need(k.Past != "" && k.afterDrain != "", "Past and afterDrain, for incidents and drains")
		}
		need(k.afterDrain == "" || strings.Count(k.afterDrain, "%s") == 1, "one %s in afterDrain")
	}
}
