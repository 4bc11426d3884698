package keyfile

import (
	"crypto/rsa"
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// WriteCombinedState returns the .state file of a combined key that has been in use since active. Without it, BIND's
// dnssec-policy takes the key for a KSK, retires it and generates its own.
func WriteCombinedState(pair dnskey.Pair, active time.Time) ([]byte, error) {
	key, err := pair.Signer()
	if err != nil {
		return nil, err
	}

	bits := 8 * scalarSize
	if key, ok := key.(*rsa.PrivateKey); ok {
		bits = key.N.BitLen()
	}

	text := fmt.Appendf(nil, "; This is the state of key %d.\nAlgorithm: %d\nLength: %d\nLifetime: 0\nKSK: yes\nZSK: yes\n", dnskey.Tag(pair.DNSKEY), pair.Algorithm(), bits)
	for _, event := range []string{"Generated", "Published", "Active", "DNSKEYChange", "ZRRSIGChange", "KRRSIGChange", "DSChange"} {
		text = fmt.Appendf(text, "%s: %s\n", event, active.UTC().Format(timeFormat))
	}
	for _, record := range []string{"DNSKEY", "ZRRSIG", "KRRSIG", "DS", "Goal"} {
		text = fmt.Appendf(text, "%sState: omnipresent\n", record)
	}
	return text, nil
}
