package zonecmd

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestLastStepOfARolloverIsShown(t *testing.T) {
	var out strings.Builder
	printSigningState(&out, api.Dnssec{Zone: "example.com", State: "rolling", Step: "remove-keys"})
	if !strings.Contains(out.String(), "Step: remove-keys") {
		t.Errorf("the status of a rollover lacks \"Step: remove-keys\":\n%s", &out)
	}
}
