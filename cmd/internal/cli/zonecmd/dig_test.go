package zonecmd

import (
	"strings"
	"testing"
)

func TestDigSummarizesEdges(t *testing.T) {
	list := []digAnswer{
		{Node: "ns1", Status: "NOERROR", Answers: []string{"192.0.2.1"}},
		{Node: "e1", Edge: true, Status: "NOERROR", Answers: []string{"192.0.2.1"}},
		{Node: "e2", Edge: true, Status: "NOERROR", Answers: []string{"192.0.2.1"}},
		{Node: "e3", Edge: true, Status: "no answer", Error: "timeout"},
	}

	var brief, all strings.Builder
	printDigAnswers(&brief, list, false)
	printDigAnswers(&all, list, true)

	const want = "1 edge (e3): no answer\n2 edges (e1, e2): 192.0.2.1 (NOERROR)\nNODE"
	if !strings.HasPrefix(brief.String(), want) || strings.Contains(brief.String(), "timeout") || !strings.Contains(all.String(), "timeout") {
		t.Errorf("got:\n%s\nand with all edges:\n%s", &brief, &all)
	}
}
