package sidecarcmd

import (
	"slices"
	"strings"
	"testing"
)

func TestEarlyUnitsAreThoseOutsideTheOrder(t *testing.T) {
	shown := strings.NewReplacer(";", "\n", "RUNS", "SubState=running").Replace(`Id=meridian-sidecar.service;After=multi-user.target gone.service;RUNS

Id=multi-user.target;After=app.service

Id=app.service;After=db.service;RUNS

Id=db.service;RUNS

Id=shop.service;RUNS

Id=backup.service;SubState=start

Id=ssh@1.service;RUNS

Id=polkit.service;Type=dbus;RUNS

Id=user@1000.service;RUNS

Id=user@1001.service;RUNS`)

	got := findEarly(parseUnits(shown), []string{"user@1001.service"})
	if want := []string{"shop.service", "user@1001.service"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
