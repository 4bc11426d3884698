package client

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// durationFlag is a flag value that parses durations as configuration documents do, so it also accepts days.
type durationFlag time.Duration

func (d *durationFlag) Set(text string) error {
	return (*policy.Duration)(d).UnmarshalText([]byte(text))
}

func (d *durationFlag) Type() string { return "duration" }

func (d *durationFlag) String() string {
	if *d == 0 {
		return "0" // help leaves this default out
	}
	return time.Duration(*d).String()
}
