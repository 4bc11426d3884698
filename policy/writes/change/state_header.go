package change

import (
	"bufio"
	"bytes"
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy"
)

// PeekHeader returns the header of the encoded state in r without consuming any input. ok is false if the input does
// not begin like a state.
func PeekHeader(r *bufio.Reader) (h policy.Header, ok bool) {
	begin, _ := r.Peek(4096) // or all of a smaller state
	frame, ok := bytes.CutPrefix(begin, []byte(stateMagic))
	if !ok {
		return h, false
	}
	tag, _, value, err := readFrame(bufio.NewReader(bytes.NewReader(frame)))
	ok = err == nil && tag == 'H' && json.Unmarshal(value, &h) == nil
	return h, ok
}
