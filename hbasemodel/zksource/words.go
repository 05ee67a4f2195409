package zksource

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/zk/hosts"
	"github.com/hquorum/hquorum/internal/zkclient"
)

// wordTimeout bounds one server's answer to a four-letter word, so that one that hangs
// does not keep what the others say.
const wordTimeout = 3 * time.Second

// errRefused: the word is not on the server's whitelist.
var errRefused = errors.New("not in the server's 4lw.commands.whitelist")

// errZetcd: no whitelist would help.
var errZetcd = fmt.Errorf("%w: zetcd has no four-letter words for it", hbasemodel.ErrNotTold)

// said is what one server answers.
type said struct {
	server, text string
	err          error
}

// ask sends a word to all servers at once, and gives the answers in their order, as long as
// there is one. The error matches hbasemodel.ErrNotTold if a server refused it, else
// ErrUnreachable.
func (s *Source) ask(ctx context.Context, word string) ([]said, error) {
	if l := s.session.Load(); l != nil && l.AvoidsFourLetterWords() {
		return nil, errZetcd
	}
	byName := make([][]said, len(s.o.Servers))
	var group supervisor.Group
	for i, server := range s.o.Servers {
		group.Go(ctx, func() {
			byName[i] = hosts.Each(ctx, server, func(ctx context.Context) said {
				text, err := s.word(ctx, server, word)
				return said{server, text, err}
			})
		})
	}
	group.Wait()
	var answers []said
	var problems []error
	for _, a := range slices.Concat(byName...) {
		switch {
		case errors.Is(a.err, errRefused):
			return nil, fmt.Errorf("%w: %w", hbasemodel.ErrNotTold, a.err)
		case a.err != nil:
			problems = append(problems, a.err)
		case !slices.Contains(answers, a): // a server may have several addresses
			answers = append(answers, a)
		}
	}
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
	text, err := zkclient.SendFourLetterWord(ctx, nc, word)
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
