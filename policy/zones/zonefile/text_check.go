package zonefile

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// checkTexts warns of several SPF or DMARC records at a name, and of the quotes that word processors put in.
func (c *checker) checkTexts(name dnszone.Name, set dnszone.RRset) {
	spf, dmarc := 0, 0
	for _, data := range set.Data {
		f, text := finding{name: name, typ: set.Type, data: data}, joinStrings(data)
		if strings.ContainsAny(text, "“”„") || strings.Trim(text, "‘’") != text {
			c.warnf(f, "%s TXT has curly quotes, which are served as part of the text; remove them, or use straight ones", name)
		}

		switch version, _, _ := strings.Cut(text, " "); {
		case strings.EqualFold(version, "v=spf1"):
			if spf++; spf == 2 {
				c.warnf(f, "%s has more than one SPF record, so SPF checks of its mail fail; merge them (RFC 7208 section 4.5)", name)
			}
		case strings.HasPrefix(version, "v=DMARC1") && strings.HasPrefix(name.String(), "_dmarc."):
			if dmarc++; dmarc == 2 {
				c.warnf(f, "%s has more than one DMARC record, so receivers ignore them all; keep one", name)
			}
		}
	}
}

// joinStrings returns the concatenated strings of a TXT record.
func joinStrings(data []byte) string {
	var text strings.Builder
	for len(data) > 0 {
		end := min(1+int(data[0]), len(data))
		text.Write(data[1:end])
		data = data[end:]
	}
	return text.String()
}
