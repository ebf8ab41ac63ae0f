package telemetry

import (
	"github.com/go-logr/logr"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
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
	// controller-runtime disables sampling for a logger that is created at a level this verbose.
	level := zap.NewAtomicLevelAt(-2)
	log := ctrlzap.New(ctrlzap.UseFlagOptions(flags), ctrlzap.Level(&level))
	level.SetLevel(wanted)
	return log
}
