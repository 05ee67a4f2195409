// Package debugpages removes the debug pages that libraries put on Go's default mux when they are imported. Those pages
// show the command line, and the program's memory.
package debugpages

import (
	"net/http"
	"reflect"
	"slices"
	"strings"
)

// Remove takes the handlers for these exact paths off mux, and reports whether there were any. Other handlers stay, and
// the paths can be registered again. Nobody else may use mux during the call.
//
// A mux cannot forget a handler. So Remove moves its content to a second mux, and registers each other pattern again,
// with a handler that passes the request on. The address of mux stays, because others may have kept it.
func Remove(mux *http.ServeMux, paths ...string) bool {
	removed := func(pattern string) bool { return slices.Contains(paths, strings.TrimPrefix(pattern, "GET ")) }
	all := patterns(mux)
	if !slices.ContainsFunc(all, removed) {
		return false
	}
	former, content := new(http.ServeMux), reflect.ValueOf(mux).Elem()
	reflect.ValueOf(former).Elem().Set(content)
	content.SetZero()
	for _, pattern := range slices.DeleteFunc(all, removed) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if _, chosen := former.Handler(r); removed(chosen) { // through a wider pattern, such as /
				http.NotFound(w, r)
				return
			}
			former.ServeHTTP(w, r)
		})
	}
	return true
}

// RemoveGRPC removes the pages that etcd's client brings to the default mux, through gRPC.
func RemoveGRPC() bool { return Remove(http.DefaultServeMux, "/debug/requests", "/debug/events") }

// patterns lists what is registered with mux, for which net/http has no function. If a release of Go changes these
// private fields, the list is empty, and the tests fail.
func patterns(mux *http.ServeMux) (all []string) {
	defer func() {
		if recover() != nil {
			all = nil
		}
	}()
	fields := reflect.ValueOf(mux).Elem()
	index := fields.FieldByName("index")
	lists := []reflect.Value{index.FieldByName("multis")}
	for _, list := range index.FieldByName("segments").Seq2() {
		lists = append(lists, list)
	}
	for _, list := range lists {
		for _, pattern := range list.Seq2() {
			all = append(all, pattern.Elem().FieldByName("str").String())
		}
	}
	if old := fields.FieldByName("mux121"); old.IsValid() { // GODEBUG=httpmuxgo121=1
		for pattern := range old.FieldByName("m").Seq() {
			all = append(all, pattern.String())
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
