package clustercmd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestLongUpgradePreviewIsShortened(t *testing.T) {
	preview := api.UpgradePreview{Level: 21}
	for i := range 10_000 {
		preview.Services = append(preview.Services, api.UpgradedService{
			Service: fmt.Sprintf("s%d.example.com", i), Changes: []api.UpgradeChange{{Text: fmt.Sprint("change ", i%100), Keep: "ttl: 60"}},
		})
	}

	var b strings.Builder
	printUpgradedServices(&b, preview)

	out := b.String()
	if strings.Count(out, "\n") > 70 || !strings.Contains(out, "set ttl: 60") || !strings.Contains(out, "-o json") {
		t.Errorf("want at most 70 lines, with the remedy and the way to the whole list:\n%s", out)
	}
}
