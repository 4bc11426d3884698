package probes

import (
	"bytes"
	"encoding/json"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"

	"github.com/meridian-gtm/meridian/policy"
)

// checkHeaders returns an error unless each header in want has a value that matches its regular expression.
func checkHeaders(got http.Header, want map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(want)) {
		re, err := regexp.Compile(want[name])
		if err != nil {
			return notSent("not probed: the regular expression of header %s is not valid", name)
		}
		values := got.Values(name)
		if len(values) == 0 {
			return fail(policy.CauseContent, 0, "header %s is missing", name)
		}
		if !slices.ContainsFunc(values, re.MatchString) {
			return fail(policy.CauseContent, 0, "header %s does not match", name)
		}
	}
	return nil
}

// checkBody returns an error unless the response body meets all conditions of c.
func checkBody(text []byte, c *policy.BodyCheck) error {
	if !bytes.Contains(text, []byte(c.Contains)) {
		return fail(policy.CauseContent, 0, "the body does not contain the expected text")
	}
	if c.Matches != "" {
		re, err := regexp.Compile(c.Matches)
		if err != nil {
			return notSent("not probed: the regular expression of the body is not valid")
		}
		if !re.Match(text) {
			return fail(policy.CauseContent, 0, "the body does not match")
		}
	}
	if c.JSON != nil {
		return checkJSON(text, c.JSON)
	}
	return nil
}

// checkJSON returns an error unless text is JSON with the expected value at c.Path.
func checkJSON(text []byte, c *policy.JSONCheck) error {
	steps, err := policy.ParseJSONPath(c.Path)
	if err != nil {
		return notSent("not probed: the JSON path is not valid")
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return fail(policy.CauseContent, 0, "the body is not JSON of at most %d KiB", maxBodyBytes>>10)
	}
	for _, s := range steps {
		ok := false
		switch in := v.(type) {
		case map[string]any:
			if s.Name != nil {
				v, ok = in[*s.Name]
			}
		case []any:
			if ok = s.Name == nil && s.Index < len(in); ok {
				v = in[s.Index]
			}
		}
		if !ok {
			return fail(policy.CauseContent, 0, "the body has no %s", c.Path)
		}
	}
	if got, ok := scalarText(v); !ok || got != c.Equals {
		return fail(policy.CauseContent, 0, "%s in the body is not %q", c.Path, c.Equals)
	}
	return nil
}

// scalarText formats a JSON scalar. ok is false for objects and arrays.
func scalarText(v any) (text string, ok bool) {
	switch v := v.(type) {
	case nil:
		return "null", true
	case bool:
		return strconv.FormatBool(v), true
	case json.Number:
		return v.String(), true
	case string:
		return v, true
	}
	return "", false
}
