package setup

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy"
)

func TestAdviceOnVotersWaitsForTheThird(t *testing.T) {
	for regions, want := range map[string]bool{"us eu": false, "us us": false, "us eu ap": false, "us us eu": true, "us us eu eu": true} {
		var members []policy.Member
		for region := range strings.FieldsSeq(regions) {
			members = append(members, policy.Member{Region: region})
		}

		var out strings.Builder
		m := &machine{cmd: &cobra.Command{}}
		m.cmd.SetErr(&out)
		m.adviseOnVoters(members)

		if got := out.Len() > 0; got != want {
			t.Errorf("with voters in %s, it says %q, want a note: %t", regions, &out, want)
		}
	}
}
