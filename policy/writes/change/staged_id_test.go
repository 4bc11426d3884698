package change

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// JSON replaces bytes that are not UTF-8, so only binary bodies can bring them into the state.
func TestBytesThatAreNotTextSurviveARestart(t *testing.T) {
	cl := startCluster(t)
	cl.reject(apierr.Invalid, "not UTF-8", StageChunk{ID: "\x95"})
	for _, c := range "\x00\x01 .@*\x7f\u0095" {
		apex := dnszone.Name([]byte{1, byte(c), 0}).String()
		cl.accept(Batch{[]Part{{Body: PutZone{zone(t, apex, `\255.`+apex+" TXT")}}}})
		roundTrip(t, cl.s)
	}
}
