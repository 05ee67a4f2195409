package codec

import (
	"fmt"
	"slices"
	"strconv"
)

// ParseEnum reads what enumName gives.
func ParseEnum[E ~int32 | ~uint8](e *E, what string, names []string, text []byte) error {
	if i := slices.Index(names, string(text)); i >= 0 && len(text) > 0 {
		*e = E(i)
		return nil
	}
	n, err := strconv.ParseInt(string(text), 10, 32)
	if err != nil || int64(E(n)) != n {
		return fmt.Errorf("%w: %q is no %s", ErrMalformed, Clean(string(text)), what)
	}
	*e = E(n)
	return nil
}
