package locate

import (
	"errors"
	"fmt"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
)

func TestRowsThatAreNoRegionsAreSkipped(t *testing.T) {
	for name, stray := range map[string]fakehbase.Region{
		"split parents": {Split: true}, "leftovers": {Leftover: true}, "damaged rows": {Broken: true},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := small(t)
			rows := usual()
			for i := range 40 {
				stray.Table, stray.Start, stray.State = t1, fmt.Sprint("h", i), "CLOSED"
				rows = append(rows, stray)
			}
			s.set(rows...)
			l := s.locator(Options{TTL: -1})
			for row, questions := range map[string]int{"g": 1, "i": 2} {
				before := s.asked()
				got, want := text(l.Locate(t.Context(), t1, []byte(row))), "[g,p,q) b,16020,2 live "
				if asked := s.asked() - before; got != want || asked != questions {
					t.Errorf("Locate(%q) = %s after %d questions; want %s after %d", row, got, asked, want, questions)
				}
			}
			if all, err := l.Regions(t.Context(), t1); err != nil || len(all) != 3 {
				t.Errorf("Regions() = %d regions, %v; want 3", len(all), err)
			}
		})
	}
}

func TestLeftoverHidesNoHoleAndMakesNoTable(t *testing.T) {
	s, _ := small(t)
	l := s.locator(Options{})
	leftover := fakehbase.Region{Table: t1, Start: "g", State: "CLOSED", Leftover: true}
	s.set(usual()[1], leftover)
	if _, err := l.Locate(t.Context(), t1, []byte("h")); !errors.Is(err, ErrNoRegion) {
		t.Errorf("Locate() in a hole = %v; want ErrNoRegion", err)
	}
	s.set(leftover)
	if _, err := l.Locate(t.Context(), t1, []byte("h")); !errors.Is(err, ErrNoTable) {
		t.Errorf("Locate() in a dropped table = %v; want ErrNoTable", err)
	}
	if _, err := l.Regions(t.Context(), t1); !errors.Is(err, ErrNoTable) {
		t.Errorf("Regions() of a dropped table = %v; want ErrNoTable", err)
	}
}
