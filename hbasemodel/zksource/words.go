package zksource

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/zk/client"
)

// wordTimeout bounds one server's answer to a four-letter word, so that one that hangs
// does not keep what the others say.
const wordTimeout = 3 * time.Second

// errRefused: the word is not on the server's whitelist.
var errRefused = errors.New("not in the server's 4lw.commands.whitelist")

// said is what one server answers.
type said struct{ server, text string }

// ask sends a word to all servers at once, and gives the answers in their order, as long as
// there is one. The error matches hbasemodel.ErrNotTold if a server refused it, else
// ErrUnreachable.
func (s *Source) ask(ctx context.Context, word string) ([]said, error) {
	servers := zk.FormatServers(s.o.Servers)
	answers, problems := make([]said, len(servers)), make([]error, len(servers))
	var group supervisor.Group
	for i, server := range servers {
		group.Go(ctx, func() {
			answers[i].server = server
			answers[i].text, problems[i] = s.word(ctx, server, word)
		})
	}
	group.Wait()
	for _, err := range problems {
		if errors.Is(err, errRefused) {
			return nil, fmt.Errorf("%w: %w", hbasemodel.ErrNotTold, err)
		}
	}
	answers = slices.DeleteFunc(answers, func(a said) bool { return a.text == "" })
	if len(answers) == 0 {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, errors.Join(problems...))
	}
	return answers, nil
}

// word sends a four-letter word to one server. What it gives without an error is not empty.
func (s *Source) word(ctx context.Context, server, word string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, wordTimeout)
	defer cancel()
	nc, err := s.o.Dial(ctx, "tcp", server)
	if err != nil {
		return "", err
	}
	text, err := client.Ask(ctx, nc, word)
	switch {
	case ctx.Err() != nil:
		return "", fmt.Errorf("%s does not answer %s: %w", server, word, ctx.Err())
	case strings.Contains(text, "not in the whitelist"):
		return "", fmt.Errorf("%s answers that %s is %w", server, word, errRefused)
	case strings.HasPrefix(text, "This ZooKeeper instance is not currently serving"):
		return "", fmt.Errorf("%s is not serving", server)
	case text == "" && err == nil: // as 3.4 does with words that are switched off
		return "", fmt.Errorf("%s answers nothing to %s: %w", server, word, errRefused)
	case err != nil:
		return "", fmt.Errorf("%s: %s: %w", server, word, err)
	}
	return text, nil
}
