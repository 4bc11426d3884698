package zonefile

import (
	"slices"
	"testing"

	"github.com/miekg/dns"
)

// Any message from a primary is either rejected or yields records that can be exported.
func FuzzReadAnswers(f *testing.F) {
	m := new(dns.Msg).SetAxfr("example.org.")
	m.Compress = true
	for _, text := range []string{"SOA ns.example.org. h.example.org. 1 2 3 4 5", "MX 1 ns.example.org.", `NAPTR 1 2 "s" "x" "" a.example.org.`, "A 192.0.2.1"} {
		rr, err := dns.NewRR("Example.org. " + text)
		if err != nil {
			f.Fatal(err)
		}
		m.Answer = append(m.Answer, rr)
	}

	msg, _ := m.Pack()
	if records, err := ReadAnswers(msg); len(records) != len(m.Answer) {
		f.Fatalf("ReadAnswers() = %v, %v; want %d records", records, err, len(m.Answer))
	}

	for i := range msg {
		if _, err := ReadAnswers(msg[:i]); err == nil {
			f.Errorf("a message that ends after %d bytes was accepted", i)
		}
		f.Add(slices.Concat(msg[:i], []byte{0xc0, byte(i)}, msg[i:])) // a pointer to itself
		f.Add(slices.Concat(msg[:i], []byte{msg[i] - 4}, msg[i+1:]))
	}

	f.Fuzz(func(t *testing.T, msg []byte) {
		records, _ := ReadAnswers(msg)
		for _, rr := range records {
			if _, err := FormatRData(rr.Type, rr.Data); err != nil || !rr.Name.Valid() {
				t.Errorf("ReadAnswers() gave %q with the format error %v, want a valid name and data", rr.Name, err)
			}
		}
	})
}
