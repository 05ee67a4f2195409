package replay

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// refusal is an error that names times. A reader in another zone can write them anew.
type refusal struct {
	format string
	args   []any
}

// refuse is like fmt.Errorf, and writes each time.Time with Format.
func refuse(format string, args ...any) error { return &refusal{format, args} }

func (r *refusal) Error() string { return r.with(Format).Error() }
func (r *refusal) Unwrap() error { return errors.Unwrap(r.with(Format)) }

// Words returns the message, with each time as write returns it.
func (r *refusal) Words(write func(time.Time) string) string { return r.with(write).Error() }

func (r *refusal) with(write func(time.Time) string) error {
	args := slices.Clone(r.args)
	for i, arg := range args {
		if t, is := arg.(time.Time); is {
			args[i] = write(t)
		}
	}
	return fmt.Errorf(r.format, args...)
}
