package main

import "io/fs"

// logEvent is a kind of line in a node's log.
type logEvent struct {
	Name, Text string
	Fields     []logField
}

func (logEvent) id() string { return "event" }

// logField is a field of such a line.
type logField struct{ Name, Text string }

// readLog returns the events and fields that the comment on package activity lists.
func readLog(repo fs.FS) ([]entry, error) {
	p, err := parsePackage(repo, "cmd/internal/node/reports/activity")
	if err != nil {
		return nil, err
	}

	var list []logEvent
	for _, file := range p.files {
		for _, item := range listedEvents("log", file.Doc) {
			field := item.Severity // the word after an item's comma
			if last := len(list) - 1; last >= 0 && list[last].Name == item.Name {
				list[last].Fields = append(list[last].Fields, logField{field, item.Text})
			} else {
				list = append(list, logEvent{Name: item.Name, Text: item.Text})
			}
		}
	}
	return asEntries(list), nil
}
