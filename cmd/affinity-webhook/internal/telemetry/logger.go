package telemetry

import (
	"log/slog"

	"github.com/go-logr/logr"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"k8s.io/klog/v2"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"
	ctrlzap "sigs.k8s.io/controller-runtime/pkg/log/zap"
)

// NewLogger returns the logger that the flags describe, but without zap's production sampling.
// Sampling keeps 100 lines per message per second. All denials share one message, so those of one
// namespace would hide those of another.
func NewLogger(flags *ctrlzap.Options) logr.Logger {
	wanted := zapcore.InfoLevel
	switch {
	case flags.Level != nil:
		wanted = zapcore.LevelOf(flags.Level)
	case flags.Development:
		wanted = zapcore.DebugLevel
	}

	// controller-runtime has no option for sampling, but it omits the sampler if the logger is more verbose than
	// debug when it is created. So create the logger at such a level, and set the wanted level afterwards.
	level := zap.NewAtomicLevelAt(zapcore.DebugLevel - 1)
	log := ctrlzap.New(ctrlzap.UseFlagOptions(flags), ctrlzap.Level(&level), ctrlzap.RawZapOpts(zap.WrapCore(dropHealthz)))
	level.SetLevel(wanted)
	return log
}

// SetGlobalLogger sends the output of controller-runtime, client-go and the standard library to log,
// so that every line has the same format.
func SetGlobalLogger(log logr.Logger) {
	ctrllog.SetLogger(log)
	klog.SetLogger(log)
	slog.SetDefault(slog.New(logr.ToSlogHandler(log))) // also redirects package log, which net/http uses
}

// withoutHealthz drops controller-runtime's line for each failed probe, which names neither the check
// nor the cause. The server logs those itself.
type withoutHealthz struct{ zapcore.Core }

func dropHealthz(core zapcore.Core) zapcore.Core { return withoutHealthz{core} }

func (c withoutHealthz) With(fields []zapcore.Field) zapcore.Core {
	return withoutHealthz{c.Core.With(fields)}
}

func (c withoutHealthz) Check(entry zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if entry.LoggerName == "controller-runtime.healthz" {
		return checked // without this core added to it, the entry is not written
	}
	return c.Core.Check(entry, checked)
}
