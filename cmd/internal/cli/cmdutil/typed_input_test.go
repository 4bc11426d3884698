package cmdutil

import (
	"testing"
	"time"
)

func TestTime(t *testing.T) {
	want := time.Date(2027, 1, 9, 2, 0, 0, 0, time.UTC)
	for _, text := range []string{
		"2027-01-09T02:00Z", "2027-01-09 02:00 UTC", "2027-01-09 02:00:00.000Z", "2027-01-09T03:00+0100", "2027-01-09 03:00 +01:00",
		"2027-01-08 21:00:00-05", " 2027-01-09t02:00z\n", "2027-01-09 03:00:00 +0100 CET",
	} {
		if got, ok := ParseTime(text); !ok || !got.Equal(want) {
			t.Errorf("ParseTime(%q) = %v, %v", text, got, ok)
		}
	}

	for _, text := range []string{"", "2027-01-09", "2027-01-09 02:00", "2027-01-09 02:00 CST", "2027-02-30 02:00Z", "2027-01-09 02:00+1"} {
		if got, ok := ParseTime(text); ok {
			t.Errorf("ParseTime(%q) = %v, want a refusal", text, got)
		}
	}
}

func TestOwner(t *testing.T) {
	for text, want := range map[string]string{
		"www": "www.example.com", "app": "app.example.com", "*": "*.example.com", "s1._domainkey": "s1._domainkey.example.com",
		"@": "@", "WWW.Example.com": "WWW.Example.com", "example.com.": "example.com.",
		"www.": "", "www.exmaple.com": "", "www.example.org": "", "a.github.io": "",
	} {
		if got, err := ParseOwner("example.com.", text); got != want || (err != nil) != (want == "") {
			t.Errorf("ParseOwner(%q) = %q, %v; want %q", text, got, err, want)
		}
	}
}
