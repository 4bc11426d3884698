package snapshot

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// withEndpoints returns a copy of s in which the pool own0 has other endpoints, and no monitor.
func withEndpoints(s *policy.State, endpoints ...policy.Endpoint) *policy.State {
	next := s.Clone()
	o, _ := next.Pools.Get("own0")
	o.Spec.Endpoints, o.Spec.Monitor = endpoints, ""
	next.Pools.Set("own0", o)
	return next
}

func TestAnswersWarnings(t *testing.T) {
	weighted := func(weights ...int) (list []policy.Endpoint) {
		for i, weight := range weights {
			list = append(list, policy.Endpoint{Name: fmt.Sprint("e", i), Address: netip.AddrFrom4([4]byte{192, 0, 2, byte(i)}), Weight: &weight})
		}
		return list
	}

	for _, c := range []struct {
		answers int
		weights []int
		want    string
	}{
		{2, []int{3, 1}, "gets about 50% of its clients, not the 75%"},
		{2, []int{1, 1}, ""},
		{2, []int{2, 1, 1}, ""},
		{1, []int{3, 1}, ""},
		{28, slices.Repeat([]int{1}, 28), ""},
		{31, slices.Repeat([]int{1}, 31), "without EDNS"},
	} {
		s := withEndpoints(movesState(func(svc *policy.Service) { svc.Answers = c.answers }), weighted(c.weights...)...)
		got := slices.DeleteFunc(mustCompile(t, nil, s).Warnings(), func(text string) bool {
			return !strings.Contains(text, "answers:") && !strings.Contains(text, "EDNS")
		})

		if (c.want == "") != (len(got) == 0) || !strings.Contains(strings.Join(got, ""), c.want) {
			t.Errorf("%d answers from the weights %v: got %q, want %q", c.answers, c.weights, got, c.want)
		}
	}
}
