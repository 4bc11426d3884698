package notify

import (
	"encoding/json"
	"net/url"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxExcerptLength is how many characters of a failed call's response are quoted.
const maxExcerptLength = 160

// hidden stands for a part of a response that may be a credential.
const hidden = "[hidden]"

var (
	// credentialLabel matches a label such as "password=" with all that follows, because the value's end is unknown.
	credentialLabel = regexp.MustCompile(`(?i)((?:pass(?:word|wd|phrase)?|pwd|secret|token|key|credential|authorization|signature|cookie)s?\\?["']?\s*[:=]|\b(?:bearer|basic) ).*`)

	// credentialWord matches a word such as "token" with the next one, which may be its value.
	credentialWord = regexp.MustCompile(`(?i)\b(pass(?:word|wd|phrase)?|pwd|pin|secret|token|key|credential|signature|cookie) \S+`)

	// plainWord matches a word or a number with at most a few characters of the other kind, such as "pg2" or "42.5s".
	plainWord = regexp.MustCompile(`^(\pL[\p{Ll}']{0,14}[0-9]{0,3}|\p{Lu}{1,8}|[0-9]{1,5}(\.[0-9]{1,3})?(%|[a-zA-Z]{0,3}))?$`)

	// plainName matches joined words, such as "orders-replica-12", "ReplicaLagTooHigh" or "REPLICA_LAG_TOO_HIGH".
	plainName = regexp.MustCompile(`^([a-z]{1,15}[0-9]{0,3}([_/-]([a-z]{1,15}[0-9]{0,3}|[0-9]{1,3}))+|([A-Z][a-z]{2,15})+|[A-Z]{1,15}(_[A-Z]{1,15})+)$`)
)

// excerptOf returns the beginning of the response to a failed call, after a colon, or "". An operator needs it to decide on
// a retry. All users and receivers get to see it, so it has only plain words and numbers, and no part of the called URL.
func excerptOf(body []byte, called *url.URL) string {
	text, _, _ := strings.Cut(strings.TrimSpace(messageIn(body)), "\n")
	if text == "" || text[0] == '<' || !utf8.ValidString(text) { // an error page begins with markup
		return ""
	}

	text = strings.Join(strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) || r == ' ' }), " ")
	for _, part := range []string{called.RawQuery, called.EscapedPath(), called.Path} {
		if len(part) > 1 {
			text = strings.ReplaceAll(text, part, hidden)
		}
	}

	text = credentialLabel.ReplaceAllString(text, "${1}"+hidden)
	text = credentialWord.ReplaceAllString(text, "${1} "+hidden)

	words := strings.Fields(text)
	for i, word := range words {
		if bare := strings.Trim(word, `.,:;!?()"'`); !plainWord.MatchString(bare) && !plainName.MatchString(bare) {
			words[i] = hidden
		}
	}
	text = strings.Join(words, " ")

	if runes := []rune(text); len(runes) > maxExcerptLength {
		text = string(runes[:maxExcerptLength]) + "…"
	}
	if text == "" {
		return ""
	}
	return ": " + text
}

// messageIn returns the message in a JSON object, which may have none, or else the whole body.
func messageIn(body []byte) string {
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &fields) != nil {
		return string(body)
	}

	for _, name := range []string{"message", "detail", "reason", "error", "title"} {
		var text string
		if json.Unmarshal(fields[name], &text) == nil && text != "" {
			return text
		}
	}

	return ""
}
