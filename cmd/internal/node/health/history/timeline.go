package history

import "time"

// Point is a check's history over one step.
type Point struct {
	At time.Time // when the step began
	Cell
}

// Step returns the step to pass to Read for a range of the given length that starts ago before now. The step is at
// least want, a multiple of the stored resolution, and long enough to fit the range into MaxPoints.
func Step(ago, length, want time.Duration) time.Duration {
	r := ringFor(ago, want)
	step := max(want, (length+MaxPoints-1)/MaxPoints, r.resolution)
	return (step + r.resolution - 1) / r.resolution * r.resolution
}

// ringFor returns the coarsest ring that is fine enough for step, among those that reach back far enough.
func ringFor(ago, step time.Duration) *ring { return &rings[levelFor(ago, step)] }

// levelFor is like ringFor, but returns the ring's index.
func levelFor(ago, step time.Duration) int {
	level := 0
	for level < len(rings)-1 && rings[level].span() < ago+rings[level].resolution {
		level++
	}
	for level < len(rings)-1 && rings[level+1].resolution <= step {
		level++
	}
	return level
}

// Read returns a check's history between from and to, with one point per step. The step should come from Step. Steps
// without data are omitted.
func (s *Store) Read(check string, now, from, to time.Time, step time.Duration) ([]Point, error) {
	level := levelFor(now.Sub(from), step)
	r := &rings[level]
	first, last := r.slot(from), r.slot(to)
	if oldest := r.slot(now) - r.slots + 1; first < oldest {
		first = oldest
	}

	s.mu.Lock()
	at, ok := s.locations[check]
	var cells []Cell
	var err error
	if ok && first <= last {
		cells, err = s.pages[at.page].read(level, at.col, first, last)
	}
	s.mu.Unlock()

	if err != nil {
		return nil, err
	}

	var list []Point
	var m cellMerger
	flush := func(begin int64) {
		if c := m.result(); c != (Cell{}) {
			list = append(list, Point{time.Unix(0, begin).UTC(), c})
		}
		m = cellMerger{}
	}

	bucket := int64(0)
	for i, c := range cells {
		b := floorDiv((first+int64(i))*int64(r.resolution), int64(step))
		if i > 0 && b != bucket {
			flush(bucket * int64(step))
		}
		bucket = b
		m.add(c)
	}

	if len(cells) > 0 {
		flush(bucket * int64(step))
	}
	return list, nil
}
