package restart

import (
	"errors"
	"io"
	"os"
	"testing"
)

func TestTooOldBinaryIsNotStarted(t *testing.T) {
	for _, c := range []struct {
		level int
		err   error
		want  bool
	}{{level: 11}, {level: 12, want: true}, {level: 13, want: true}, {level: 13, err: errors.New("exec format error")}} {
		started := false
		config := Config{
			Level: func() (int, error) { return c.level, c.err },
			Start: func([]*os.File) (io.ReadWriteCloser, error) {
				started = true
				return nil, nil
			},
		}

		_, err := config.Requiring(func() int { return 12 }).Start(nil)
		if started != c.want || (err == nil) != c.want {
			t.Errorf("level %d, %v: started %v, with the error %v", c.level, c.err, started, err)
		}
	}
}
