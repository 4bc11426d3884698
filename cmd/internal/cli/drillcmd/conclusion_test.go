package drillcmd

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// A conclusionCase is a report and the sentences of its conclusion.
type conclusionCase struct {
	report api.Report
	want   []string
}

// conclusionCases returns the cases by name. Each replaces some fields of a common report.
func conclusionCases(t *testing.T) map[string]conclusionCase {
	t.Helper()
	var file struct {
		Base  map[string]any
		Cases []struct {
			Name   string
			Change map[string]any
			Want   []string
		}
	}

	text, err := os.ReadFile("testdata/conclusions.json")
	if err == nil {
		err = json.Unmarshal(text, &file)
	}
	if err != nil {
		t.Fatal(err)
	}

	cases := map[string]conclusionCase{}
	for _, c := range file.Cases {
		fields := maps.Clone(file.Base)
		maps.Copy(fields, c.Change)
		text, _ := json.Marshal(fields) // they came from JSON

		one := conclusionCase{want: c.Want}
		if err := json.Unmarshal(text, &one.report); err != nil {
			t.Fatal(err)
		}
		cases[c.Name] = one
	}
	return cases
}

func TestConclusions(t *testing.T) {
	for name, c := range conclusionCases(t) {
		conclusion := drill.Conclude(storedReport(&c.report))
		var got []string
		for _, f := range []drill.Finding{conclusion.Result, conclusion.Traffic} {
			if f.Text != "" {
				got = append(got, f.Grade+": "+f.Text)
			}
		}

		if got = slices.Concat(got, conclusion.Warnings, conclusion.Unchecked); !slices.Equal(got, c.want) {
			t.Errorf("%s:\n got %q\nwant %q", name, got, c.want)
		}
	}
}

func TestDrainDrillEndsWithRecoveryTime(t *testing.T) {
	report := conclusionCases(t)["met"].report
	report.At.First = time.Time{}

	var out strings.Builder
	printConclusion(&out, &report)

	const want = `
Drill d1 is done. Recovery target met: new connections moved in 8.4s, and the target was 30s.
The access logs show no request after cached answers expired.
Read the report: meridian drill report d1
`
	if out.String() != want {
		t.Errorf("got %s\nwant %s", &out, want)
	}
}

func TestAbortedDrillIsNotListedAsMet(t *testing.T) {
	var out strings.Builder
	printDrillReports(&out, api.ReportList{Items: []api.Report{conclusionCases(t)["aborted after moving in time"].report}})

	if !strings.HasSuffix(out.String(), " "+drill.TargetNotCompleted+"\n") {
		t.Errorf("want the result of drill list, %s, in:\n%s", drill.TargetNotCompleted, &out)
	}
}
