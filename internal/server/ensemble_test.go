package server

import "testing"

func TestElectionsAreReadWithoutOtherMetrics(t *testing.T) {
	if all, err := electionMetrics().Gather(); err != nil || len(all) != 1 {
		t.Errorf("got %d metrics, %v; want only etcd's count of elections", len(all), err)
	}
}
