package main

import (
	"regexp"
	"strings"

	"github.com/meridian-gtm/meridian/policy/message"
)

// This is the only file that reads the words of the cluster's messages. It is for responses without a list of sentences,
// which come from older nodes. Those words no longer change, and nothing needs to be added here.

// legacyRemedies rewords the parts of older nodes' messages that are meant for the CLI.
var legacyRemedies = []struct {
	cli       *regexp.Regexp
	terraform string
}{
	{regexp.MustCompile(`change \d+ of \d+ \([\w.]+\) was refused, so nothing was changed`), "nothing was changed"},
	{regexp.MustCompile(`(, or use force)? \(--force, or \?force=true\)`), ""},
	{regexp.MustCompile(`use --replace-records \(or \?replaceRecords=true\)`), "set replace_records = true"},
	{regexp.MustCompile(`without --keep-records`), "without keep_records"},
	{regexp.MustCompile(`: meridian delete service/\S+ --keep-records`), ": apply keep_records = true on the meridian_service, then remove the service, and then import the records"},
	{regexp.MustCompile(`import its zone first \(meridian zone import FILE\)(, or create a new one \(meridian zone create ZONE\))?`), "add a meridian_zone, and refer to its id in the name or list it in depends_on"},
	{regexp.MustCompile(`see meridian zone list`), "check the name, or add a meridian_zone and refer to its id"},
	{regexp.MustCompile(`(create it first|store the value with): meridian secret set [\w.-]+`), "add a meridian_secret, and refer to its id"},
	{regexp.MustCompile(`use \{secret: NAME\}, and `), "write { secret = NAME }; "},
	{regexp.MustCompile(`\(meridian secret set\)`), "(meridian_secret)"},
	{regexp.MustCompile(`with meridian secret bind [\w.-]+`), "in the binding of the meridian_secret"},
	{regexp.MustCompile(`add it with meridian tsig import|create it first: meridian tsig create \S+`), "add a meridian_tsig_key, and refer to its id"},
	{regexp.MustCompile(`run: meridian tsig retire \S+`), "apply without keep_previous_secret"},
	{regexp.MustCompile(`run: meridian tsig set \S+ --skip-review`), "set skip_review = true on the meridian_tsig_key"},
	{regexp.MustCompile(`(with|by) meridian zone sign [\w.-]+$`), "$1 a meridian_signing_policy"},
	{regexp.MustCompile(`; list them with meridian get \w+`), "; check the name, or refer to the id of the resource that creates it"},
	{regexp.MustCompile(`is relative and no origin is known; .*`), "is not a full host name; write all its labels, as in lb.example.net"},
}

// legacyTerms is like inTerraformTerms, for a message of an older node.
func legacyTerms(text string) string {
	for _, r := range legacyRemedies {
		text = r.cli.ReplaceAllString(text, r.terraform)
	}
	return text
}

// legacyInUse matches older nodes' refusals to delete something that other objects refer to.
var legacyInUse = regexp.MustCompile(`is (in use|used) by |uses the secret |(delete the service|change those endpoints) first`)

// legacyObstacle is like [refusal.obstacle], for the message of an older node.
func legacyObstacle(detail string) (code string, byProvider bool) {
	switch {
	case strings.Contains(detail, "nothing to copy"):
		code = message.NothingToKeep
	case legacyInUse.MatchString(detail):
		code = message.InUse
	}
	return code, strings.Contains(detail, "provider/")
}
