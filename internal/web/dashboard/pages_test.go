package dashboard

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// suspects are what no page may hold: signs of a template gone wrong, and what the
// policy would refuse.
var suspects = []*regexp.Regexp{
	regexp.MustCompile(`ZgotmplZ|<no value>|%!|<nil>|0001-01-01`),
	regexp.MustCompile(`\sstyle="|\son[a-z]+="|<style|javascript:`),
	regexp.MustCompile(`<script>|<script[^>]*>[^<]`),
	regexp.MustCompile(`(src|href)="(https?:)?//[^"]*\.(js|css|png|svg|woff2?)`),
}

// sound fails where a page holds a suspect or an unclosed card.
func sound(t *testing.T, address, page string) {
	t.Helper()
	for _, s := range suspects {
		if at := s.FindStringIndex(page); at != nil {
			t.Errorf("%s holds %q", address, page[max(0, at[0]-60):min(len(page), at[1]+60)])
		}
	}
	for _, tag := range []string{"section", "ul", "ol", "li", "table", "tr", "td", "th", "div", "dl", "dd", "details", "form", "a", "p", "span"} {
		opened, closed := len(regexp.MustCompile(`<`+tag+`[\s>]`).FindAllString(page, -1)), strings.Count(page, "</"+tag+">")
		if opened != closed {
			t.Errorf("%s opens %d %s and closes %d", address, opened, tag, closed)
		}
	}
	seen := map[string]bool{}
	for _, m := range regexp.MustCompile(`\sid="([^"]*)"`).FindAllStringSubmatch(page, -1) {
		if seen[m[1]] {
			t.Errorf("%s has two elements with the id %q", address, m[1])
		}
		seen[m[1]] = true
	}
}

// Every page of the clusters of five real HBases.
func TestPagesOfRecordedClusters(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	for version, texts := range map[string]map[string][]string{
		"1.7.2": {
			"/": {"localhost:34279", "1.7.2", "hbase:meta"}, "/servers": {"localhost:39815"},
			"/tables": {"DISABLED"}, "/replication": {"127.0.0.1:31680:/hbase2"},
		},
		"2.2.3":  {"/": {"2.2.3", "draining"}, "/tables": {"hbase:meta"}, "/replication": {"peer2", ">disabled"}},
		"2.4.18": {"/": {"2.4.18"}, "/tables": {"hbase:labels"}},
		"2.6.4": {
			"/":       {"2.6.4"},
			"/tables": {"hbase:namespace"}, "/doctor": {"master-znode-deleted-by-other"},
		},
		"3.0.0-alpha-4": {"/": {"3.0.0-alpha-4"}, "/tables": {"table states are only in hbase:meta"}},
	} {
		t.Run(version, func(t *testing.T) {
			staged(t, func(q *sourcetest.Quorum) { q.Load(recording(t, version)) }, func(r *rig) {
				for _, p := range pages {
					address := "/" + p.path + "?cluster=/hbase"
					sound(t, address, r.page(address))
					r.shows(address, "<title>"+p.title)
				}
				for address, want := range texts {
					r.shows(address+"?cluster=/hbase", want...)
				}
				for _, path := range []string{"/", "/hbase", "/hbase/master", "/hbase/rs", "/hbase/hbaseid", "/hbase/replication/peers"} {
					address := "/znodes?path=" + path
					sound(t, address, r.page(address))
				}
			})
		})
	}
}

// Whatever a znode is called and holds is text.
func TestHostileZnodes(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	hostile := []string{`<script>alert(1)</script>`, `"><img src=x onerror=alert(1)>`, `'};alert(1);//`, `{{.}}`, "</pre></section>"}
	staged(t, func(q *sourcetest.Quorum) {
		q.Cluster(2, 1)
		for i, text := range hostile {
			name := strings.ReplaceAll(text, "/", "∕")
			server := payload.ServerName{Host: text, Port: 1, StartCode: 2}
			q.Write("/hbase/table/"+name, payload.Table{}, 0)
			q.Put("/hbase/rs/"+name+",16020,5", []byte(text), hbasemodel.SessionID(100+i))
			q.Write("/hbase/backup-masters/"+name, payload.Master{Server: server}, hbasemodel.SessionID(200+i))
			q.Write("/hbase/namespace/"+name, payload.Namespace{Name: text, Configuration: []payload.Pair{{Name: text, Value: text}}}, 0)
			q.Put("/hbase/replication/peers/"+name, []byte(text), 0)
			q.Put("/hbase/replication/rs/"+name+"/"+name+"/"+name, nil, 0)
			q.Put("/hbase/draining/"+name, []byte(text), 0)
			q.Put("/"+name, []byte(text), 0)
			q.Meet(hbasemodel.Session{ID: hbasemodel.SessionID(300 + i), Address: text, Connected: true, Shim: text})
		}
		q.Write("/hbase/meta-region-server", payload.MetaRegionServer{Server: payload.ServerName{Host: hostile[0], Port: 1}}, 0)
	}, func(r *rig) {
		for i, text := range hostile {
			name := strings.ReplaceAll(text, "/", "∕")
			r.q.Leave("/hbase/rs/"+name+",16020,5", hbasemodel.Departure{Cause: hbasemodel.CauseExpired, Address: text, Shim: text})
			r.q.Write("/hbase/table/"+name, payload.Table{State: payload.TableDisabled}, 0)
			r.q.Join("rs", payload.ServerName{Host: fmt.Sprintf("%d%s", i, name), Port: 1, StartCode: 7}, hbasemodel.SessionID(400+i))
		}
		r.q.Go(errors.New(hostile[0]))
		r.pass(time.Second)
		addresses := []string{"/lost/" + "%3Cscript%3Ealert(1)%3C%2Fscript%3E"}
		for _, p := range pages {
			addresses = append(addresses, "/"+p.path, "/"+p.path+"?q=%22%3E%3Cscript%3Ealert(1)%3C/script%3E&cluster=%3Cb%3E&role=%22%3E&only=%3C&at=%3C&topic=%22")
		}
		for _, away := range []bool{true, false} {
			if !away {
				r.q.Return()
				r.pass(2 * time.Second)
				for _, text := range hostile {
					addresses = append(addresses, "/znodes?path=/"+strings.NewReplacer("/", "∕", "<", "%3C", ">", "%3E", `"`, "%22", " ", "%20", ";", "%3B").Replace(text))
				}
			}
			for _, address := range addresses {
				page := r.get(address).Body.String()
				sound(t, address, page)
				for _, bad := range []string{"<script>alert", "<img", "</pre></section>"} {
					if strings.Contains(page, bad) {
						t.Errorf("%s lets %q through", address, bad)
					}
				}
			}
		}
	})
}

// A key that signs tokens is never shown, decoded or not.
func TestSecretsStayHidden(t *testing.T) {
	secret := "\x00\x0c\x8a\x01\x02s3cr3tk3y"
	staged(t, func(q *sourcetest.Quorum) {
		q.Cluster(1, 1)
		q.Put("/hbase/tokenauth/keys/7", payload.Seal("master:16000", []byte(secret)), 0)
	}, func(r *rig) {
		r.shows("/znodes?path=/hbase/tokenauth/keys/7", "A secret")
		r.hides("/znodes?path=/hbase/tokenauth/keys/7", "s3cr3t", "73 33 63 72")
	})
}

// Every answer says what it may load, and is kept by nobody.
func TestHeaders(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(1, 1) }, func(r *rig) {
		css, err := asset("dashboard.css")
		if err != nil {
			t.Fatal(err)
		}
		for address, want := range map[string]int{"/": 200, "/znodes": 200, "/nowhere": 404, "/" + css: 200, "/assets/../handler.go": 301, "/assets/nothing": 404, "/live?page=nothing": 404} {
			answer := r.get(address)
			if answer.Code != want && !(want == 301 && answer.Code/100 == 3) {
				t.Errorf("%s: %d", address, answer.Code)
			}
			policy := answer.Header().Get("Content-Security-Policy")
			if want != 301 && (!strings.Contains(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") || strings.Contains(policy, "*")) {
				t.Errorf("%s has the policy %q", address, policy)
			}
		}
		if got := r.get("/" + css).Header().Get("Cache-Control"); !strings.Contains(got, "immutable") {
			t.Errorf("a style that is named by its hash is to be kept: %q", got)
		}
		if got := r.get("/").Header().Get("Cache-Control"); got != "no-store" {
			t.Errorf("a page is to be kept: %q", got)
		}
		for _, method := range []string{http.MethodPost, http.MethodPut, http.MethodDelete} {
			request, _ := http.NewRequest(method, "/", nil)
			to := &reader{header: http.Header{}, status: 200}
			r.http.ServeHTTP(to, request)
			if to.status != http.StatusMethodNotAllowed {
				t.Errorf("%s is answered with %d", method, to.status)
			}
		}
	})
}

// A moment that cannot be shown has a page that says why, keeps what was typed, and leads back.
func TestRefused(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(2, 1) }, func(r *rig) {
		for path, want := range map[string]int{"/": http.StatusNotFound, "/timeline": http.StatusNotFound, "/live": http.StatusNotFound} {
			answer := httptest.NewRecorder()
			r.http.ServeHTTP(answer, Refused(httptest.NewRequest(http.MethodGet, path+"?page=&at=half+past+<b>", nil),
				want, errors.New("nobody knows")))
			page := answer.Body.String()
			if answer.Code != want || !strings.Contains(page, "nobody knows") {
				t.Errorf("%s: %d %s", path, answer.Code, page)
			}
			if path == "/live" {
				continue
			}
			sound(t, path, page)
			if !strings.Contains(page, `back to live</a>`) || strings.Contains(page, "at=half") {
				t.Errorf("%s does not lead back: %s", path, page)
			}
		}
	})
}
