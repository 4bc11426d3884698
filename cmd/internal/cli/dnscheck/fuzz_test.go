package dnscheck

import "testing"

func FuzzParseAnchors(f *testing.F) {
	const digest = "E06D44B80B8F1D39A95C0B0D7C65D08458E880409BBC683457104237C7F8EC8D"
	f.Add(". IN DS 20326 8 2 " + digest + "\n")
	f.Add(`trust-anchors { . initial-ds 20326 8 2 "` + digest + `"; };`)
	f.Add("example.net. DNSKEY 257 3 15 l02Woi0iS8Aa25FQkUd9RMzZHJpBoRQwAQEX1SxZJA4= ; comment\n")
	f.Fuzz(func(t *testing.T, text string) {
		if anchors, err := ParseAnchors(text); err == nil && len(anchors) == 0 {
			t.Error("no anchors and no error")
		}
	})
}
