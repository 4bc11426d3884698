package policy

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Opinion is one vantage's conclusion about a check, after applying the rise and fall counts. It holds no text, so its
// size is constant. The zero Opinion means no opinion.
type Opinion struct {
	Key     uint64 // Check.Key, which identifies the check and its revision
	Status  Status
	Against uint8         // consecutive samples that contradict Status, at most 255
	Cause   monitor.Cause // of the last failure, until the check is healthy again
	Detail  uint16        // of the cause
	Latency uint32        // of the last success, in microseconds; capped at math.MaxUint32

	Failures FailureOpinion
	Lookup   ProbeLookup // of the last probe

	Roles    bool              // the monitor observes database roles
	Standing ReplicationStatus // with Roles: from the last sample
	Lag      units.Duration    // replication lag of a replica, or LagUnknown
}

// Took returns Latency as a duration.
func (o *Opinion) Took() units.Duration { return units.Duration(o.Latency) * 1000 }

// Micros converts a duration to microseconds for Opinion.Latency, clamped to the range of a uint32.
func Micros(d units.Duration) uint32 { return uint32(min(max(0, d/1000), math.MaxUint32)) }

// Report holds all opinions of one vantage. It has an entry for every check, healthy or not, so that its size does not
// grow with the number of failures.
type Report struct {
	Vantage    string // member ID
	Boot       uint64 // random ID of the sending process
	Seq        uint64 // increases with each report of that process
	Abstaining bool
	Opinions   []Opinion // sorted by check ID, but receivers must not rely on that

	// These say which parts of the opinions are encoded. Release 0.9.0 leaves some out at a low feature level.
	Roles    bool // replication statuses
	Failures bool // failure rates
	Lookups  bool
}

// MaxOpinions is the maximum number of opinions in a report. That many fit in one call between nodes (16 MiB).
const MaxOpinions = 900_000

// MaxReplicationStatuses is the maximum number of replication statuses in a report. Further opinions are sent without one.
const MaxReplicationStatuses = 50_000

// maxFailureOpinions is the most opinions with which a report has room for failure rates.
const maxFailureOpinions = 700_000

// The format version, which is the first byte of an encoded report. A node rejects a version that it does not know, and
// counts the sender as silent.
const (
	reportVersion = 1
	reportRoles   = 2 // adds the replication statuses at the end
)

// Sizes and flags of an encoded report. Numbers are little-endian, and sizes are in bytes.
//
// The header is: version 1, flags 1, length of the vantage 1, vantage, boot 8, seq 8, number of opinions 4. Each
// opinion follows as: key 8, status 1, against 1, cause 1, detail 2, latency 4. With flagFailures, each opinion then
// has: vote 1, rate 1, pool's rate 1. In version 2, each opinion whose monitor observes roles then has, whatever its
// status: its index 4, role 1, flags 1, lag in milliseconds 4, term 8, cluster 8. With flagLookups, the lookups come
// between the header and the opinions.
const (
	reportHeaderSize = 3 + 8 + 8 + 4
	opinionSize      = 17
	replicationSize  = 26
	failuresSize     = 3
	flagAbstains     = 1
	flagFailures     = 2
	flagLookups      = 4

	flagDecided      = 1
	flagLagging      = 2
	flagHidden       = 4
	flagRouter       = 8
	flagMultiPrimary = 16
	flagAssumed      = 32
	flagDonor        = 64
)

// roleNumbers lists the roles, indexed by their number in an encoded report.
var roleNumbers = []string{"", monitor.RolePrimary, monitor.RoleReplica}

// AppendBinary appends the encoded report to b. It fails if the report exceeds a limit.
func (r *Report) AppendBinary(b []byte) ([]byte, error) {
	if len(r.Vantage) > math.MaxUint8 {
		return nil, apierr.Errorf(apierr.Invalid, "the ID of the probing node has %d bytes; a health report allows %d", len(r.Vantage), math.MaxUint8)
	}
	if len(r.Opinions) > MaxOpinions {
		return nil, apierr.Errorf(apierr.Invalid, "a health report has results for %d checks, but one report can hold at most %d; monitor fewer endpoints", len(r.Opinions), MaxOpinions)
	}

	flags := byte(0)
	if r.Abstaining {
		flags |= flagAbstains
	}
	if r.Failures && len(r.Opinions) <= maxFailureOpinions {
		flags |= flagFailures
	}
	if r.Lookups && len(r.Opinions) <= maxLookupOpinions {
		flags |= flagLookups
	}

	version := byte(reportVersion)
	if r.Roles {
		version = reportRoles
	}

	b = append(b, version, flags, byte(len(r.Vantage)))
	b = append(b, r.Vantage...)
	order := binary.LittleEndian
	b = order.AppendUint64(b, r.Boot)
	b = order.AppendUint64(b, r.Seq)
	b = order.AppendUint32(b, uint32(len(r.Opinions)))
	if flags&flagLookups != 0 {
		b = appendLookups(b, r.Opinions)
	}

	for i := range r.Opinions {
		o := &r.Opinions[i]
		b = order.AppendUint64(b, o.Key)
		b = append(b, byte(o.Status), o.Against, byte(o.Cause))
		b = order.AppendUint16(b, o.Detail)
		b = order.AppendUint32(b, o.Latency)
	}

	if flags&flagFailures != 0 {
		for i := range r.Opinions {
			f := &r.Opinions[i].Failures
			b = append(b, f.Byte(), f.Rate, f.PoolRate)
		}
	}

	if !r.Roles {
		return b, nil
	}

	reported := 0
	for i := range r.Opinions {
		if o := &r.Opinions[i]; o.Roles && reported < MaxReplicationStatuses {
			b = appendReplication(order.AppendUint32(b, uint32(i)), o)
			reported++
		}
	}
	return b, nil
}

// appendReplication appends the opinion's encoded replication status and lag to b.
func appendReplication(b []byte, o *Opinion) []byte {
	flags := byte(0)
	if o.Standing.Decided {
		flags |= flagDecided
	}
	if o.Standing.Lagging {
		flags |= flagLagging
	}
	if o.Standing.Hidden {
		flags |= flagHidden
	}
	if o.Standing.Router {
		flags |= flagRouter
	}
	if o.Standing.MultiPrimary {
		flags |= flagMultiPrimary
	}
	if o.Standing.Assumed {
		flags |= flagAssumed
	}
	if o.Standing.Donor {
		flags |= flagDonor
	}

	lag := uint32(math.MaxUint32)
	if o.Lag >= 0 {
		lag = uint32(min(o.Lag/1e6, math.MaxUint32-1))
	}

	b = append(b, byte(max(0, slices.Index(roleNumbers, o.Standing.Role))), flags)
	b = binary.LittleEndian.AppendUint32(b, lag)
	b = binary.LittleEndian.AppendUint64(b, o.Standing.Term)
	return binary.LittleEndian.AppendUint64(b, o.Standing.Cluster)
}

// readReplication decodes the output of appendReplication into o.
func readReplication(b []byte, o *Opinion) error {
	order := binary.LittleEndian
	if int(b[0]) >= len(roleNumbers) {
		return apierr.Errorf(apierr.Invalid, "a health report is malformed: it gives a database the unknown role %d, which is not the code for primary or replica; check that all nodes and agents run the same release", b[0])
	}

	o.Roles, o.Lag = true, LagUnknown
	o.Standing = ReplicationStatus{
		Role: roleNumbers[b[0]], Decided: b[1]&flagDecided != 0, Lagging: b[1]&flagLagging != 0, Term: order.Uint64(b[6:]), Cluster: order.Uint64(b[14:]),
		Hidden: b[1]&flagHidden != 0, Router: b[1]&flagRouter != 0, MultiPrimary: b[1]&flagMultiPrimary != 0, Assumed: b[1]&flagAssumed != 0,
		Donor: b[1]&flagDonor != 0,
	}

	if lag := order.Uint32(b[2:]); lag != math.MaxUint32 {
		o.Lag = units.Duration(lag) * 1e6
	}
	return nil
}

// MarshalBinary encodes the report.
func (r *Report) MarshalBinary() ([]byte, error) {
	n := reportHeaderSize + len(r.Vantage) + opinionSize*len(r.Opinions)
	if r.Failures {
		n += failuresSize * len(r.Opinions)
	}
	if r.Roles {
		n += replicationSize * min(len(r.Opinions), MaxReplicationStatuses)
	}
	if r.Lookups {
		n += 4 // their number, which is usually 0
	}
	return r.AppendBinary(make([]byte, 0, n))
}

// UnmarshalBinary decodes a report, whose length must match its header exactly. It keeps causes that this version does
// not know.
func (r *Report) UnmarshalBinary(b []byte) error {
	if len(b) == 0 {
		return apierr.Errorf(apierr.Invalid, "an empty report")
	}
	if b[0] != reportVersion && b[0] != reportRoles {
		return apierr.Errorf(apierr.Invalid, "a health report is in version %d of its format, but this node knows none beyond version %d: bring both nodes to the same release", b[0], reportRoles)
	}
	if len(b) < 3 || len(b) < reportHeaderSize+int(b[2]) {
		return apierr.Errorf(apierr.Invalid, "a health report of %d bytes is cut short; check that all nodes and agents run the same release", len(b))
	}
	if b[1]&^(flagAbstains|flagFailures|flagLookups) != 0 {
		return apierr.Errorf(apierr.Invalid, "a health report has unknown flags %#x; check that all nodes and agents run the same release", b[1])
	}

	whole, order := len(b), binary.LittleEndian
	body := b[3+int(b[2]):]
	got := Report{Vantage: string(b[3 : whole-len(body)]), Abstaining: b[1]&flagAbstains != 0, Roles: b[0] == reportRoles}
	got.Failures = b[1]&flagFailures != 0
	got.Lookups = b[1]&flagLookups != 0
	b = body
	got.Boot, got.Seq = order.Uint64(b), order.Uint64(b[8:])
	n := int(order.Uint32(b[16:]))
	b = b[20:]

	if n > MaxOpinions {
		return apierr.Errorf(apierr.Invalid, "a received health report has results for %d checks, but one report can hold at most %d; check that all nodes and agents run the same release", n, MaxOpinions)
	}

	var lookups []byte
	if got.Lookups {
		var err error
		if lookups, b, err = cutLookups(b); err != nil {
			return err
		}
	}

	roles := len(b) - n*opinionSize
	if got.Failures {
		roles -= n * failuresSize
	}
	if roles < 0 || (!got.Roles && roles != 0) || roles%replicationSize != 0 || roles/replicationSize > min(n, MaxReplicationStatuses) {
		return apierr.Errorf(apierr.Invalid, "a health report of %d bytes does not hold the %d probe results that it announces; check that all nodes and agents run the same release", whole, n)
	}

	got.Opinions = make([]Opinion, n)
	for i := range got.Opinions {
		o := &got.Opinions[i]
		o.Key = order.Uint64(b)
		o.Status = Status(b[8])
		o.Against = b[9]
		o.Cause = monitor.Cause(b[10])
		o.Detail = order.Uint16(b[11:])
		o.Latency = order.Uint32(b[13:])
		if o.Status > Down {
			return apierr.Errorf(apierr.Invalid, "probe result %d of a health report has the unknown status %d; check that all nodes and agents run the same release", i, b[8])
		}
		b = b[opinionSize:]
	}

	if got.Failures {
		for i := range got.Opinions {
			got.Opinions[i].Failures = FailureOpinion{failureVoteOf(b[0]), min(b[1], 100), min(b[2], 100)}
			b = b[failuresSize:]
		}
	}

	for ; len(b) > 0; b = b[replicationSize:] {
		i := int(order.Uint32(b))
		if i >= n {
			return apierr.Errorf(apierr.Invalid, "a health report is malformed: it holds %[2]d probe results, but refers to a result at index %[1]d, past the end of that list; check that all nodes and agents run the same release", i, n)
		}
		if err := readReplication(b[4:], &got.Opinions[i]); err != nil {
			return err
		}
	}

	if err := readLookups(lookups, got.Opinions); err != nil {
		return err
	}

	*r = got
	return nil
}
