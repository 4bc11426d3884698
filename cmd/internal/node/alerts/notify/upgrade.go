package notify

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	policymessage "github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/upgrade"
)

// upgradeAhead is the kind of notice that the feature level is about to change some answers.
const upgradeAhead = "upgrade"

// maxUpgradeNames is how many services the text of that notice names.
const maxUpgradeNames = 10

// observeAnnouncement adds the notice for the leader's latest announcement of the next feature level, if that is new. The
// notice has the announcement's index, so a later leader sends it only to the receivers that still lack it.
func (n *Notifier) observeAnnouncement(s *policy.State) {
	if s.Feature >= feature.Latest {
		return
	}

	a := upgrade.LastAnnouncement(s, feature.Latest)
	if a.Index == n.announced {
		return
	}

	n.announced = a.Index
	if a.Delivered(s) {
		return
	}

	services, err := n.previewUpgrade(s, a.Level)
	if err != nil {
		n.cfg.Log.Error("cannot list the services whose answers the next feature level changes", "error", err)
	}

	v := stampNotice(s, upgradeNotice(s, a.Level, services), a.Clock)
	v.Index = a.Index

	n.mu.Lock()
	defer n.mu.Unlock()
	n.appendLocked([]notification.Notice{v})
}

// previewUpgrade returns the services whose answers a level would change.
func (n *Notifier) previewUpgrade(s *policy.State, level int) ([]upgrade.Service, error) {
	snap, err := n.cfg.Compile(s)
	if err != nil {
		return nil, err
	}
	return upgrade.Preview(snap, s, level)
}

// upgradeNotice returns the notice that a level will change the answers of some services, which are missing if the
// preview failed. It names the most recently edited ones, because an earlier notice may have named the others.
func upgradeNotice(s *policy.State, level int, services []upgrade.Service) notification.Notice {
	v := notification.Notice{Event: "config", What: upgradeAhead, Severity: notification.Warning, Key: fmt.Sprint(upgradeAhead, "/", level)}
	for _, svc := range services {
		v.Services = append(v.Services, svc.ID)
	}

	newest := slices.Clone(v.Services)
	slices.SortStableFunc(newest, func(a, b string) int { return cmp.Compare(s.Services.Ref(b).Rev, s.Services.Ref(a).Rev) })

	v.Text = fmt.Sprintf("the cluster will rise to feature level %d by itself, which changes the answers of %s. "+
		"See what changes, and which settings keep the old behaviour: meridian cluster upgrade --dry-run. See when: meridian cluster status",
		level, cmp.Or(policymessage.List(newest, maxUpgradeNames), "some services"))
	return v
}
