package sidecar

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/logfeed"
	"github.com/meridian-gtm/meridian/web/api"
)

// floorPeriod is how far back a load counts towards the floor. A loss of lines is noticed only some time after it began.
const floorPeriod = time.Minute

// A pastLoad is a load that was reported.
type pastLoad struct {
	at   time.Time
	rate float64
}

// A loadFloor keeps a log that loses lines from lowering the load.
type loadFloor []pastLoad

// apply returns the load for a rate. While lines are lost, that is at least the highest since shortly before the loss.
func (f *loadFloor) apply(rate float64, losing bool, now time.Time) float64 {
	*f = append(*f, pastLoad{now, rate})
	if !losing {
		*f = slices.DeleteFunc(*f, func(l pastLoad) bool { return now.Sub(l.at) > floorPeriod })
		return rate
	}

	highest := (*f)[0]
	for _, l := range *f {
		if l.rate >= highest.rate {
			highest = l
		}
	}

	*f = loadFloor{highest}
	return highest.rate
}

// loads returns the rate of each feed, or nil unless all are measured.
func (s *Sidecar) loads() (list []api.SidecarLoad) {
	if !s.cfg.Load {
		return nil
	}
	if s.floors == nil {
		s.floors = map[*logfeed.Feed]loadFloor{}
	}

	for _, f := range s.feeds {
		rate, measured := f.Rate(time.Now())
		if !measured {
			return nil
		}

		floor := s.floors[f]
		list = append(list, api.SidecarLoad{Service: f.Service, Rate: new(floor.apply(rate, f.LosesLines(), time.Now()))})
		s.floors[f] = floor
	}
	return list
}
