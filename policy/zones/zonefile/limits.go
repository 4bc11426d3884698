package zonefile

// Defaults for the fields of [Limits].
const (
	DefaultBytes     = 256 << 20
	DefaultRecords   = 2_000_000
	DefaultLineBytes = 64 << 10
	DefaultGenerate  = 65_536
)

// maxEntry limits the text of one record over all its lines, in bytes. The largest RDATA, written entirely as \DDD,
// takes half of it.
const maxEntry = 512 << 10

// maxProblems is the number of errors, and of warnings, that are listed. Further errors stop the parser.
const maxProblems = 100

// Limits bounds the input that [Parse] accepts, so that a hostile upload costs little. A field that is zero or negative
// means its default.
type Limits struct {
	Bytes     int64 // size of the file, and of the text made by $GENERATE; default 256 MiB
	Records   int   // records, duplicates included; default 2,000,000
	LineBytes int   // length of one line without its terminator; default 64 KiB
	Generate  int   // records made by all $GENERATE directives together; default 65,536

	// Tally, if set, counts records and generated text across all the files that are parsed with it.
	Tally *Tally

	stored bool // the records are already stored, so CheckContent does not apply
}

func (l Limits) withDefaults() Limits {
	if l.Bytes <= 0 {
		l.Bytes = DefaultBytes
	}
	if l.Records <= 0 {
		l.Records = DefaultRecords
	}
	if l.LineBytes <= 0 {
		l.LineBytes = DefaultLineBytes
	}
	if l.Generate <= 0 {
		l.Generate = DefaultGenerate
	}
	if l.Tally == nil {
		l.Tally = new(Tally)
	}

	return l
}
