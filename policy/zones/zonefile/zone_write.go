package zonefile

import (
	"bufio"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

const (
	maxColumn = 32       // owners longer than this push their line's columns to the right
	wrapAt    = 100      // data longer than this is broken over lines at its fields
	longField = 32 << 10 // data with a longer field is written in hex, which can be broken anywhere
)

// Write exports a zone as a master file that [Parse] reads back with identical names, TTLs and bytes. Equal zones give
// equal files: $ORIGIN, $TTL (the most frequent TTL, or the smallest on a tie), the SOA, and then the names in
// canonical order (RFC 4034 section 6.1). Invalid RDATA gives a *apierr.Error of kind Invalid. Other errors come from
// w.
func Write(w io.Writer, z *dnszone.Zone) error {
	x := exporter{w: bufio.NewWriter(w), apex: z.Name}
	ttls := map[uint32]int{}
	x.width = 1
	for key, o := range z.Owners.All {
		for _, set := range o.RRsets {
			ttls[set.TTL] += len(set.Data)
		}
		if n := len(x.relative(dnszone.NameOfKey(key))); n <= maxColumn && len(o.RRsets) > 0 {
			x.width = max(x.width, n)
		}
	}

	for ttl, n := range ttls {
		if best := ttls[x.ttl]; n > best || (n == best && ttl < x.ttl) {
			x.ttl = ttl
		}
	}

	fmt.Fprintf(x.w, "$ORIGIN %s\n$TTL %d\n", z.Name.FQDN(), x.ttl)
	if soa := z.SOA(); soa != nil {
		if err := x.writeSet(z.Name, *soa); err != nil {
			return err
		}
	}

	for key, o := range z.Owners.All {
		name := dnszone.NameOfKey(key)
		for _, set := range o.RRsets {
			if name == z.Name && set.Type == dnszone.TypeSOA {
				continue
			}
			if err := x.writeSet(name, set); err != nil {
				return err
			}
		}
	}

	return x.w.Flush()
}

// exporter holds the state for writing one zone.
type exporter struct {
	w     *bufio.Writer // keeps the first error until Flush
	apex  dnszone.Name
	ttl   uint32
	width int          // width of the owner column
	owner dnszone.Name // owner of the previous line
}

// relative returns a name of the zone relative to $ORIGIN.
func (x *exporter) relative(name dnszone.Name) string {
	if name == x.apex {
		return "@"
	}
	return (name[:len(name)-len(x.apex)] + dnszone.Root).String()
}

// writeSet writes each record of an RRset, omitting a repeated owner and the default TTL.
func (x *exporter) writeSet(name dnszone.Name, set dnszone.RRset) error {
	for _, d := range set.Data {
		owner, ttl := "", ""
		if name != x.owner {
			owner = x.relative(name)
		}
		if set.TTL != x.ttl {
			ttl = strconv.FormatUint(uint64(set.TTL), 10)
		}

		x.owner = name
		text, err := x.formatData(set.Type, d)
		if err != nil {
			return fmt.Errorf("%s %s: %w", name, TypeString(set.Type), err)
		}
		fmt.Fprintf(x.w, "%-*s %-6s IN %-6s %s\n", x.width, owner, ttl, TypeString(set.Type), text)
	}

	return nil
}

// formatData returns the text of RDATA, wrapped over several lines if it is long.
func (x *exporter) formatData(typ uint16, d []byte) (string, error) {
	text, err := FormatRData(typ, d)
	if err != nil {
		return "", err
	}
	if typ == dnszone.TypeSOA {
		return x.formatSOA(d), nil
	}
	if len(text) <= wrapAt {
		return text, nil
	}

	fields, ok := splitFields(text)
	if !ok || strings.HasPrefix(text, `\# `) {
		fields = hexFields(d)
	}

	var b strings.Builder
	b.WriteByte('(')
	column := wrapAt
	for _, f := range fields {
		if column+1+len(f) > wrapAt {
			b.WriteString("\n" + strings.Repeat(" ", x.width+8))
			column = x.width + 8
		}
		b.WriteString(" " + f)
		column += 1 + len(f)
	}

	b.WriteString(" )")
	return b.String(), nil
}

// formatSOA returns the text of an SOA record's data, with one commented number per line.
func (x *exporter) formatSOA(d []byte) string {
	names, numbers := soaText(d)
	var b strings.Builder
	b.WriteString(strings.Join(names, " ") + " (")
	for i, what := range []string{"serial", "refresh", "retry", "expire", "minimum"} {
		fmt.Fprintf(&b, "\n%s %-10s ; %s", strings.Repeat(" ", x.width+8), numbers[i], what)
	}
	return b.String() + "\n" + strings.Repeat(" ", x.width+8) + " )" // on its own line, or the comment would swallow it
}

// splitFields splits the text of RDATA at the spaces where a line may be broken. It returns false if a field is too
// long for a line.
func splitFields(text string) ([]string, bool) {
	var fields []string
	for i := 0; i < len(text); {
		if isSpace(text[i]) {
			i++
			continue
		}

		start := i
		for i < len(text) && !isSpace(text[i]) {
			_, n, f := scanToken(text, i) // a word, or the string that follows a word such as key=
			if f != nil || n == 0 {
				return nil, false
			}
			i += n
		}

		if i-start > longField {
			return nil, false
		}
		fields = append(fields, text[start:i])
	}

	return fields, true
}

// hexFields returns the fields of RDATA in the \# form of RFC 3597, with 32 bytes per field.
func hexFields(d []byte) []string {
	fields := []string{`\#`, strconv.Itoa(len(d))}
	for len(d) > 0 {
		n := min(32, len(d))
		fields = append(fields, fmt.Sprintf("%x", d[:n]))
		d = d[n:]
	}
	return fields
}

// WriteRRset writes each record on one line, with its absolute name and TTL. Such lines can be streamed in any order.
func WriteRRset(w io.Writer, name dnszone.Name, set dnszone.RRset) error {
	for _, data := range set.Data {
		text, err := FormatRData(set.Type, data)
		if err != nil {
			return fmt.Errorf("%s %s: %w", name, TypeString(set.Type), err)
		}
		if _, err := fmt.Fprintf(w, "%s\t%d\tIN\t%s\t%s\n", name.FQDN(), set.TTL, TypeString(set.Type), text); err != nil {
			return err
		}
	}
	return nil
}
