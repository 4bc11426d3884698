package main

import "regexp"

// remedies rewords the parts of the cluster's messages that are meant for the CLI. It only changes text: what the
// provider does depends on codes. Commands without a counterpart in Terraform, such as `meridian cluster upgrade`, stay.
var remedies = []struct {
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

// inTerraformTerms returns a message with the CLI's remedies replaced by Terraform's.
func inTerraformTerms(text string) string {
	for _, r := range remedies {
		text = r.cli.ReplaceAllString(text, r.terraform)
	}
	return text
}
