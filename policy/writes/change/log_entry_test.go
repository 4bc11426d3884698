package change

import (
	"bytes"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// countingBody is a body that counts how often it is encoded and decoded.
type countingBody struct{ DeleteMember }

var timesEncoded, timesDecoded int

func (countingBody) MarshalJSON() ([]byte, error) {
	timesEncoded++
	return []byte(`{}`), nil
}

func (*countingBody) UnmarshalJSON([]byte) error {
	timesDecoded++
	return nil
}

// A body is encoded once on its way to the log, however many nodes handle it.
func TestEntryIsEncodedOnce(t *testing.T) {
	declare("counting", 1, traits[countingBody]{})
	defer delete(kindsByName, "counting")
	defer delete(kindsByType, kindOf(countingBody{}).typ)

	timesEncoded, timesDecoded = 0, 0
	e, err := NewEntry(Change{Request: "r", Actor: "a", Body: countingBody{}})
	if err != nil {
		t.Fatal(err)
	}
	if timesEncoded != 1 || timesDecoded != 1 { // decoded once, to check that Decode accepts it
		t.Errorf("a new entry encodes its body %d times and decodes it %d times", timesEncoded, timesDecoded)
	}

	e.Bytes()
	there, err := ParseEntry(e.Bytes()) // at the leader
	if err != nil {
		t.Fatal(err)
	}

	data := there.Stamped(7)
	if timesEncoded != 1 || timesDecoded != 2 {
		t.Errorf("on its way the body is encoded %d times and decoded %d times", timesEncoded, timesDecoded)
	}

	c, err := Decode(data)
	if err != nil || c.Request != "r" || c.Actor != "a" || c.Clock != 7 {
		t.Errorf("Decode() = %+v, %v; want request r, actor a and clock 7", c, err)
	}
}

// An entry has the same bytes as Encode produces, however it was built.
func TestEntriesAreEncodedChanges(t *testing.T) {
	for _, c := range sampleChanges(t) {
		want, err := Encode(c)
		if err != nil {
			t.Fatal(err)
		}

		clock := c.Clock
		c.Clock = 1
		e, err := NewEntry(c)
		if err != nil {
			t.Fatal(err)
		}

		sent, err := ParseEntry(e.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		if got := sent.Stamped(clock); !bytes.Equal(got, want) {
			t.Errorf("%s:\n got %q\nwant %q", KindOf(c.Body), got, want)
		}
		if bare, err := EncodeBody(c.Body); err != nil || !bytes.Equal(sent.Bare(), bare) {
			t.Errorf("%s: without its envelope it is %q, want %q (%v)", KindOf(c.Body), sent.Bare(), bare, err)
		}
	}
}

func TestParseEntryRejectsBrokenBody(t *testing.T) {
	e := Entry{head: entryHeader{Kind: "member.put", Version: 1}, body: []byte(`{"id": 1}`)}
	if _, err := ParseEntry(e.Bytes()); apierr.KindOf(err) != apierr.Unsupported {
		t.Errorf("a broken body: %v", err)
	}
}
