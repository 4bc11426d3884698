package main

import (
	"fmt"
	"io/fs"

	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// alarmKind is a kind of alarm.
type alarmKind struct{ *alarm.Kind }

func (alarmKind) id() string { return "alarm" }

// Notice says when receivers hear of the alarm, or returns "" if they do not.
func (k alarmKind) Notice() string {
	switch k.Audience {
	case alarm.Readers:
		return ""
	case alarm.OwnEvent:
		return "As its own event"
	}

	text := "At once"
	if hold := k.Hold(); hold > 0 {
		text = fmt.Sprintf("After %.0f s", hold.Seconds())
	}

	switch k.OnEdges {
	case alarm.WrongAnswers:
		text += "; a warning for edges"
	case alarm.AsOnVoters:
		text += ", also for edges"
	}
	return text
}

// readAlarms returns the table of alarms.
func readAlarms(fs.FS) (list []entry, err error) {
	for _, k := range alarm.Kinds() {
		list = append(list, alarmKind{k})
	}
	return list, nil
}
