package manual

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
)

func needNode(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("node is not installed")
	}
}

// ask returns the first three results of each question, as in "drain#undo cli#status".
func ask(t *testing.T, source Source, questions []string) []string {
	t.Helper()
	needNode(t)

	dir := t.TempDir()
	if err := Export(source, dir); err != nil {
		t.Fatal(err)
	}

	out, err := exec.Command("node", append([]string{"testdata/ask.js", dir}, questions...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("running ask.js: %v\n%s", err, out)
	}
	return strings.Split(string(out), "\n")
}

// rankCase is a question, and the results that a rule of the search gives it.
type rankCase struct{ rule, question, want string }

func checkRanks(t *testing.T, source Source, cases []rankCase) {
	t.Helper()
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

func TestSearchRanks(t *testing.T) {
	pages := fstest.MapFS{
		"README.md": {Data: []byte("# Manual\n")},
		"design.md": {Data: []byte("# Code\n\nSee [lemons](guide.md#other).\n\n## Drain\n\nText.\n")},
		"guide.md": {Data: []byte("# Guide\n\n## Other\n\nHow do I name an endpoint? With `--for`.\n\n" +
			"## Drain\n\nText.\n\n## Endpoint\n\nFailover.\n")},
	}
	checkRanks(t, Source{Pages: pages}, []rankCase{
		{"users' pages come first", "drain", "guide#drain design#drain"},
		{"headings come first", "endpoint", "guide#endpoint guide#other"},
		{"stop words, endings and unknown words do not matter", "How do I try draining?", "guide#drain design#drain"},
		{"synonyms count", "backend", "guide#endpoint guide#other"},
		{"other spellings count", "failing over", "guide#endpoint"},
		{"typos are corrected", "endpont", "guide#endpoint guide#other"},
		{"the labels of links count", "a lemon", "guide#other design#code"},
		{"flags are found", "--for", "guide#other"},
		{"punctuation is no pattern", "(.*", ""},
		{"a blank question finds nothing", " ", ""},
	})
}

func TestSearchRanksTheReference(t *testing.T) {
	const keys = "| Key | Meaning |\n|---|---|\n"
	pages := fstest.MapFS{
		"README.md": {Data: []byte("# Manual\n")},
		"guide.md": {Data: []byte("# Guide\n\n## Give way\n\nUse `--give-way`.\n\n## Timeout\n\nA timeout.\n\n## Slow\n\nA timeout is a timeout.\n\n" +
			"## Max rate\n\n`maxRate`, `maxRate`, `lost-quorum` and `meridian_up`.\n\n## Lemons\n\nThey are sour, and grow on trees in the south.\n")},
		"reference/configuration.md": {Data: []byte("# Keys\n\n## Monitor\n\n" + keys + "| `timeout` | Wait. |\n| `maxRate` | Limit. |\n\n" +
			"## Pool\n\n" + keys + "| `timeout` | Wait. |\n\n## Lemons\n\nSour.\n")},
		"reference/metrics.md":  {Data: []byte("# Metrics\n\n- **`meridian_up`** (gauge)\n")},
		"reference/findings.md": {Data: []byte("# Findings\n\n" + keys + "| [`lost-quorum`](#findings) | None. |\n")},
	}

	const flag, key = "reference/commands/drain#meridian-drain.give-way", "reference/configuration#"
	checkRanks(t, Source{Pages: pages, Commands: sampleCommands}, []rankCase{
		{"guides come first", "sour lemons", "guide#lemons " + key + "lemons"},
		{"a flag leads to its row", "--give-way", flag + " guide#give-way"},
		{"a flag needs no dashes", "give-way", flag + " guide#give-way"},
		{"a flag may be in a sentence", "what does --give-way do?", flag + " guide#give-way"},
		{"a key leads to its row", "maxrate", key + "monitor.maxRate guide#max-rate"},
		{"a key may be in a sentence", "what is maxRate", key + "monitor.maxRate guide#max-rate"},
		{"a key may have a path", "pool.timeout", key + "pool.timeout guide#timeout guide#slow"},
		{"a key that is a word comes second, and once", "timeout", "guide#timeout " + key + "pool.timeout guide#slow"},
		{"a metric leads to its row", "meridian_up", "reference/metrics#metrics.meridian_up guide#max-rate"},
		{"a code leads to its row", "lost-quorum", "reference/findings#findings.lost-quorum guide#max-rate"},
	})
}

func TestSearchPrefersNeighbouringWords(t *testing.T) {
	pages := fstest.MapFS{
		"README.md": {Data: []byte("# Manual\n")},
		"guide.md":  {Data: []byte("# Guide\n\n## Apart\n\nSour lemons, green apples.\n\n## Together\n\nSour apples, green lemons.\n")},
	}
	checkRanks(t, Source{Pages: pages}, []rankCase{
		{"a pair counts", "a sour apple", "guide#together guide#apart"},
		{"another pair counts", "a sour lemon", "guide#apart guide#together"},
	})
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
	results := ask(t, realManual, questions)
	for i, question := range questions {
		if !regexp.MustCompile(answers[i]).MatchString(results[i]) {
			t.Logf("%q finds %s, want %s", question, results[i], answers[i])
			missed++
		}
	}

	t.Logf("%d of %d questions miss", missed, len(questions))
	if len(questions) == 0 || missed > len(questions)/10 {
		t.Errorf("%d of %d questions have no answer in the first three results", missed, len(questions))
	}
}
