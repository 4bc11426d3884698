package change

import (
	"bufio"
	"bytes"
	"reflect"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

func TestPeekHeader(t *testing.T) {
	s := policy.NewState()
	s.Header = policy.Header{Epoch: 2, Index: 1 << 40, Clock: 1 << 60, Feature: 7, NextID: 1 << 30, Revision: 1 << 40, ConfigRevision: 1 << 40,
		AuditHead: &auditlog.Head{Seq: 1 << 40, Hash: strings.Repeat("a", 64), First: 1, Base: strings.Repeat("b", 64)}}

	var b bytes.Buffer
	if err := WriteState(&b, s); err != nil {
		t.Fatal(err)
	}

	whole := b.Bytes()
	r := bufio.NewReaderSize(&b, 1<<16)
	if h, ok := PeekHeader(r); !ok || !reflect.DeepEqual(h, s.Header) {
		t.Errorf("PeekHeader() = %+v, %v; want %+v, true", h, ok, s.Header)
	}
	if got, err := ReadState(r); err != nil || got.Hash() != s.Hash() {
		t.Errorf("the state after peeking at its header: %v", err)
	}

	for _, cut := range []int{0, 5, len(stateMagic), len(stateMagic) + 20} {
		if h, ok := PeekHeader(bufio.NewReader(bytes.NewReader(whole[:cut]))); ok {
			t.Errorf("%d bytes have the header %+v", cut, h)
		}
	}
}
