package migrate

import (
	"fmt"
	"slices"
)

// awsPageFields lists the fields of a page of the aws command's output that only describe the page.
var awsPageFields = []string{"MaxItems", "Marker", "NextMarker", "NextRecordName", "NextRecordType", "NextRecordIdentifier", "ResponseMetadata"}

// readAWSList returns the elements listed under key in the JSON output of the aws command, and notes a truncated export.
// A file holds one page, or several that are concatenated or in an array.
func readAWSList[T any, P element[T]](b *builder, text []byte, file, key string) ([]T, error) {
	text, err := jsonText(text, file)
	if err != nil {
		return nil, err
	}

	pages, err := jsonObjects(text, file)
	if err != nil {
		return nil, err
	}
	if len(pages) == 0 {
		return nil, fmt.Errorf("%s: expected a JSON object with %q, as printed by the aws command", file, key)
	}

	var elements []jsonValue
	found, moreKey := false, "" // moreKey is the key by which the last page announced more pages
	for _, page := range pages {
		moreKey = ""
		for _, field := range page.children() {
			switch {
			case field.key == key && !field.isArray():
				return nil, fmt.Errorf("%s:%d: %s is not a list", file, field.at.line, key)
			case field.key == key:
				found, elements = true, append(elements, field.children()...)
			case field.key == "IsTruncated" || field.key == "NextToken":
				if value := string(field.text); value != "false" && value != "null" {
					moreKey = field.key
				}
			case !slices.Contains(awsPageFields, field.key):
				b.noteUnknown(field.at, "beside "+key, field.key)
			}
		}
	}

	if !found {
		return nil, fmt.Errorf("%s: no %q list found; use the output of the aws command", file, key)
	}
	if moreKey != "" {
		b.noteSkipped(position{file: file}, "%s is truncated (%s is set); export it again without --max-items and --no-paginate, or append the remaining pages", key, moreKey)
	}
	return decodeElements[T, P](elements)
}
