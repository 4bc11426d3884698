package drill

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

func TestFailuresDecidedTogetherKeepTheirOnsets(t *testing.T) {
	d := policy.Departures{
		Leaderless: []policy.Period{{From: time.Unix(0, at(1)), To: time.Unix(0, at(60))}},
		Items: []policy.Departure{
			islandRemoval("ns1", 20),
			departure("endpoint/us/a", policy.DepartureVerdict, "check/us/a@web", 40, 61),
			departure("endpoint/eu/a", policy.DepartureVerdict, "check/eu/a@web", 40, 61),
			departure("endpoint/eu/b", policy.DepartureVerdict, "check/eu/b@web", 40, 61),
			departure("endpoint/db/a", policy.DeparturePromotion, "pool/db", 40, 61),
		},
	}
	began := map[string]int64{"endpoint/us/a": at(10), "endpoint/eu/a": at(50), "endpoint/db/a": at(55)}

	var notes FailureNotes
	lookups := 0
	for range 2 {
		notes.NoteOnsets(&d, time.Time{}, func(endpoint string, _ int64) int64 {
			lookups++
			return began[endpoint]
		})
	}

	reports, _ := Promotions(upSince(200), d, at(300))
	notes.AddFirstFailure(&reports[0])
	failovers, _ := Failovers(upSince(200), d, notes, at(300))
	reports = append(reports, failovers...)

	if len(reports) != 3 || lookups != 3 {
		t.Fatalf("got %d reports from %d lookups, want 3 of each", len(reports), lookups)
	}
	for _, v := range reports {
		if want := began[v.Targets[0]]; v.At.First != want {
			t.Errorf("%v failed at %s, want %s", v.Targets, formatTime(v.At.First), formatTime(want))
		}
	}
}
