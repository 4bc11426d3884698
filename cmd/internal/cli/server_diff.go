package cli

import (
	"regexp"
	"strings"

	"github.com/meridian-gtm/meridian/web/api"
)

var (
	generatedField = regexp.MustCompile(`^endpoints\[server-\d+\]`)
	generatedName  = regexp.MustCompile(`"name":"server-\d+",`)
)

// asServerEdit rewords an edit of a pool for those who never see the document. It leaves out the names that Meridian gave
// to servers, whose addresses identify them.
func asServerEdit(e api.Edit) api.Edit {
	if !strings.HasPrefix(e.Object, "pool/") {
		return e
	}

	reword := func(value string) string {
		return generatedName.ReplaceAllString(strings.Replace(value, `"endpoints":[`, `"servers":[`, 1), "")
	}

	e.Field = generatedField.ReplaceAllString(e.Field, "server")
	e.Old = reword(e.Old)
	e.New = reword(e.New)
	return e
}
