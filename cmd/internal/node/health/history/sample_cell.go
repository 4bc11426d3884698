package history

import (
	"encoding/binary"
	"math"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// Cell summarizes a check's verdict and samples over one time slot.
type Cell struct {
	Judged  bool    // this node knew the check's verdict
	Unknown bool    // the verdict was unknown for some of the time
	Down    float64 // the fraction of the time that it was down

	Probed  bool          // this vantage took samples
	Latency time.Duration // mean of the successful samples; 0 if none succeeded
	Max     time.Duration
	Loss    float64 // the fraction of the samples that failed
}

const (
	cellSize      = 8
	lapModulus    = 1 << 12 // ring laps that a cell's tag distinguishes: 341 days for the 2-hour ring
	fractionSteps = 250     // resolution of a stored fraction
)

// The flags of an encoded cell. A cell without any is empty.
const (
	flagJudged = 1 << iota
	flagUnknown
	flagProbed
)

// encode writes the cell into cellSize bytes, tagged with its ring's lap number.
func (c Cell) encode(to []byte, lap int64) {
	flags := uint16(0)
	if c.Judged {
		flags |= flagJudged
	}
	if c.Unknown {
		flags |= flagUnknown
	}
	if c.Probed {
		flags |= flagProbed
	}

	binary.LittleEndian.PutUint16(to, encodeLatency(c.Latency))
	binary.LittleEndian.PutUint16(to[2:], encodeLatency(c.Max))
	to[4] = byte(math.Round(c.Loss * fractionSteps))
	to[5] = byte(math.Round(c.Down * fractionSteps))
	binary.LittleEndian.PutUint16(to[6:], uint16(lap%lapModulus)<<4|flags)
}

// decodeCell parses an encoded cell. It returns the zero Cell if that is empty, invalid or from another lap.
func decodeCell(from []byte, lap int64) (c Cell) {
	tag := binary.LittleEndian.Uint16(from[6:])
	if tag>>4 != uint16(lap%lapModulus) || from[4] > fractionSteps || from[5] > fractionSteps {
		return c
	}

	c.Judged = tag&flagJudged != 0
	c.Unknown = tag&flagUnknown != 0
	c.Probed = tag&flagProbed != 0
	c.Latency = decodeLatency(binary.LittleEndian.Uint16(from))
	c.Max = decodeLatency(binary.LittleEndian.Uint16(from[2:]))
	c.Loss, c.Down = float64(from[4])/fractionSteps, float64(from[5])/fractionSteps
	return c
}

// encodeLatency maps a duration of up to 35 minutes to 16 bits on a logarithmic scale, to within 0.04 %.
func encodeLatency(d time.Duration) uint16 {
	return uint16(min(math.Round(2048*math.Log2(1+max(0, float64(d)/1000))), math.MaxUint16))
}

// decodeLatency converts a stored latency, which is on a logarithmic scale, to a duration.
func decodeLatency(v uint16) time.Duration {
	return time.Duration(math.Round((math.Exp2(float64(v)/2048) - 1) * 1000))
}

// Status returns the worst verdict during the cell's time.
func (c Cell) Status() policy.Status {
	switch {
	case c.Down > 0:
		return policy.Down
	case c.Unknown || !c.Judged:
		return policy.Unknown
	}
	return policy.Up
}

// cellMerger averages cells of equal duration. Cells without a verdict or samples do not affect the corresponding
// averages.
type cellMerger struct {
	cell                    Cell
	judged, probed, latency int
	sum                     time.Duration
}

// add includes c in the merged cell.
func (m *cellMerger) add(c Cell) {
	if c.Judged {
		m.judged++
		m.cell.Judged, m.cell.Unknown = true, m.cell.Unknown || c.Unknown
		m.cell.Down += c.Down
	}

	if c.Probed {
		m.probed++
		m.cell.Probed = true
		m.cell.Loss += c.Loss
		m.cell.Max = max(m.cell.Max, c.Max)
		if c.Latency > 0 {
			m.latency++
			m.sum += c.Latency
		}
	}
}

// result returns the merged cell, in which downtime, loss and latency are averages.
func (m *cellMerger) result() Cell {
	c := m.cell
	if m.judged > 0 {
		c.Down /= float64(m.judged)
	}
	if m.probed > 0 {
		c.Loss /= float64(m.probed)
	}
	if m.latency > 0 {
		c.Latency = m.sum / time.Duration(m.latency)
	}

	return c
}
