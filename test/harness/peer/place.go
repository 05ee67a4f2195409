package peer

import "slices"

// Place is where one server of a quorum runs, such as on a lab.Machine.
type Place struct {
	IP    string
	Enter []string // a prefix of the command
}

// placesOr returns places, or else the same place for each server.
func placesOr(places []Place, servers int, same Place) []Place {
	if places != nil {
		return places
	}
	return slices.Repeat([]Place{same}, servers)
}
