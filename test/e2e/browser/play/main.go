// Command play serves the dashboard of a quorum that plays HBase's part, for those who
// work on the page:
//
//	go -C test run ./e2e/browser/play --listen 127.0.0.1:8642 cluster history
//
// The arguments are cues; later ones are given with curl -X POST …/cue/NAME.
package main

import (
	"flag"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/test/e2e/browser"
)

func main() {
	listen := flag.String("listen", "127.0.0.1:0", "host:port")
	flag.Parse()
	if err := play(*listen, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "play:", err)
		os.Exit(1)
	}
}

func play(listen string, cues []string) error {
	log := zerolog.New(zerolog.ConsoleWriter{Out: os.Stderr, TimeFormat: time.TimeOnly}).With().Timestamp().Logger()
	stage := browser.NewStage(log)
	defer stage.Close()
	for _, cue := range cues {
		if n, err := strconv.Atoi(cue); err == nil {
			stage.Quorum.Cluster(n, 10*n)
			continue
		}
		answer := httptest.NewRecorder()
		stage.Cues.ServeHTTP(answer, httptest.NewRequest(http.MethodPost, "/"+strings.TrimPrefix(cue, "/"), nil))
		if answer.Code != http.StatusOK {
			return fmt.Errorf("there is no cue %q", cue)
		}
	}
	stage.Begin()
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return err
	}
	mux := http.NewServeMux()
	mux.Handle("/cue/", http.StripPrefix("/cue", stage.Cues))
	mux.Handle("/", stage.Page)
	fmt.Printf("http://%s/\n", l.Addr())
	return (&http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}).Serve(l)
}
