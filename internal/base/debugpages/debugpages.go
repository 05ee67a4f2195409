// Package debugpages keeps other machines away from the debug pages that libraries put on Go's default mux when they
// are imported. Those pages show the command line, and the program's memory.
package debugpages

import (
	"net"
	"net/http"
	"net/netip"
	"reflect"
	"slices"
	"strings"
)

// Confine makes the handlers that mux has for these exact paths refuse other machines. It reports whether there were
// any. Other handlers stay, and more can be registered later. Nobody else may use mux during the call.
//
// A mux can neither replace nor forget a handler. So Confine moves its content to a second mux, and registers each
// pattern again, with a handler that passes the request on. The address of mux stays, because others may have kept it.
func Confine(mux *http.ServeMux, paths ...string) bool {
	confined := func(pattern string) bool { return slices.Contains(paths, strings.TrimPrefix(pattern, "GET ")) }
	all := patterns(mux)
	if !slices.ContainsFunc(all, confined) {
		return false
	}
	former, content := new(http.ServeMux), reflect.ValueOf(mux).Elem()
	reflect.ValueOf(former).Elem().Set(content)
	content.SetZero()
	for _, pattern := range all {
		if confined(pattern) {
			mux.Handle(pattern, onlyLocal(former))
		} else {
			mux.Handle(pattern, former)
		}
	}
	return true
}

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

func onlyLocal(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !local(r) {
			http.Error(w, "hquorum shows this debug page only to the machine that serves it", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// proxyHeaders reveal that a request has come through a proxy, which may run on this machine.
var proxyHeaders = []string{"Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Proto", "X-Real-Ip", "True-Client-Ip"}

// local reports whether r comes from this machine: through a Unix socket, from a loopback address, or from the address
// that it goes to.
func local(r *http.Request) bool {
	if slices.ContainsFunc(proxyHeaders, func(name string) bool { return r.Header[name] != nil }) {
		return false
	}
	from, _ := netip.ParseAddrPort(r.RemoteAddr) // the zero value matches nothing below
	switch to := r.Context().Value(http.LocalAddrContextKey).(type) {
	case *net.UnixAddr:
		return true
	case *net.TCPAddr:
		if to.IP.Equal(from.Addr().AsSlice()) {
			return true
		}
	}
	return from.Addr().IsLoopback()
}
