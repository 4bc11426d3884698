package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// remedies holds Terraform's wording of the sentences whose advice is meant for the CLI, by their codes. Each format takes
// the given number of a sentence's first arguments. Commands without a counterpart in Terraform, such as
// `meridian cluster upgrade`, stay.
var remedies = map[string]struct {
	args   int
	format string
}{
	message.BatchRefused: {1, "nothing was changed: %s"},

	message.ForeignEndpoints: {2, "pool %s holds endpoints that others manage: %s; have their owners remove them first"},
	message.LastEndpoint: {2, "service %s would have no endpoint left%s, so its clients would get empty answers; " +
		"add an endpoint first"},
	message.MassDeletion: {4, "this would delete %s of %s %ss; deleting more than %s at once requires force"},

	message.UnknownZone: {1, "there is no zone %s; check the name, or add a meridian_zone and refer to its id"},
	message.OutsideZones: {1, "%s is not in any hosted zone; " +
		"add a meridian_zone, and refer to its id in the name or list it in depends_on"},
	message.RelativeName: {1, "name %q is not a full host name; write all its labels, as in lb.example.net"},
	message.RecordsInWay: {1, "%s; to replace the records with the service in one step, set replace_records = true"},
	message.ServiceInWay: {1, "%s; leave the records out of your change, " +
		"or first replace the service with ordinary DNS records: " +
		"apply keep_records = true on the meridian_service, then remove the service, and then import the records"},
	message.KeptInSecondary: {1, "cannot keep the answers of %s as records after its service is deleted, " +
		"because another server is its zone's primary; " +
		"add the records on that server, then delete the service without keep_records"},

	message.UnknownSecret: {1, "there is no secret %q; add a meridian_secret, and refer to its id"},
	message.InlineCredential: {0, "credentials do not belong in the document: write { secret = NAME }; " +
		"add a meridian_secret, and refer to its id"},
	message.CredentialInURL: {3, "receiver %s: %q in its URL looks like a credential, " +
		"and anyone who can read the configuration can see it; " +
		"store it as a secret (meridian_secret), and refer to it in %s"},
	message.OutsideBinding: {2, "the binding of secret %s does not allow %s; " +
		"the binding lists where the secret may be used, " +
		"and an admin can replace it in the binding of the meridian_secret"},

	message.UnknownSecondaryKey: {2, "secondary zone %s uses TSIG key %s, which does not exist; " +
		"add a meridian_tsig_key, and refer to its id"},
	message.UnknownTransferKey: {2, "zone-transfer/%s needs the TSIG key %s; add a meridian_tsig_key, and refer to its id"},
	message.TwoSecrets: {1, "TSIG key %s already has two valid secrets; " +
		"once nothing uses the old one, apply without keep_previous_secret"},
	message.UpdatesReviewed: {1, "review rule %s refuses this key's updates; " +
		"to exempt them, set skip_review = true on the meridian_tsig_key"},
}

// inTerraformTerms returns a message with Terraform's wording in place of its sentences.
func inTerraformTerms(text string, sentences []api.Sentence) string {
	for _, s := range sentences {
		remedy, ok := remedies[s.Code]
		if !ok || len(s.Args) < remedy.args {
			continue
		}

		args := make([]any, remedy.args)
		for i := range args {
			args[i] = s.Args[i]
		}
		text = strings.ReplaceAll(text, s.Text, fmt.Sprintf(remedy.format, args...))
	}
	return text
}

// sentencesOf returns the sentences of a refusal, or of a mistake that the provider has found with the cluster's rules.
func sentencesOf(err error) []api.Sentence {
	if e, ok := errors.AsType[*refusal](err); ok {
		return e.Sentences
	}

	var list []api.Sentence
	if e, ok := errors.AsType[*apierr.Error](err); ok {
		for _, s := range e.Sentences() {
			list = append(list, api.Sentence{Code: s.Code, Args: s.Args, Text: s.Text})
		}
	}
	return list
}

// errorText returns an error's message in Terraform's terms.
func errorText(err error) string {
	text := inTerraformTerms(err.Error(), sentencesOf(err))
	if e, ok := errors.AsType[*refusal](err); ok && e.isUnknown() {
		text += oldNodeAdvice
	}
	return text
}

// obstacle returns message.InUse or message.NothingToKeep if that is why a deletion was refused, and otherwise "". It also
// reports whether a provider is among the object's users.
func (r *refusal) obstacle() (code string, byProvider bool) {
	if r.Kind != "conflict" || !r.deletion {
		return "", false
	}

	isProvider := func(id string) bool { return strings.HasPrefix(id, "provider/") }
	for _, s := range r.Sentences {
		if s.Code == message.InUse || s.Code == message.NothingToKeep {
			return s.Code, slices.ContainsFunc(s.Args, isProvider)
		}
	}
	return "", false
}

// warningTexts returns the warnings of a response in Terraform's terms.
func warningTexts(warnings []string, sentences []api.Sentence) (list []string) {
	for _, text := range warnings {
		list = append(list, inTerraformTerms(text, sentences))
	}
	return list
}
