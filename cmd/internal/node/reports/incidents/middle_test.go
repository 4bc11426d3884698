package incidents

import (
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestTimelineOfOnlyOperatorsIsShortened(t *testing.T) {
	var list []api.IncidentEvent
	for i := range int64(2 * maxEvents) {
		list = append(list, event(i*second, "operator", "anna retried a step"))
	}

	short := withoutMiddle(list)
	if len(short) != maxEvents || short[maxEvents/2].Kind != "omitted" {
		t.Errorf("got %d events, want %d with a note in the middle", len(short), maxEvents)
	}
}
