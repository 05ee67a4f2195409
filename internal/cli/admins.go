package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"
)

// AdminURL parses one URL of --admin, in which http:// is optional.
func AdminURL(text string) (*url.URL, error) {
	full := text
	if !strings.Contains(text, "://") {
		full = "http://" + text
	}
	where, err := url.Parse(full)
	if err != nil || where.Host == "" || where.Scheme != "http" && where.Scheme != "https" {
		return nil, fmt.Errorf("--admin %q is not the URL of an admin port, such as http://127.0.0.1:8080", text)
	}
	return where, nil
}

// hostThenComma matches the end of a URL with a user and a port, if another URL follows.
var hostThenComma = regexp.MustCompile(`@[^@,]+:\d+/?,`)

// splitAdmins returns the URLs in the value of --admin. A comma in a password separates nothing.
func splitAdmins(text string) []string {
	one, err := AdminURL(text)
	if err == nil && one.User != nil && !strings.Contains(one.Host+one.Path, ",") && !hostThenComma.MatchString(text) {
		return []string{text}
	}
	all := strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
	if len(all) == 0 {
		return []string{text}
	}
	return all
}

// standing is how an admin port has answered. The best comes first.
type standing int

const (
	serves standing = iota
	answers
	silent
	unreachable
)

// adminPatience is how long a server of a list may keep a command from choosing a later one.
const adminPatience = time.Second

// chooseAdmin returns the first of the servers in --admin that has the best standing.
func chooseAdmin(ctx context.Context, transport http.RoundTripper, list string) (*url.URL, error) {
	var all []*url.URL
	var hosts []string
	for _, text := range splitAdmins(list) {
		where, err := AdminURL(text)
		if err != nil {
			return nil, err
		}
		all, hosts = append(all, where), append(hosts, where.Host)
	}
	if len(all) == 1 {
		return all[0], nil
	}
	asking, cancel := context.WithTimeout(ctx, adminPatience)
	defer cancel()
	standings := make([]chan standing, len(all))
	for i, where := range all {
		standings[i] = make(chan standing, 1)
		go func() { standings[i] <- standingOf(asking, transport, where) }()
	}
	chosen, best := all[0], unreachable
	for i := 0; i < len(all) && best != serves; i++ {
		s := <-standings[i]
		if s < best {
			chosen, best = all[i], s
		}
	}
	if best == unreachable {
		return nil, fmt.Errorf("cannot connect to any of %s: is hquorum running there, with --admin-listen?",
			strings.Join(hosts, ", "))
	}
	return chosen, nil
}

func standingOf(ctx context.Context, transport http.RoundTripper, admin *url.URL) standing {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, adminBase(admin)+"/readyz", nil)
	if err != nil {
		return unreachable
	}
	request.Close = true
	response, err := (&http.Client{Transport: transport}).Do(request)
	switch {
	case err != nil && ctx.Err() != nil:
		return silent
	case err != nil:
		return unreachable
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return answers
	}
	return serves
}

// adminBase returns an admin port's URL without the slash or the /v1 that users may add.
func adminBase(admin *url.URL) string {
	return strings.TrimSuffix(strings.TrimRight(admin.String(), "/"), "/v1")
}
