package leader

import (
	"context"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/upgrade"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// The receivers get as much notice of an automatic rise as UpgradeTimer.Delay, within these bounds.
const (
	minNotice = 10 * time.Second
	maxNotice = time.Hour
)

// maxPostponement is how many periods of notice a rise can be overdue, if services keep joining the list.
const maxPostponement = 6

// An announcer is what a leader knows of the announcements of a feature level.
type announcer struct {
	told map[string]bool // the services that have been announced; nil until the first preview

	previewed uint64        // the revision of the latest preview
	next      int64         // the state's clock before which no further preview is worth its time or its notice
	pause     time.Duration // after an announcement; it doubles, so that a busy configuration causes few notices

	awaited   uint64 // the index of the announcement that was last seen undelivered
	awaitedAt int64  // the state's clock at that time
}

// announceLevel tells the receivers of the services whose answers a level will change, and reports whether they have had
// enough notice. in is the time until the rise is due.
func (d *Duties) announceLevel(ctx context.Context, s *policy.State, level int, in time.Duration) bool {
	if s.Receivers.Len() == 0 {
		return true
	}

	a, now, notice := &d.announcer, d.Clock(), d.Upgrade.notice()
	last := d.Upgrade.lastAnnouncement()

	// The wait for a receiver that is down ends after one period of notice.
	heard := last.Clock
	if !last.Delivered(s) {
		a.awaited, a.awaitedAt = last.Index, now
	}
	if a.awaited == last.Index {
		heard = min(a.awaitedAt, last.Clock+int64(notice))
	}

	ready := in == 0 && (last.Index == 0 || now >= heard+int64(notice))
	edited := a.told == nil || a.previewed != s.Revision
	if !ready && (!edited || now < a.next) {
		return false
	}

	overdue := d.Upgrade.overdue(time.Now()) > maxPostponement*notice
	untold, err := d.untoldServices(s, level, last)
	a.previewed, a.next = s.Revision, now+max(int64(time.Second), 10*(d.Clock()-now))
	if err != nil {
		d.Log.Error("cannot list the services whose answers the next feature level changes", "error", err)
		return overdue
	}
	if len(untold) == 0 {
		return ready
	}

	if ready && overdue && last.Index != 0 {
		d.Log.Warn("no longer waiting to announce the services that keep being added before the feature level rises", "services", len(untold))
		return true
	}

	announcement := upgrade.Announcement{Level: level, Clock: d.Clock(), Revision: s.Revision}
	if err := d.commitChange(ctx, announcement.Change(d.Actor)); err != nil {
		a.told = nil // it may have been committed all the same
		return false
	}

	for _, id := range untold {
		a.told[id] = true
	}
	a.pause = max(minNotice, 2*a.pause)
	a.next = max(a.next, now+int64(a.pause))
	return false
}

// untoldServices returns the services whose answers a level will change, and that have not been announced. A new leader
// takes those of the last announcement from the configuration at that time.
func (d *Duties) untoldServices(s *policy.State, level int, last upgrade.Announcement) ([]string, error) {
	a := &d.announcer
	if a.told == nil {
		a.told = map[string]bool{}
		if past, err := change.AtRevision(s, last.Revision); last.Index != 0 && err == nil {
			told, _ := d.changedServices(past, level) // at worst, they are announced again
			for _, id := range told {
				a.told[id] = true
			}
		}
	}

	ids, err := d.changedServices(s, level)
	return slices.DeleteFunc(ids, func(id string) bool { return a.told[id] }), err
}

// changedServices returns the IDs of the services whose answers a level would change.
func (d *Duties) changedServices(s *policy.State, level int) (ids []string, err error) {
	var served *snapshot.Snapshot
	if d.Published != nil {
		served = d.Published()
	}

	services, err := upgrade.Preview(served, s, level)
	for _, svc := range services {
		ids = append(ids, svc.ID)
	}
	return ids, err
}
