package peer

import (
	"net/http"
	"time"
)

// ClockOf returns how far the wall clock of the HTTP server at addr is ahead of this machine's. The
// result is rounded to seconds and accurate to 2 s.
func ClockOf(addr string) (time.Duration, error) {
	client := http.Client{Timeout: 2 * time.Second}
	defer client.CloseIdleConnections()
	response, err := client.Head("http://" + addr + "/")
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	at, err := http.ParseTime(response.Header.Get("Date"))
	return time.Until(at).Round(time.Second), err
}
