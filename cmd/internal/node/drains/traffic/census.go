package traffic

import (
	"bytes"
	"compress/gzip"
	"encoding/gob"
	"errors"
	"io"
	"sync"
	"time"
	"unique"

	"github.com/meridian-gtm/meridian/policy/answers/capacity"
)

// A census holds one node's counts and peak loads.
type census struct {
	mu                sync.Mutex
	requests, queries hourlyCounter
	peaks             peaks
}

// at locks the census for use at the time now. The caller must unlock it.
func (c *census) at(now time.Time) *census {
	c.mu.Lock()
	if c.peaks == nil {
		c.peaks = peaks{}
	}
	if hourOf(now) != c.queries.hour {
		c.peaks.expire(now)
	}

	c.requests.advance(hourOf(now))
	c.queries.advance(hourOf(now))
	return c
}

// censusRecord is the encoded form of a census, on disk and between nodes.
type censusRecord struct {
	Requests, Queries map[int64]columns // by hour; a summary has only the hour 0
	Peaks             []capacity.Peak
}

// columns holds rows by subject.
type columns map[string]*column

// column holds one subject's networks and their counts, as parallel slices.
type column struct {
	Networks []network
	Counts   []float32
}

// columnsOf groups rows by subject.
func columnsOf(rows []countRow) columns {
	all := columns{}
	for _, r := range rows {
		c := all[r.subject.Value()]
		if c == nil {
			c = new(column)
			all[r.subject.Value()] = c
		}
		c.Networks, c.Counts = append(c.Networks, r.network), append(c.Counts, float32(r.count))
	}
	return all
}

// rows is the inverse of columnsOf.
func (all columns) rows() (list []countRow) {
	for subject, c := range all {
		h := unique.Make(subject)
		for i := range min(len(c.Networks), len(c.Counts)) {
			list = append(list, countRow{countKey{h, c.Networks[i]}, float64(c.Counts[i])})
		}
	}
	return list
}

// summary returns the counts that stand for the present, or else those of the week with its peaks.
func (c *census) summary(now time.Time, week bool) *censusRecord {
	defer c.at(now).mu.Unlock()
	r := &censusRecord{Requests: map[int64]columns{0: columnsOf(c.requests.summary(week))}, Queries: map[int64]columns{0: columnsOf(c.queries.summary(week))}}
	if week {
		r.Peaks = c.peaks.list()
	}
	return r
}

// all returns everything that the census holds.
func (c *census) all(now time.Time) *censusRecord {
	defer c.at(now).mu.Unlock()

	hours := func(c *hourlyCounter) map[int64]columns {
		m := map[int64]columns{}
		for hour, rows := range c.past {
			m[hour] = columnsOf(rows)
		}

		if c.previous != nil {
			m[c.hour-1] = columnsOf(c.previous)
		}
		if len(c.open) > 0 {
			m[c.hour] = columnsOf(c.open.rows())
		}
		return m
	}
	return &censusRecord{hours(&c.requests), hours(&c.queries), c.peaks.list()}
}

// restore adds a saved record to the census.
func (c *census) restore(now time.Time, r *censusRecord) {
	defer c.at(now).mu.Unlock()

	for counter, hours := range map[*hourlyCounter]map[int64]columns{&c.requests: r.Requests, &c.queries: r.Queries} {
		for hour, saved := range hours {
			switch rows := saved.rows(); {
			case hour == counter.hour:
				counter.open.add(rows)
			case max(hour-counter.hour, counter.hour-hour) < keptHours:
				counter.past[hour] = thin(rows, maxHourRows)
				if hour == counter.hour-1 {
					counter.previous = thin(rows, maxFreshRows)
				}
			}
		}
		counter.pastSum = nil
	}

	for _, p := range r.Peaks {
		c.peaks.record(p)
	}
	c.peaks.expire(now)
}

// encode compresses a record. gzip's checksum exposes a damaged file.
func (r *censusRecord) encode() ([]byte, error) {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed) // the level is valid
	err := errors.Join(gob.NewEncoder(w).Encode(r), w.Close())
	return b.Bytes(), err
}

// maxRecordSize limits an uncompressed record.
const maxRecordSize = 256 << 20

// decodeCensus reads a record from gzipped gob data, decompressing at most maxRecordSize bytes.
func decodeCensus(data []byte) (*censusRecord, error) {
	z, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		data, err = io.ReadAll(io.LimitReader(z, maxRecordSize))
	}
	r := new(censusRecord)
	if err == nil {
		err = gob.NewDecoder(bytes.NewReader(data)).Decode(r)
	}
	return r, err
}
