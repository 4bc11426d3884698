package serve

import (
	"fmt"
	"io"
	stdlog "log"
	"log/slog"
	"os"
	"os/signal"
	"regexp"
	"syscall"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/grpclog"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
)

// jsonSetting matches the choice of JSON in a node's configuration, outside comments.
var jsonSetting = regexp.MustCompile(`(?m)^[^#\n]*\blogFormat["']?\s*:\s*["']?json\b`)

// wantsJSON reports whether a node logs JSON. cfg is nil if its file is not valid, and that error should be JSON too.
func wantsJSON(cfg *node.Config, file string) bool {
	if cfg != nil {
		return cfg.LogFormat == "json"
	}

	text, _ := os.ReadFile(file) // the caller has the error
	return jsonSetting.Match(text)
}

// queueOutput makes all of a command's output go through queues, so that no reader can hold up or end the process. It
// returns the queue of standard error, and a function to call before exiting.
func queueOutput(root *cobra.Command, asJSON bool) (logs *logQueue, closeOutput func()) {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // unlike Ignore, this is not inherited by other programs

	out := newLogQueue(root.OutOrStdout())
	logs = newLogQueue(host.Prioritized(root.ErrOrStderr()))
	logs.JSON = asJSON

	if asJSON {
		root.SetOut(logs.Messages(slog.LevelInfo))
		root.SetErr(logs.Messages(slog.LevelError))
		grpclog.SetLoggerV2(grpclog.NewLoggerV2(io.Discard, io.Discard, root.ErrOrStderr()))
	} else {
		root.SetOut(out)
		root.SetErr(logs)
	}

	stdlog.SetOutput(root.ErrOrStderr()) // libraries use it

	return logs, func() {
		out.Close()
		logs.Close()
	}
}

// parseLevel parses the value of --log-level.
func parseLevel(name string) (level slog.Level, err error) {
	if err := level.UnmarshalText([]byte(name)); err != nil {
		return 0, fmt.Errorf("--log-level %q is not debug, info, warn or error", name)
	}
	return level, nil
}

// NewLogger returns a text logger for the level named by --log-level.
func NewLogger(w io.Writer, name string) (*slog.Logger, error) {
	level, err := parseLevel(name)
	if err != nil {
		return nil, err
	}
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: level})), nil
}
