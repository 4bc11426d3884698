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

// newAnnouncement returns the leader's latest announcement of the next feature level, and whether that needs a notice. If
// so, no receiver's progress passes it until startPreview has added the notice.
func (n *Notifier) newAnnouncement(s *policy.State) (a upgrade.Announcement, ok bool) {
	if s.Feature >= feature.Latest {
		return a, false
	}

	a = upgrade.LastAnnouncement(s, feature.Latest)
	if a.Index == n.announced {
		return a, false
	}

	n.announced = a.Index
	if a.Delivered(s) {
		return a, false
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	n.previewing = append(n.previewing, a.Index)
	return a, true
}

// startPreview adds the notice for an announcement in the background, after those for earlier ones. A preview can take
// seconds, for which no page must wait. The notice has the announcement's index, so a later leader sends it only to the
// receivers that still lack it.
func (n *Notifier) startPreview(s *policy.State, a upgrade.Announcement) {
	snap, err := n.cfg.Compile(s)
	earlier, done := n.previewed, make(chan struct{})
	n.previewed = done

	go func() {
		defer close(done)
		if earlier != nil {
			<-earlier
		}

		var services []upgrade.Service
		if err == nil {
			services, err = upgrade.Preview(snap, s, a.Level)
		}
		if err != nil {
			n.cfg.Log.Error("cannot list the services whose answers the next feature level changes", "error", err)
		}

		v := stampNotice(s, upgradeNotice(s, a.Level, services), a.Clock)
		v.Index = a.Index

		n.mu.Lock()
		defer n.mu.Unlock()
		n.appendLocked([]notification.Notice{v})
		n.previewing = n.previewing[1:]
	}()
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
