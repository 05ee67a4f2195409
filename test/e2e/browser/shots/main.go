// Command shots takes the manual's pictures of the dashboard:
//
//	go -C test run ./e2e/browser/shots --out ../docs/img
//
// They show a simulated cluster of 30 region servers, one of which crashes. That takes some minutes, so that the
// timeline has something to show.
package main

import (
	"context"
	"flag"
	"fmt"
	"net/http/httptest"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/test/e2e/browser"
)

func main() {
	out := flag.String("out", "docs/img", "directory of the pictures")
	flag.Parse()
	textfmt.AdviseFlags() // as in a server
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	err := shoot(ctx, *out)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "shots:", err)
		os.Exit(1)
	}
}

func say(line string) { fmt.Println(line) }

func shoot(ctx context.Context, out string) error {
	out, err := filepath.Abs(out)
	if err != nil {
		return err
	}
	stage := browser.NewStage(zerolog.Nop())
	defer stage.Close()
	page, cues := httptest.NewServer(stage.Page), httptest.NewServer(stage.Cues)
	defer page.Close()
	defer cues.Close()
	env := []string{"PAGE=" + page.URL + "/", "CUES=" + cues.URL, "OUT=" + out}
	return browser.Script{Name: "shots.mjs", Env: env, Line: say, Progress: say}.Run(ctx)
}
