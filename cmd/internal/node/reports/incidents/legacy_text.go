package incidents

import "strings"

// Releases up to 0.7.0 recorded some facts only as a part of a text.

// legacyAddress returns the address or hostname in the name of a server, such as "192.0.2.1" for "big (192.0.2.1)".
func legacyAddress(name string) string {
	return strings.TrimSuffix(name[strings.LastIndex(name, "(")+1:], ")")
}

// legacyEdit returns who changed what, from the sentence that names a suspect revision.
func legacyEdit(text string) string { return strings.TrimPrefix(text, "It began soon after ") }
