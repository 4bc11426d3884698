package snapshot

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/document"
)

func TestIdleWeightWarnings(t *testing.T) {
	const objects = `
regions: [{name: eu, place: {iata: FRA}}, {name: us, place: {iata: IAD}}]
pools:
  - {name: eu, region: eu, endpoints: [{name: a, address: 192.0.2.1}]}
  - {name: eu2, region: eu, endpoints: [{name: a, address: 192.0.2.2}]}
  - {name: us, region: us, endpoints: [{name: a, address: 192.0.2.3}]}
  - {name: zero, region: us, endpoints: [{name: a, address: 192.0.2.4, weight: 0}]}
services:
  - name: www.example.com
    steer: `

	for tree, want := range map[string]string{
		"{nearest: [{pool: eu}, {pool: us, weight: 0}]}":                                         "weight of nearest[1].pool us (0) has",
		"{nearest: [{pool: eu}, {pool: zero, weight: 0}]}":                                       "weight of nearest[1].pool zero (0) has",
		"{latency: [{pool: eu, weight: 90}, {pool: us, weight: 10}]}":                            "pool eu (90) and of latency[1].pool us (10)",
		"{nearest: [{pool: eu, weight: 3}, {pool: eu2}, {pool: us, weight: 5}]}":                 "weight of nearest[2].pool us (5) has",
		"{pool: eu2, lastResort: {nearest: [{pool: eu, weight: 2}, {pool: us}]}}":                "pool eu (2)",
		"{weighted: [{pool: eu}, {pool: zero}]}":                                                 "pool zero gets clients",
		"{failover: [{pool: zero}, {pool: eu}]}":                                                 "pool zero gets clients",
		"{nearest: [{pool: eu, weight: 100}, {pool: us, weight: 100}]}":                          "",
		"{nearest: [{pool: eu}, {pool: eu2, weight: 0}, {pool: us}]}":                            "",
		"{nearest: [{pool: eu}, {pool: us, weight: 0, place: {iata: FRA}}]}":                     "",
		"{weighted: [{pool: eu, weight: 9}, {pool: us}, {pool: zero, weight: 0}]}":               "",
		"{failover: [{pool: eu}, {nearest: [{pool: eu2, weight: 0}, {pool: zero, weight: 0}]}]}": "",
		"{pool: zero}": "",
	} {
		c, err := document.Decode([]byte(objects+tree), "")
		if err != nil {
			t.Fatal(err)
		}

		s := policy.NewState()
		for _, kind := range policy.ObjectKinds {
			for name, object := range kind.In(c) {
				kind.Set(s, name, object, 1)
			}
		}

		got := slices.DeleteFunc(mustCompile(t, nil, s).Warnings(), func(text string) bool { return !strings.Contains(text, "has no effect") })
		if len(got) != min(len(want), 1) || !strings.Contains(strings.Join(got, ""), want) {
			t.Errorf("%s: got %q, want %q", tree, got, want)
		}
	}
}
