package traffic

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// worstPair returns the highest sum of the loads of us and eu.
func worstPair(all peaks) (worst float64) {
	for _, p := range all.list() {
		worst = max(worst, p.Loads["region/us"]+p.Loads["region/eu"])
	}
	return worst
}

func TestPeaksNeverImprove(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	all, worst := peaks{}, 0.0
	for second := range int64(3600) {
		loads := capacity.Loads{"region/us": r.Float64(), "region/eu": r.Float64(), "region/ap": 1000 * r.Float64()}
		worst = max(worst, loads["region/us"]+loads["region/eu"])
		all.record(capacity.Peak{At: time.Unix(second, 0), Loads: loads})
		if got := worstPair(all); got < worst || len(all[0]) > maxMoments {
			t.Fatalf("after %d s, %d moments show %v of %v", second, len(all[0]), got, worst)
		}
	}
}

func TestPeaksCountMovedClientsOnce(t *testing.T) {
	r, all := rand.New(rand.NewPCG(1, 1)), peaks{}
	for second := range int64(3600) {
		us := 600 * float64(second/900%2) // it is out for half of the hour
		all.record(capacity.Peak{At: time.Unix(second, 0), Loads: capacity.Loads{"region/us": us * (1 + r.Float64()/20), "region/eu": (1000 - us) * (1 + r.Float64()/20)}})
	}

	if got := worstPair(all); got > 1050 {
		t.Errorf("the peak is %v", got)
	}
}

func TestRetractedPeaksAreDropped(t *testing.T) {
	all := peaks{}
	for hour, us := range []float64{600, 60000, 7000} {
		all.record(capacity.Peak{At: time.Unix(3600*int64(hour), 0), Loads: capacity.Loads{"region/us": us}})
	}

	s := policy.NewState()
	s.Retractions.Set("r", feed.Retraction{Target: "region/us", Above: 5000, At: int64(10 * time.Minute)})
	all.retract(s, 80*time.Minute)
	if got := worstPair(all); got != 7000 || len(all.list()) != 2 {
		t.Errorf("the peaks are %v", all.list())
	}
}
