package zkclient

import (
	"slices"

	"github.com/hquorum/hquorum/shim/znode"
)

// Walk calls visit for root and its descendants, parents first and siblings by name, until list or visit fails. It
// gets their children from list, which must return one Listing for each path. Walk lists only among the next Window
// znodes that it knows, so it is at most that far ahead of visit on each level of the tree.
func Walk(root znode.Path, list func([]znode.Path) ([]Listing, error), visit func(Listing) error) error {
	for todo := []step{{path: root}}; len(todo) > 0; {
		var err error
		if next := todo[len(todo)-1]; next.listing == nil {
			todo, err = listAhead(todo, list)
		} else {
			todo, err = slices.Delete(todo, len(todo)-1, len(todo)), visit(*next.listing)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// step is a znode that Walk has not visited yet.
type step struct {
	path    znode.Path
	listing *Listing // nil until the znode is listed, and its children are steps too
}

// listAhead lists the znodes near the top of the stack todo, and inserts their children.
func listAhead(todo []step, list func([]znode.Path) ([]Listing, error)) ([]step, error) {
	rest := max(len(todo)-Window, 0)
	ahead := slices.Clone(todo[rest:])
	var paths []znode.Path
	for _, s := range slices.Backward(ahead) {
		if s.listing == nil {
			paths = append(paths, s.path)
		}
	}
	listings, err := list(paths)
	if err != nil {
		return nil, err
	}
	todo = todo[:rest]
	for _, s := range ahead {
		if s.listing == nil {
			last := len(listings) - 1
			s.listing, listings = &listings[last], listings[:last]
			slices.Sort(s.listing.Response.Children)
			for _, name := range slices.Backward(s.listing.Response.Children) {
				todo = append(todo, step{path: s.path.Child(name)})
			}
		}
		todo = append(todo, s)
	}
	return todo, nil
}
