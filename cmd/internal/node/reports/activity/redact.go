package activity

import (
	"cmp"
	"crypto/sha256"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// These limits keep a line under 16 KiB, where container runtimes split it.
const (
	maxText  = 1000 // bytes of free text
	maxName  = 256  // bytes of any other string
	maxItems = 10   // of a list
)

const (
	redacted  = "(secret)"
	minSecret = 8   // bytes; a shorter value would match ordinary words
	maxFormer = 100 // deleted secrets that stay hidden, and likewise tokens
)

var (
	// freeText holds the keys of the fields in which users can write anything.
	freeText = map[string]bool{"reason": true, "text": true, "path": true}

	ownToken   = regexp.MustCompile(`\b(?:mer|mers|merjoin|merlocal|mbg)_[\w-]{40,}`)
	labelled   = regexp.MustCompile(`(?i)((?:password|passphrase|secret|token|key)=|(?:password|passphrase): *|bearer )(?:"[^"]*"|\S+)`)
	link       = regexp.MustCompile(`(\w+://)(?:[^\s/]*@)?([^\s/?#]*)([^\s?#]*)(\S*)`)
	randomPart = regexp.MustCompile(`[\w-]*\w{20}[\w-]*`)
	word       = regexp.MustCompile(`[^\s"'(),;]*[^\s"'(),;.:]`)
)

// A Redactor makes fields safe to log. It cannot recognize a secret that is neither labelled nor known to the cluster.
type Redactor struct {
	State  func() *policy.State
	Secret func(s *policy.State, name string) (string, error)

	mu       sync.Mutex
	sums     [3]uint64 // of the tables that known was made from
	known    knownSecrets
	complete bool // every secret could be unsealed
}

// knownSecrets holds what the cluster knows to be secret.
type knownSecrets struct {
	values []string // the current ones first, and of those the longest, because one may contain another
	tokens []string // their hashes
}

// fields returns the fields of an event without the empty ones, and with bounded, printable text that has no secrets.
func (r *Redactor) fields(all []slog.Attr) (list []slog.Attr) {
	for _, a := range all {
		switch v := a.Value.Any().(type) {
		case string:
			if v == "" {
				continue
			}
			if freeText[a.Key] {
				a.Value = slog.StringValue(r.text(v))
			} else {
				a.Value = slog.StringValue(clip(withoutCredentials(v), maxName))
			}
		case []string:
			if len(v) == 0 {
				continue
			}

			items := make([]string, min(len(v), maxItems))
			for i := range items {
				items[i] = clip(withoutCredentials(v[i]), maxName)
			}
			a.Value = slog.AnyValue(items)
		case uint64:
			if v == 0 {
				continue
			}
		}
		list = append(list, a)
	}
	return list
}

// text returns free text without secrets. Names are not compared with the stored secrets, or users could hide their own
// name by storing it as one.
func (r *Redactor) text(text string) string {
	known := r.secrets()
	for _, value := range known.values {
		text = strings.ReplaceAll(text, value, redacted)
	}

	text = word.ReplaceAllStringFunc(text, func(w string) string {
		if sum := sha256.Sum256([]byte(w)); slices.Contains(known.tokens, string(sum[:])) { // MERIDIAN_TOKEN can have any form
			return redacted
		}
		return w
	})
	return clip(labelled.ReplaceAllString(withoutCredentials(text), "${1}"+redacted), maxText)
}

// secrets returns the secrets, receivers' URLs and tokens, with the last ones that it has seen deleted.
func (r *Redactor) secrets() knownSecrets {
	s := r.State()
	sums := [3]uint64{s.Secrets.Sum(), s.Receivers.Sum(), s.Tokens.Sum()}

	r.mu.Lock()
	defer r.mu.Unlock()

	if r.complete && sums == r.sums {
		return r.known
	}

	r.sums, r.complete = sums, true
	var values []string
	for name := range s.Secrets.All {
		value, err := r.Secret(s, name)
		r.complete = r.complete && err == nil
		values = append(values, strings.TrimSpace(value))
	}
	for _, receiver := range s.Receivers.All {
		_, url := receiver.Spec.URL()
		values = append(values, url)
	}

	values = slices.DeleteFunc(values, func(v string) bool { return len(v) < minSecret })
	slices.SortFunc(values, func(a, b string) int { return cmp.Compare(len(b), len(a)) })

	var tokens []string
	for _, token := range s.Tokens.All {
		tokens = append(tokens, string(token.Hash))
	}

	r.known = knownSecrets{withFormer(values, r.known.values), withFormer(tokens, r.known.tokens)}
	return r.known
}

// withFormer appends to current the first maxFormer elements of old that it lacks.
func withFormer(current, old []string) []string {
	limit := len(current) + maxFormer
	for _, v := range old {
		if len(current) < limit && !slices.Contains(current, v) {
			current = append(current, v)
		}
	}
	return current
}

// withoutCredentials removes Meridian's tokens, and from URLs the user, the query and the parts of the path that look
// random.
func withoutCredentials(text string) string {
	return link.ReplaceAllStringFunc(ownToken.ReplaceAllString(text, redacted), func(url string) string {
		parts := link.FindStringSubmatch(url)
		if parts[4] != "" {
			parts[4] = parts[4][:1] + redacted
		}
		return parts[1] + parts[2] + randomPart.ReplaceAllString(parts[3], redacted) + parts[4]
	})
}

// clip replaces unprintable characters with spaces, and cuts the text after limit bytes.
func clip(text string, limit int) string {
	text = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text)
	return message.Truncate(text, limit)
}
