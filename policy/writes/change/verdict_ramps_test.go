package change

import (
	"fmt"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// reboot drains a server, and switches it off and on again. It returns the shares of the servers while it was off.
func (tm *team) reboot(server int) string {
	tm.t.Helper()
	id := tm.drain(fmt.Sprint("address/192.0.2.", server))
	tm.power(false, server)
	during := tm.percentages()

	tm.power(true, server)
	tm.accept(DeleteControl{ID: id})
	return during
}

func (tm *team) percentages() string { return fmt.Sprint(tm.shares("www", policy.IPv4)) }

func TestRampsHoldClientsWhereTheyWent(t *testing.T) {
	const second = "{name: s2, address: 192.0.2.2}"
	doc := edited(t, teamDocument, "tcp: {port: 80}", "tcp: {port: 80}, ramp: 1h")
	rollAll := func(tm *team) string {
		tm.reboot(1)
		return tm.reboot(2) + tm.percentages()
	}

	for _, c := range []struct {
		name  string
		level int
		edit  []string
		story func(*team) string
		want  string
	}{
		{"a rolling reboot", feature.PoolRamps, nil, rollAll, "map[1:100]map[1:95 2:5]"},
		{"a rolling reboot below the level", feature.PoolRamps - 1, nil, rollAll, "map[1:10 9:90]map[1:5 2:5 9:90]"},
		{"with a reserve", feature.PoolRamps, []string{second, second + ", {name: s3, address: 192.0.2.3, weight: 0}"}, rollAll, "map[1:100]map[1:95 2:5]"},
		{"of a server and its reserve", feature.PoolRamps, []string{second, "{name: s2, address: 192.0.2.2, weight: 0}"}, rollAll, "map[1:100]map[1:100]"},
		{
			"with minAvailable", feature.PoolRamps, []string{second + "]", second + ", {name: s3, address: 192.0.2.3}], minAvailable: 2"},
			rollAll, "map[1:50 3:50]map[1:48 2:3 3:48]",
		},
		{
			"beside other pools", feature.PoolRamps, []string{"failover", "weighted"},
			rollAll, "map[1:50 9:50]map[1:48 2:3 9:50]",
		},
		{"a failure during a ramp", feature.PoolRamps, nil, func(tm *team) string {
			tm.reboot(1)
			tm.power(false, 2)
			return tm.percentages()
		}, "map[1:100]"},
		{"a step during a ramp", feature.PoolRamps, nil, func(tm *team) string {
			tm.reboot(1)
			tm.accept(PutControl{Target: "endpoint/main/s2", Action: policy.Share, Share: new(50)})
			return tm.percentages()
		}, "map[1:55 2:45]"},
		{"a whole pool recovers, server by server", feature.PoolRamps, nil, func(tm *team) string {
			tm.power(false, 1, 2)
			tm.power(true, 1)
			tm.power(true, 2)
			both := tm.percentages()
			tm.power(false, 1)
			return both + tm.percentages()
		}, "map[1:5 2:5 9:90]map[2:10 9:90]"},
		{"a drained region is rebooted", feature.PoolRamps, nil, func(tm *team) string {
			id := tm.drain("region/us")
			tm.reboot(1)
			tm.reboot(2)
			tm.accept(DeleteControl{ID: id})
			return tm.percentages()
		}, "map[1:5 2:5 9:90]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			mustEqual(t, "the division of the clients", c.story(newTeam(t, c.level, edited(t, doc, c.edit...))), c.want)
		})
	}
}
