package manual

import (
	"io/fs"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/meridian-gtm/meridian/docs"
)

// ask returns the first three results of each question, as in "drain#undo cli#status".
func ask(t *testing.T, source fs.FS, questions []string) []string {
	t.Helper()
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("node is not installed")
	}

	dir := t.TempDir()
	if err := Export(source, "dev", dir); err != nil {
		t.Fatal(err)
	}

	out, err := exec.Command("node", append([]string{"testdata/ask.js", dir}, questions...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return strings.Split(string(out), "\n")
}

func TestSearchRanks(t *testing.T) {
	source := fstest.MapFS{
		"README.md": {Data: []byte("# Manual\n\n## For contributors\n\n- [C](code.md)\n\n## Guides\n\n- [G](guide.md)\n")},
		"code.md":   {Data: []byte("# Code\n\nSee [lemons](guide.md#other).\n\n## Drain\n\nText.\n")},
		"guide.md": {Data: []byte("# Guide\n\n## Other\n\nHow do I name an endpoint? With `--for`.\n\n" +
			"## Drain\n\nText.\n\n## Endpoint\n\nFailover.\n")},
	}
	cases := []struct{ rule, question, want string }{
		{"users' pages come first", "drain", "guide#drain code#drain"},
		{"headings come first", "endpoint", "guide#endpoint guide#other"},
		{"stop words, endings and unknown words do not matter", "How do I try draining?", "guide#drain code#drain"},
		{"synonyms count", "backend", "guide#endpoint guide#other"},
		{"other spellings count", "failing over", "guide#endpoint"},
		{"typos are corrected", "endpont", "guide#endpoint guide#other"},
		{"the labels of links count", "a lemon", "guide#other code#code"},
		{"flags are found", "--for", "guide#other"},
		{"punctuation is no pattern", "(.*", ""},
		{"a blank question finds nothing", " ", ""},
	}

	var questions []string
	for _, c := range cases {
		questions = append(questions, c.question)
	}

	results := ask(t, source, questions)
	for i, c := range cases {
		if results[i] != c.want {
			t.Errorf("%s: %q finds %q, want %q", c.rule, c.question, results[i], c.want)
		}
	}
}

// Any edit of the manual shifts the ranks, so a tenth of the questions may miss their answer.
func TestSearchAnswersQuestions(t *testing.T) {
	text, err := os.ReadFile("testdata/questions.txt")
	if err != nil {
		t.Fatal(err)
	}

	var questions, answers []string
	for line := range strings.Lines(string(text)) {
		if question, answer, ok := strings.Cut(strings.TrimSpace(line), " => "); ok {
			questions, answers = append(questions, question), append(answers, answer)
		}
	}

	missed := 0
	results := ask(t, docs.Files, questions)
	for i, question := range questions {
		if !regexp.MustCompile(answers[i]).MatchString(results[i]) {
			t.Logf("%q finds %s, want %s", question, results[i], answers[i])
			missed++
		}
	}

	if len(questions) == 0 || missed > len(questions)/10 {
		t.Errorf("%d of %d questions have no answer in the first three results", missed, len(questions))
	}
}
