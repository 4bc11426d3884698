package safety

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// allServices names the subject of a rule that measures the pools of all services as one.
const allServices = "all services together"

// poolsInUse returns the pools of all services. It repeats those that several use.
func (s stateView) poolsInUse() (pools []string) {
	for _, o := range s.Services.Refs {
		pools = slices.AppendSeq(pools, s.PoolsOf(&o.Spec))
	}
	return pools
}

// atLeastMeasures returns a measure for each minimum that is set in want, given what is left undrained. subject names the
// measured services in messages.
func atLeastMeasures(want *policy.AtLeast, left steer.Coverage, subject string, svc *policy.Service) (list []measure) {
	for _, count := range placeCounts(want, left) {
		if count.want <= 0 {
			continue
		}

		m := count.measure(subject, svc)
		if m.headroom == 0 { // only a limit that is reached needs its texts
			m.text, m.finding = count.describeUndrained(subject)
		}
		list = append(list, m)
	}

	if want.Capacity > 0 {
		by := message.Sprintf("measured by endpoint weights, because some pools or regions have no capacity set")
		if left.Declared {
			by = message.Sprintf("measured by the capacity of its pools and regions")
		}

		m := capacityMeasure(want, left, subject, svc)
		m.text = message.Sprintf("requires %v of the capacity of %s to stay undrained; %.4g%% would be left, %s",
			want.Capacity, subject, left.Capacity, by)
		m.finding = fmt.Sprintf("requires %v of the capacity of %s to stay undrained, and has %.4g%%, %s",
			want.Capacity, subject, left.Capacity, by)
		list = append(list, m)
	}
	return list
}

// A placeCount compares the regions or providers that are left with the number that a rule requires.
type placeCount struct {
	kind        string // "region" or "provider"
	preposition string // an endpoint is "in" a region, and "at" a provider
	want        int    // 0 if the rule does not count this kind
	left        []string
}

// placeCounts returns the counts of the regions and of the providers.
func placeCounts(want *policy.AtLeast, left steer.Coverage) [2]placeCount {
	return [2]placeCount{
		{kind: policy.TargetRegion, preposition: "in", want: want.Regions, left: left.Regions},
		{kind: policy.TargetProvider, preposition: "at", want: want.Providers, left: left.Providers},
	}
}

// measure returns the count as a measure without texts.
func (c placeCount) measure(subject string, svc *policy.Service) measure {
	return measure{
		key:       c.kind + " " + subject,
		shortfall: float64(max(0, c.want-len(c.left))),
		headroom:  float64(max(0, len(c.left)-c.want)),
		service:   svc,
	}
}

// describeUndrained returns the texts of a measure that counts undrained places.
func (c placeCount) describeUndrained(subject string) (text message.Text, finding string) {
	n, names := len(c.left), summarize(c.left)
	if c.want == 1 {
		text = message.Sprintf("requires 1 undrained %s for %s; %d would be left (%s)", c.kind, subject, n, names)
		return text, fmt.Sprintf("requires 1 undrained %s for %s, and has %s", c.kind, subject, countAndList(c.left))
	}

	text = message.Sprintf("requires %d undrained %ss for %s; %d would be left (%s)", c.want, c.kind, subject, n, names)
	return text, fmt.Sprintf("requires %d undrained %ss for %s, and has %s", c.want, c.kind, subject, countAndList(c.left))
}

// capacityMeasure compares the share of the capacity that is left with the one that a rule requires. It sets no texts.
func capacityMeasure(want *policy.AtLeast, left steer.Coverage, subject string, svc *policy.Service) measure {
	shortfall := float64(want.Capacity) - left.Capacity
	if shortfall < 1e-6 { // a rounding error does not break a rule
		shortfall = 0
	}

	return measure{
		key:       "capacity " + subject,
		shortfall: shortfall,
		headroom:  max(0, left.Capacity-float64(want.Capacity)),
		service:   svc,
	}
}

// countAndList formats a list as "2 (a, b)", or as "none".
func countAndList(list []string) string {
	if len(list) == 0 {
		return "none"
	}
	return fmt.Sprintf("%d (%s)", len(list), summarize(list))
}
