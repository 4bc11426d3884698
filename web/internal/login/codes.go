package login

import (
	"crypto/rand"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
)

// CodeLife is how long a code is valid.
const CodeLife = 5 * time.Minute

// The rate at which one address may ask for codes. It cannot fill a table, so clients behind one proxy do not displace each
// other.
const (
	CodesPerSecond = 3
	CodesBurst     = 20
)

const (
	codeAlphabet = "BCDFGHJKLMNPQRSTVWXZ" // spells no words (RFC 8628, section 6.1)
	codeLength   = 8
	maxCodes     = 1024
)

// A Request is a command line's login that waits for approval.
type Request struct {
	Session string        `json:"session"` // the ID that its session will have
	Address string        `json:"address"` // of the command line, or the name of a socket; empty if unknown
	Node    string        `json:"node"`    // that issued the code
	Age     time.Duration `json:"age"`     // set by Find
}

type codeEntry struct {
	Request
	code          string
	issued        time.Time
	host, network netip.Prefix
}

// A CodeTable holds a bounded number of requests, each under a short code. A code is only in the memory of the node that
// issued it. The zero value is empty.
type CodeTable struct {
	mu      sync.Mutex
	entries []codeEntry // the oldest first
}

// Add stores a request and returns its code. A full table makes room at the cost of the network with the most requests,
// so that a flood displaces only itself.
func (t *CodeTable) Add(r Request, now time.Time) string {
	added := codeEntry{Request: r, issued: now, host: prefix(r.Address, 32, 64), network: prefix(r.Address, 24, 32)}

	t.mu.Lock()
	defer t.mu.Unlock()

	for len(t.entries) > 0 && now.Sub(t.entries[0].issued) >= CodeLife {
		t.entries = t.entries[1:]
	}

	if len(t.entries) >= maxCodes {
		t.evict()
	}
	for added.code == "" || t.index(added.code) >= 0 {
		added.code = newCode()
	}

	t.entries = append(t.entries, added)
	return added.code
}

// evict removes the oldest request of the busiest address in the busiest network.
func (t *CodeTable) evict() {
	networks, hosts := map[netip.Prefix]int{}, map[netip.Prefix]int{}
	for _, e := range t.entries {
		networks[e.network]++
		hosts[e.host]++
	}

	worst, highest := 0, 0
	for i, e := range t.entries {
		if rank := networks[e.network]*maxCodes + hosts[e.host]; rank > highest {
			worst, highest = i, rank
		}
	}
	t.entries = slices.Delete(t.entries, worst, worst+1)
}

// Find returns the request with a code, or nil if there is none or it has expired.
func (t *CodeTable) Find(code string, now time.Time) *Request {
	t.mu.Lock()
	defer t.mu.Unlock()

	i := t.index(code)
	if i < 0 || now.Sub(t.entries[i].issued) >= CodeLife {
		return nil
	}

	r := t.entries[i].Request
	r.Age = now.Sub(t.entries[i].issued)
	return &r
}

// Remove forgets a code.
func (t *CodeTable) Remove(code string) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if i := t.index(code); i >= 0 {
		t.entries = slices.Delete(t.entries, i, i+1)
	}
}

func (t *CodeTable) index(code string) int {
	return slices.IndexFunc(t.entries, func(e codeEntry) bool { return e.code == code })
}

// prefix returns the network of an address with the length for its family, or the zero value for no address.
func prefix(address string, bits4, bits6 int) netip.Prefix {
	a, _ := netip.ParseAddr(address)
	if a.Is4() {
		return netip.PrefixFrom(a, bits4).Masked()
	}
	return netip.PrefixFrom(a, bits6).Masked()
}

func newCode() string {
	var letters string
	for len(letters) < codeLength {
		for _, r := range rand.Text() {
			if strings.ContainsRune(codeAlphabet, r) {
				letters += string(r)
			}
		}
	}
	return formatCode(letters)
}

func formatCode(letters string) string {
	return letters[:codeLength/2] + "-" + letters[codeLength/2:codeLength]
}

// ParseCode returns a typed code as Add writes it, and whether it can be one. It ignores case, spaces and dashes.
func ParseCode(typed string) (code string, ok bool) {
	letters := strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.Is(unicode.Dash, r) {
			return -1
		}
		return unicode.ToUpper(r)
	}, typed)

	if len(letters) != codeLength || strings.Trim(letters, codeAlphabet) != "" {
		return "", false
	}
	return formatCode(letters), true
}
