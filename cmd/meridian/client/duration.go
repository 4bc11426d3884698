package client

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// durationFlag is a flag that takes durations as documents do, so days work too.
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
