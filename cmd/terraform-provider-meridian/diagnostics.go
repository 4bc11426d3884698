package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// attributeError is a mistake in an attribute that the provider finds by itself.
type attributeError struct{ attribute, text string }

func (e *attributeError) Error() string { return e.text }

// report adds err to diags, unless it is nil. Each problem that names an attribute gets a diagnostic that points at it.
func (r *managedResource) report(diags *diag.Diagnostics, severity diag.Severity, summary string, err error) {
	if err == nil {
		return
	}

	sentences := sentencesOf(err)
	add := func(attribute, detail string) {
		detail = inTerraformTerms(detail, sentences)

		var d diag.Diagnostic = diag.NewErrorDiagnostic(summary, detail)
		if severity == diag.SeverityWarning {
			d = diag.NewWarningDiagnostic(summary, detail)
		}
		if attribute != "" {
			d = diag.WithPath(path.Root(attribute), d)
		}
		diags.Append(d)
	}

	var problems []api.Mistake
	var advice string
	if e, ok := errors.AsType[*refusal](err); ok {
		problems, advice = e.Problems, r.advice(e)
	} else if e, ok := errors.AsType[*apierr.Error](err); ok {
		for _, p := range e.Problems {
			problems = append(problems, api.Mistake{Pointer: p.Pointer, Message: p.Message})
		}
	} else if e, ok := errors.AsType[*attributeError](err); ok {
		add(e.attribute, e.text)
		return
	}

	var general string
	for _, p := range problems {
		if attribute, at := r.Shape.Locate(p.Pointer); attribute != "" {
			add(attribute, at+": "+p.Message+advice)
			continue
		}

		general = cmp.Or(general, err.Error())
		if !strings.Contains(inTerraformTerms(general, sentences), inTerraformTerms(p.Message, sentences)) {
			general += "\n" + p.Message
		}
	}

	if general != "" || len(problems) == 0 {
		add("", cmp.Or(general, err.Error())+advice)
	}
}

// withImportHint returns err, with the next step if the object of a write exists already.
func (r *managedResource) withImportHint(err error, w *write) error {
	switch {
	case !errors.Is(err, errExists):
		return err
	case w.newID != "":
		return fmt.Errorf("it cannot become %s, so nothing was changed: %w\n\nIf another resource has that name, and the two only change places, use moved blocks:\n\n%s",
			w.newID, err, movedBlock(r.Resource))
	}

	return fmt.Errorf("%w\n\nTo manage it from here, import it. Add this block, with the resource's own label in place of NAME:\n\n%s\n\n"+
		"If this configuration had the object under another address, use a moved block instead, or the old resource will delete it. "+
		"A replacement under the same name, as with -replace, cannot use create_before_destroy", err, importBlock(r.Resource, "NAME", w.id))
}

// advice returns a paragraph with the next step after a refusal, or "". It adds to what inTerraformTerms rewords.
func (r *managedResource) advice(e *refusal) string {
	_, forces := r.store.attributes()["force"]
	for _, p := range e.Problems {
		if p.Rule != "" && e.Kind == "unsafe" {
			return "\n\nA safety check (" + p.Rule + ") refuses this change, and the provider never overrides one. `meridian safety` shows the rules and what they allow now."
		}
		if p.Code == message.NeedsReplace && r.Name != "service" {
			return "\n\nThe setting belongs on this " + r.Type() + ". On a meridian_service, it applies only when the service itself changes."
		}
	}

	obstacle, byProvider := e.obstacle()
	switch {
	case e.isUnknown():
		return oldNodeAdvice
	case e.Code == message.NeedsReview:
		return "\n\nThe provider cannot pass a review. Make this change in a draft (`meridian draft create`), have it approved and published, and apply again."
	case e.Code == message.NeedsForce && forces:
		return "\n\nIn this provider, set force = true on the resource. Before a deletion, apply that setting first."
	case r.Name == "region" && byProvider:
		return "\n\nA meridian_provider needs a region, so it must be deleted before its last one. Write the region's provider_name as plain text, " +
			"and list the region in the depends_on of the meridian_provider."
	case r.Name == "service" && obstacle == message.NothingToKeep:
		return "\n\nkeep_records copies what the service answers now. If its endpoints are down, apply again once one is up. " +
			"Or put the resource back with last_resort = \"all\", or without keep_records if the name may leave DNS, apply, and then remove it again."
	case obstacle == message.InUse:
		return "\n\nIf the " + r.Text + " is being replaced under the same name, leave out -replace or replace_triggered_by, or untaint it: " +
			"it cannot be replaced while it is in use, even with create_before_destroy.\n\n" +
			"If this plan instead removes what refers to the " + r.Text + ", the deletion came too early. " +
			"Put the resource back with `lifecycle { create_before_destroy = true }`, apply, and then remove it again."
	case e.Kind == "unauthenticated":
		return "\n\nCheck token in the provider block, or MERIDIAN_TOKEN."
	}

	return ""
}

// ignoreExistingWarnings marks the warnings that the configuration has before any change as shown, because the cluster
// repeats them in the result of every change. It gets them by previewing an empty change.
func (s *session) ignoreExistingWarnings(ctx context.Context) {
	const nothing = `{"changes":[{"config":{"document":{},"merge":true}}]}`
	var result api.ConfigResult
	res, err := s.PlanChangesWithBody(ctx, nil, "application/json", strings.NewReader(nothing))
	_ = decode(res, err, &result) // without the list, every warning is shown
	for _, text := range warningTexts(result.Warnings, result.Sentences) {
		s.warned.Store(text, true)
	}
}

// showWarnings adds the warningTexts about a change. Many concern the whole configuration, so each is shown only
// for the first resource that gets it.
func (r *managedResource) showWarnings(diags *diag.Diagnostics, id string, warnings []string) {
	var fresh []string
	for _, text := range warnings {
		if _, shown := r.session.warned.LoadOrStore(text, true); !shown {
			fresh = append(fresh, text)
		}
	}
	if fresh != nil { // Terraform hides all but one of the warnings that share a summary
		diags.AddWarning(fmt.Sprintf("Meridian warns with the change to %s %s", r.Text, id), strings.Join(fresh, "\n\n"))
	}
}
