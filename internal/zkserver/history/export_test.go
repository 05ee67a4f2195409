package history

import (
	"context"
	"errors"
	"time"
)

// Stepper runs a Recorder one round at a time, so that a test can skip the seconds in which nothing happens.
type Stepper struct{ w *writer }

// Start does what Run does first.
func (k *Recorder) Start(ctx context.Context) (Stepper, error) {
	w := newWriter(k)
	return Stepper{w}, w.startSnapshot(ctx)
}

// Step takes a second.
func (s Stepper) Step(ctx context.Context) error {
	return errors.Join(s.w.trimInheritedFiles(ctx), s.w.round(ctx))
}

// Stop ends the run. The log is left as after a kill unless clean is set.
func (s Stepper) Stop(clean bool) error {
	_, err := s.w.flush()
	if !clean {
		return errors.Join(err, s.w.end(Running), s.w.log.Close())
	}
	return errors.Join(err, s.w.writeAlive(time.Now()), s.w.end(Stopped), s.w.log.Close())
}

// WithoutSnapshots is Step as releases up to 1.6.0 take it while little is written.
func (s Stepper) WithoutSnapshots() error {
	_, err := s.w.flush()
	return errors.Join(err, s.w.writeAlive(time.Now()), s.w.load.sample(time.Minute))
}
