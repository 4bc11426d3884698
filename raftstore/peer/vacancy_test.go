package peer

import "testing"

func TestOnlyAnEmptyNodeIsVacant(t *testing.T) {
	p := startPort(t, nil)
	addr := p.Addr().String()
	if IsVacant(t.Context(), addr) {
		t.Error("a node that has not read its disk yet is vacant")
	}
	if err := p.DeclareVacant(); err != nil {
		t.Fatal(err)
	}
	if !IsVacant(t.Context(), addr) {
		t.Error("an empty node is not vacant")
	}

	p.SetIdentity(newTestIdentity(t, must(NewAuthority("c1")), "n1"))
	if IsVacant(t.Context(), addr) {
		t.Error("a member is vacant")
	}
}
