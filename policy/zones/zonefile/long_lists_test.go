package zonefile

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

// Stored records may have longer lists than miekg/dns v1.1.76 unpacks. See DESIGN.md.
func TestLongListsStayReadable(t *testing.T) {
	texts, types := strings.Repeat(` "a"`, 1025), ""
	for i := range 1025 {
		types += fmt.Sprintf(" TYPE%d", 1000+i)
	}
	alpn := "1 . alpn=h2" + strings.Repeat(",h2", 1024)

	for name, text := range map[string]string{
		"TXT": texts, "SPF": texts, "AVC": texts, "NINFO": texts, "RESINFO": texts,
		"NSEC": "a.example." + types, "NXT": "a.example." + types, "CSYNC": "1 0" + types,
		"NSEC3": "1 0 0 - 2T7B4G4VSA5SMI47K61MV5BV1A22BOJR" + types,
		"SVCB":  alpn, "HTTPS": alpn,
		"APL": strings.Repeat(" 1:192.0.2.0/24", 1025),
		"HIP": "2 00 AA==" + strings.Repeat(" a.example.", 11),
	} {
		typ, _ := ParseType(name)
		data, err := ParseRData(typ, text, "")
		if err != nil {
			t.Errorf("parsing %s: %v", name, err)
			continue
		}

		exported, err := FormatRData(typ, data)
		if again, _ := ParseRData(typ, exported, ""); err != nil || !bytes.Equal(again, data) {
			t.Errorf("%s was exported as %.40q, %v; want the same record", name, exported, err)
		}
		if !wellFormed(typ, data) {
			t.Errorf("%s is refused in a transfer", name)
		}
		if wellFormed(typ, data[:len(data)-1]) {
			t.Errorf("%s is accepted without its last byte", name)
		}
	}
}
