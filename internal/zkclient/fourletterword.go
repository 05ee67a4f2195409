package zkclient

import (
	"context"
	"io"
	"net"
)

// Word sends a four-letter word, such as srvr, to the session's server over a separate connection, and returns
// the answer.
func (s *Session) Word(ctx context.Context, word string) (string, error) {
	ctx, cancel := s.withTimeout(ctx)
	defer cancel()
	if _, err := s.waitForConnection(ctx); err != nil {
		return "", err
	}
	if s.AvoidsFourLetterWords() {
		return "", errNoFourLetterWords
	}
	socket, err := s.hosts.Dial(ctx, s.Server())
	if err != nil {
		return "", err
	}
	return SendFourLetterWord(ctx, socket, word)
}

// maxAnswerBytes limits the answer to a four-letter word. The watches of a large quorum take several megabytes.
const maxAnswerBytes = 64 << 20

// SendFourLetterWord sends a four-letter word over socket, reads the whole answer, and closes socket. It ignores an
// error that follows an answer, because a server may reset the connection instead of closing it.
func SendFourLetterWord(ctx context.Context, socket net.Conn, word string) (string, error) {
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { socket.Close() })()
	if _, err := io.WriteString(socket, word); err != nil {
		return "", err
	}
	text, err := io.ReadAll(io.LimitReader(socket, maxAnswerBytes))
	if len(text) > 0 {
		return string(text), nil
	}
	return "", err
}
