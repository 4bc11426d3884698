package change

import (
	"bufio"
	"bytes"
	"testing"
)

// FuzzReadState reads damaged states without verifying their hash, as if it had been forged. Reading must not panic,
// and what it accepts must never come back as another state. Each seed is one small frame: a whole state is so
// large that the fuzzer would spend its time minimizing it.
func FuzzReadState(f *testing.F) {
	var whole bytes.Buffer
	if err := WriteState(&whole, fullState(f)); err != nil {
		f.Fatal(err)
	}

	frame := func(tag byte, key string, value []byte) []byte {
		var b bytes.Buffer
		w := &frameWriter{w: bufio.NewWriterSize(&b, 16)}
		w.frame(tag, key, value)
		_ = w.w.Flush() // into memory
		return b.Bytes()
	}

	f.Add([]byte{}, byte(arrivalTag), "x", []byte("null"))
	var zone []byte
	seen := map[byte]bool{}
	for r := bufio.NewReader(bytes.NewReader(whole.Bytes()[len(stateMagic):])); ; {
		tag, key, value, err := readFrame(r)
		if err != nil {
			break
		}
		if tag == 'Z' {
			zone = frame(tag, key, value)
		}

		if !seen[tag] {
			seen[tag] = true
			f.Add(zone, tag, key, value)
			f.Add(zone, tag, key, []byte("null"))
			f.Add(zone, tag, key, []byte("{}"))
		}
	}

	f.Fuzz(func(t *testing.T, before []byte, tag byte, key string, value []byte) {
		in := bytes.Join([][]byte{[]byte(stateMagic), before, frame(tag, key, value), frame('E', "end", []byte("0"))}, nil)
		s, err := readState(bytes.NewReader(in), checks{audit: true})
		if err != nil {
			return
		}

		_ = validateBackupState(s, s.Feature, true) // must not panic either: it is the first to see a backup's state
		var b bytes.Buffer
		if err := WriteState(&b, s); err != nil {
			t.Fatal(err)
		}

		// A frame can omit a name, which is then written as empty and refused.
		if back, err := readState(&b, checks{audit: true}); err == nil && back.Hash() != s.Hash() {
			t.Fatalf("the hash was %x and is %x after writing and reading", s.Hash(), back.Hash())
		}
	})
}
